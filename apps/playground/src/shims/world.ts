/**
 * In place of the simulator, which is most of the museum's code. The page runs the roles of exhibits without it, and needs only
 * the names of their protocols. A name that the museum imports and that is missing here fails the build.
 */
const named = (name: string) => (): { readonly name: string } => ({ name });

export const simulationOf = <Protocol>(protocol: Protocol): Protocol => protocol;
export const newBasicProtocol = named("basic");
export const newByzantineProtocol = named("byzantine");
export const newCheapProtocol = named("cheap");
export const newDerechoProtocol = named("derecho");
export const newFastByzantineProtocol = named("fast-byzantine");
export const newFastProtocol = named("fast");
export const newGeneralizedProtocol = named("generalized");
export const newHostedProtocol = named("multi");
export const newMultiProtocol = named("multi");
export const newPaxosCommitProtocol = named("commit");
export const newPeersSimulation = named("peers");
export const newTwoPhaseProtocol = named("two-phase");

// Exhibits extend these, for simulated runs only.
export const DiskRows = Object;
export const NodeServer = Object;
export const keyValueWorkload = {};
