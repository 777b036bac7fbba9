/** The menu for the selected role or message. */
import { nameOf, type Blow, type Fate, type Seen } from "@synod/stage/internal";
import { useLayoutEffect, useRef } from "preact/hooks";
import { act, picked } from "./actions.ts";
import { nodesOf } from "./partition.ts";
import { momentOf, unit, type Board } from "./state.ts";
import type { Layout } from "./picture-layout.ts";
import { fieldsOf, shorten } from "./words.ts";

const fates: readonly (readonly [Fate, string])[] = [
  ["deliver", "Deliver now"],
  ["hold", "Hold back"],
  ["drop", "Drop"],
  ["duplicate", "Send twice"],
];

const blows: Readonly<Record<"up" | "down" | "paused", readonly (readonly [Blow | "cut" | "mend", string])[]>> = {
  up: [
    ["crash", "Crash"],
    ["pause", "Pause"],
    ["cut", "Cut off its node"],
    ["wipe", "Wipe its disk"],
    ["lie", "Make it lie"],
  ],
  down: [
    ["restart", "Restart"],
    ["wipe", "Wipe its disk"],
  ],
  paused: [
    ["resume", "Resume"],
    ["crash", "Crash"],
  ],
};

/**
 * The menu is next to its role or message if there is room. On small screens, the style sheet puts it at the bottom of
 * the page.
 */
export function Menu({ board, layout }: { readonly board: Board; readonly layout: Layout }) {
  const what = picked.value;
  if (what?.board !== board) return null;
  const message = "message" in what ? board.shown.value.messages[what.message] : undefined;
  const place = layout.places.get("who" in what ? what.who : (message?.to ?? ""));
  if (place === undefined) return null;
  const menuWidth = widthInEms * layout.em;
  const left = Math.max(0, Math.min(layout.width - menuWidth, place.x - menuWidth / 2));
  return (
    <div
      class="menu-place"
      style={{
        left: `${left}px`,
        top: `${place.y + layout.card.height / 2 + 0.8 * layout.em}px`,
        width: `${menuWidth}px`,
      }}
    >
      {"message" in what ? <OfMessage board={board} index={what.message} /> : <OfRole board={board} who={what.who} />}
    </div>
  );
}

const widthInEms = 21;

function OfMessage({ board, index }: { readonly board: Board; readonly index: number }) {
  const message = board.shown.value.messages[index];
  if (message === undefined) return null;
  const mayChange = board.recorded.value === undefined;
  // A lost message cannot be changed any more, only sent again.
  const offered = fates.filter(([fate]) =>
    message.lost === "held" ? fate !== "hold" : message.lost === undefined || fate === "duplicate",
  );
  return (
    <Card title={message.kind} about={`from ${message.from} to ${message.to}`} fields={fieldsOf(message)}>
      {(mayChange ? offered : []).map(([fate, words]) => (
        <button key={fate} type="button" onClick={() => act(board, { act: fate, message: index })}>
          {words}
        </button>
      ))}
    </Card>
  );
}

/** The possible actions; a recorded run has none. If an action is in effect, the menu offers to undo it instead. */
function offered(board: Board, who: string, { state, isLying }: Seen): typeof blows.up {
  if (board.recorded.value !== undefined) return [];
  const isProposer = board.play.value.protocol === "basic" && who.startsWith("proposer") && state === "up";
  return [
    ...blows[state].map((blow): (typeof blows.up)[number] => {
      if (blow[0] === "cut" && isCut(board, who)) return ["mend", "Connect its node"];
      if (blow[0] === "lie" && isLying) return ["repent", "Make it tell the truth"];
      return blow;
    }),
    ...(isProposer ? [["insist", "Make it ignore old values"] as const] : []),
  ];
}

function OfRole({ board, who }: { readonly board: Board; readonly who: string }) {
  const seen = momentOf(board).get(who);
  if (seen === undefined) return null;
  return (
    <Card
      title={nameOf(board.play.value.protocol, who)}
      about={seen.isLying ? "lies" : seen.state}
      fields={Object.entries(seen.status)}
    >
      {offered(board, who, seen).map(([blow, words]) => (
        <button key={blow} type="button" onClick={() => act(board, { act: blow, who })}>
          {words}
        </button>
      ))}
    </Card>
  );
}

/** Whether the links from this role's node to all other nodes are cut. */
function isCut({ shown: { value } }: Board, who: string): boolean {
  const node = Number(who.split(" ")[1]);
  const links = value.cutLinks[unit.value] ?? [];
  const others = nodesOf(value.cast).filter((other) => other !== node);
  return (
    others.length > 0 && others.every((other) => links.includes(`${Math.min(node, other)}-${Math.max(node, other)}`))
  );
}

interface CardProps {
  readonly title: string;
  readonly about: string;
  readonly fields: readonly (readonly [string, Parameters<typeof shorten>[0]])[];
  readonly children: preact.ComponentChildren;
}

function Card({ title, about, fields, children }: CardProps) {
  const card = useRef<HTMLDivElement>(null);
  const opener = useRef<Element | null>(null);
  useLayoutEffect(() => {
    if (card.current?.contains(document.activeElement) !== true) opener.current = document.activeElement;
    card.current?.querySelector("button")?.focus({ preventScroll: true });
  }, [title, about]);
  const close = (): void => {
    const { current: back } = opener;
    if (back instanceof HTMLElement || back instanceof SVGElement) back.focus({ preventScroll: true });
    picked.value = undefined;
  };
  return (
    <div class="menu" role="dialog" aria-label={title} ref={card} onKeyDown={({ key }) => key === "Escape" && close()}>
      <div class="about">
        <strong>{title}</strong> <span>{about}</span>
      </div>
      <div class="acts">
        {children}
        <button type="button" class="close" onClick={close}>
          Close
        </button>
      </div>
      <dl>
        {fields.map(([name, value]) => (
          <div key={name}>
            <dt>{name}</dt>
            <dd>{shorten(value, 60)}</dd>
          </div>
        ))}
      </dl>
    </div>
  );
}
