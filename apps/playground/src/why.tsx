/**
 * Details behind the picture: common members of quorums, contents of disks, learners that know chosen values, and
 * whether the answers to clients are consistent.
 */
import { votesOf, type Chosen, type Moment } from "@synod/stage/internal";
import { board, shown, unit } from "./state.ts";
import { shorten, shortName } from "./words.ts";

export function Why() {
  const moment = shown.value.moments[unit.value];
  if (moment === undefined) return null;
  return (
    <div class="why">
      <Quorums moment={moment} />
      <Known moment={moment} />
      <Disks moment={moment} />
      <Clients />
    </div>
  );
}

/** The promise of each acceptor, and the value that it has accepted in the newest slot. */
function Quorums({ moment }: { readonly moment: Moment }) {
  const quorums = board.quorums.value;
  const acceptors = [...moment].filter(([who]) => who.startsWith("acceptor"));
  if (quorums === undefined || acceptors.length === 0) return null;
  const { accepted, shared, promises } = quorums;
  const slot = Math.max(0, ...accepted.map((each) => each.slot));
  const classOf = (who: string, phase: string): string => `${phase} ${shared.includes(who) ? "shared" : ""}`;
  return (
    <section>
      <h2>{slot === 0 ? "Quorums" : `Quorums of slot ${slot}`}</h2>
      <table>
        <thead>
          <tr>
            <th />
            {acceptors.map(([who]) => (
              <th key={who} scope="col" class={classOf(who, "")}>
                {shortName(who)}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          <tr>
            <th scope="row">promised</th>
            {acceptors.map(([who, { status }]) => (
              <td key={who} class={classOf(who, "first")}>
                {Number(status.promised ?? status.ballot ?? 0) || "–"}
                {promises?.by.includes(who) === true && " ✓"}
              </td>
            ))}
          </tr>
          <tr>
            <th scope="row">accepted</th>
            {acceptors.map(([who, seen]) => {
              const vote = votesOf(shown.value.play.protocol, seen).findLast((each) => each.slot === slot);
              return (
                <td key={who} class={classOf(who, "second")}>
                  {vote === undefined ? "–" : `${shorten(vote.value, 10)} in ${vote.ballot}`}
                </td>
              );
            })}
          </tr>
        </tbody>
      </table>
      {promises !== undefined && <p>✓ {promises.proposer} acts on this promise.</p>}
      <p>
        A ballot is the proposal number of <cite>Paxos Made Simple</cite>, and a vote is a proposal that an acceptor has
        accepted.
      </p>
    </section>
  );
}

const mostRows = 6;

function Known({ moment }: { readonly moment: Moment }) {
  const known = [...moment].flatMap(([who, { learned }]) => learned.map((chosen) => ({ ...chosen, who })));
  // After a lie or a bug, learners may know different values in one slot.
  const keyOf = ({ slot, value }: Chosen): string => `${slot} ${value}`;
  const values = [...new Map(known.map((each) => [keyOf(each), each]))].sort(
    ([, one], [, other]) => one.slot - other.slot,
  );
  if (![...moment.keys()].some((who) => who.startsWith("learner"))) return null;
  return (
    <section>
      <h2>What the learners take for chosen</h2>
      {values.length === 0 ? (
        <p>No learner knows a chosen value yet.</p>
      ) : (
        <ul>
          {values.slice(-mostRows).map(([key, { slot, value }]) => (
            <li key={key}>
              {slot > 0 && <span class="slot">{slot}</span>} <strong>{shorten(value, 24)}</strong>{" "}
              <span>{known.flatMap((each) => (keyOf(each) === key ? shortName(each.who) : [])).join(" ")}</span>
            </li>
          ))}
        </ul>
      )}
    </section>
  );
}

function Disks({ moment }: { readonly moment: Moment }) {
  const disks = [...moment].filter(([, { disk }]) => disk.length > 0);
  return (
    <section>
      <h2>On disk</h2>
      {disks.length === 0 && <p>Nothing yet.</p>}
      <ul>
        {disks.map(([who, { disk }]) => {
          const lost = disk.filter(({ isDurable }) => !isDurable).length;
          const last = disk.at(-1)?.entry;
          return (
            <li key={who}>
              <span class="slot">{shortName(who)}</span> {disk.length} {disk.length === 1 ? "entry" : "entries"}, last{" "}
              {last?.kind} {shorten(last?.["value"] ?? last?.["ballot"] ?? "", 16)}
              {lost > 0 && <em class="lost">, of which a crash would lose {lost}</em>}
            </li>
          );
        })}
      </ul>
    </section>
  );
}

function Clients() {
  const { isJudged, breach } = shown.value;
  if (!isJudged) return null;
  const isBroken = breach !== undefined && breach.at <= unit.value;
  return (
    <section>
      <h2>Answers to clients</h2>
      <p class={isBroken ? "broken" : ""}>
        {isBroken
          ? `${breach.message}.`
          : "So far, all answers could have come from a single copy that runs one operation at a time: they are linearizable."}
      </p>
    </section>
  );
}
