/** The picture: the roles on their nodes, the quorums around them, and the messages between them. */
import { marksOf, nameOf } from "@synod/stage/internal";
import { untracked, useSignalEffect } from "@preact/signals";
import { useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import { hasPicked, isPicked, pick } from "./actions.ts";
import { dotsOf, partAt, placeOn } from "./dots.ts";
import { labelsOf } from "./labels.ts";
import { Menu } from "./menu.tsx";
import { bandsOf, nodesOf } from "./partition.ts";
import { along, layoutOf, pathOf, wayOf, type Layout, type Room } from "./picture-layout.ts";
import { ringOf } from "./rings.ts";
import { atRest, messagesUnderWay, boards, momentOf, time, unit, type Board } from "./state.ts";
import { phaseOf, shortName, stateOf } from "./words.ts";

interface Drawn {
  readonly board: Board;
  readonly layout: Layout;
}

/**
 * The height below the picture for the sentences and the controls, in font sizes, so that they are visible, too. It is
 * smaller if two pictures are compared.
 */
const below = { alone: 18, beside: 15 };

export function Picture({ board }: { readonly board: Board }) {
  const frame = useRef<HTMLDivElement>(null);
  const [room, setRoom] = useState<Room>({ width: 0, height: 0, em: 16 });
  const isAlone = boards.value.length === 1;
  useLayoutEffect(() => {
    const element = frame.current;
    if (element === null) return undefined;
    const measure = (): void => {
      const em = parseFloat(getComputedStyle(document.documentElement).fontSize);
      const top = element.getBoundingClientRect().top + scrollY;
      const height = innerHeight - top - below[isAlone ? "alone" : "beside"] * em;
      const now = { width: element.clientWidth, height, em };
      setRoom((old) => (old.width === now.width && old.height === height && old.em === em ? old : now));
    };
    measure();
    const observer = new ResizeObserver(measure);
    observer.observe(element);
    addEventListener("resize", measure);
    return () => {
      observer.disconnect();
      removeEventListener("resize", measure);
    };
  }, [isAlone]);
  const { cast, play } = board.shown.value;
  const layout = useMemo(() => layoutOf(cast, room), [cast, room]);
  const inviting =
    hasPicked.value || board.recorded.value !== undefined
      ? undefined
      : cast.find((who) => momentOf(board).get(who)?.state === "up");
  return (
    <div class="picture" ref={frame} style={{ height: `${layout.height}px` }}>
      {room.width > 0 && (
        <>
          {layout.heads.map(({ role, x, y }) => (
            <div key={role} class="head" style={{ left: `${x}px`, top: `${y}px` }}>
              {nameOf(play.protocol, role)}s
            </div>
          ))}
          <Background board={board} layout={layout} />
          {cast.map((name) => (
            <Role key={name} name={name} board={board} layout={layout} isInviting={name === inviting} />
          ))}
          <Messages board={board} layout={layout} />
          <Menu board={board} layout={layout} />
        </>
      )}
    </div>
  );
}

/** With more messages than this, labels would cover each other. */
const crowd = 60;
/** On a card that is narrower than this, in font sizes, the state has short words. */
const longState = 7.8;
/** The approximate width of a letter. A long name is drawn smaller, down to this fraction, and otherwise shortened. */
const letter = 0.54;
const smallest = 0.8;

function Role({ name, board, layout, isInviting }: Drawn & { readonly name: string; readonly isInviting: boolean }) {
  const { em, card } = layout;
  const { x, y } = layout.places.get(name) ?? { x: 0, y: 0 };
  const film = board.shown.value;
  const seen = momentOf(board).get(name);
  const isClient = name.startsWith("client");
  const width = isClient ? Math.min(card.width, layout.clientRoom) : card.width;
  const height = isClient ? Math.min(2.4 * em, card.height) : card.height;
  const [role = ""] = name.split(" ");
  const style = { left: `${x - width / 2}px`, top: `${y - height / 2}px`, width: `${width}px`, height: `${height}px` };
  const whole = nameOf(film.play.protocol, name);
  const fits = Math.min(1, (width - 0.7 * em) / (whole.length * letter * em));
  const title = fits < smallest ? shortName(name) : whole;
  const nameStyle = { fontSize: `${0.9 * (fits < smallest ? 1 : fits)}rem` };
  if (seen === undefined) {
    return (
      <div class={`role ${role}`} style={style}>
        <strong style={nameStyle}>{title}</strong>
      </div>
    );
  }
  const marks = marksOf(film, name, seen, unit.value);
  const quorums = board.quorums.value;
  const isShared = quorums?.shared.includes(name) === true;
  // A value without a ring has no colour of its own.
  const colourOf = (value: string | undefined): number =>
    quorums?.accepted.findIndex((each) => each.value === value) ?? 0;
  const markLetters = (width * (layout.isNarrow ? 1.25 : 1.75)) / (letter * em);
  const told = marks.map(({ text }) => text);
  return (
    <button
      type="button"
      class={`role ${role} ${seen.state} ${isShared ? "shared" : ""} ${isInviting ? "inviting" : ""}`}
      style={style}
      aria-label={[whole, stateOf(name, seen), ...told, ...(isShared ? ["in both quorums"] : [])]
        .filter(Boolean)
        .join(", ")}
      aria-pressed={isPicked({ board, who: name })}
      onClick={() => pick({ board, who: name })}
    >
      <strong style={nameStyle}>{title}</strong>
      <span>{stateOf(name, seen, card.width < longState * em, layout.isTiny)}</span>
      {marks.slice(0, 1).map(({ text, short = text, value, tone, isVolatile }) => (
        <em
          key={text}
          class={`${tone === "value" ? `value-${colourOf(value)}` : tone} ${isVolatile === true ? "volatile" : ""}`}
        >
          {[text, text.replace(/^slot \d+: /, "")].find(({ length }) => length <= markLetters) ?? short}
        </em>
      ))}
    </button>
  );
}

/**
 * The background of the roles: groups of nodes that are cut off, the quorums, and faint lines for messages under way.
 */
function Background({ board, layout }: Drawn) {
  const film = board.shown.value;
  const bands = bandsOf(layout, nodesOf(film.cast), film.cutLinks[unit.value] ?? []);
  const quorums = board.quorums.value;
  const accepted = quorums?.accepted ?? [];
  const { promises } = quorums ?? {};
  return (
    <svg class="ground" width={layout.width} height={layout.height} aria-hidden="true">
      <marker id="arrow" viewBox="0 0 10 10" refX="9" refY="5" markerWidth="5" markerHeight="5" orient="auto">
        <polygon points="0,0 10,5 0,10" />
      </marker>
      {bands.map((band) => (
        <rect key={`${band.x} ${band.y}`} class="band" rx={layout.em} {...band} />
      ))}
      {accepted.map(({ value, by, needed }, index) => (
        <path
          key={value}
          class={`ring second value-${index} ${by.length < needed ? "partial" : ""}`}
          d={ringOf(layout, by, 1, index)}
        />
      ))}
      {promises !== undefined && (
        <path
          class={`ring first ${promises.by.length < promises.needed ? "partial" : ""}`}
          d={ringOf(layout, promises.by, -1, accepted.length)}
        />
      )}
      {messagesUnderWay(film, unit.value).map((index) => {
        const message = film.messages[index];
        const way = message && wayOf(layout, message.from, message.to);
        const kind = board.recorded.value?.pointed?.has(index) === true ? "pointed" : (message?.lost ?? "");
        return way && <path key={index} class={`way ${phaseOf(message)} ${kind}`} pathLength={1} d={pathOf(way)} />;
      })}
    </svg>
  );
}

function Messages({ board, layout }: Drawn) {
  const film = board.shown.value;
  const indices = messagesUnderWay(film, unit.value);
  const elements = useRef(new Map<number, HTMLElement>());
  const { dots, labels } = useMemo(() => {
    const shown = indices.flatMap((index) => (film.messages[index] ? [[index, film.messages[index]] as const] : []));
    const dots = dotsOf(shown, unit.value + atRest, layout);
    return { dots, labels: labelsOf(shown, [...dots.values()], layout) };
  }, [film, unit.value, layout]);
  const shifts = useRef(dots);
  shifts.current = dots;

  const place = (): void => {
    const now = time.value;
    for (const [index, element] of elements.current) {
      const message = board.shown.value.messages[index];
      const way = message && wayOf(layout, message.from, message.to);
      if (message === undefined || way === undefined) continue;
      const part = partAt(message, now);
      const { x, y } = along(way, placeOn(message, part));
      const { shift = { x: 0, y: 0 } } = shifts.current.get(index) ?? {};
      element.style.transform = `translate(${x + shift.x}px, ${y + shift.y}px)`;
      const isLost = message.lost !== undefined && message.lost !== "down" && message.lost !== "held";
      element.style.opacity = isLost ? String(Math.max(0, 1.3 - part * 1.3)) : "1";
    }
  };
  // Places the messages when time passes, and when the messages or the size of the picture change.
  useSignalEffect(place);
  useLayoutEffect(() => untracked(place));

  return (
    <>
      {indices.map((index) => {
        const message = film.messages[index];
        if (message === undefined) return null;
        return (
          <button
            type="button"
            key={index}
            aria-label={`${message.kind} from ${message.from} to ${message.to}`}
            aria-pressed={isPicked({ board, message: index })}
            onClick={() => pick({ board, message: index })}
            class={`message ${phaseOf(message)} ${message.lost ?? ""} ${indices.length > crowd ? "crowded" : ""}`}
            ref={(element) => {
              if (element === null) elements.current.delete(index);
              else elements.current.set(index, element);
            }}
          >
            <i />
          </button>
        );
      })}
      {labels.map(({ x, y, text, index }) => (
        <span
          key={index}
          class={`label ${phaseOf(film.messages[index] ?? { kind: "" })}`}
          style={{ left: `${x}px`, top: `${y}px` }}
          aria-hidden="true"
        >
          {text}
        </span>
      ))}
    </>
  );
}
