/** Names that only Synod's own packages use. They may change in any release. */
export { hasPeers, loadPeerConfig } from "./config/load-peer-config.ts";
export { Peer, type PeerOptions } from "./peers/peer.ts";
