import { chapters, readLink, scenarios, type Linked, type Play } from "@synod/stage";
import { computed, effect, signal } from "@preact/signals";
import type { ComponentChildren } from "preact";
import { useRef } from "preact/hooks";
import { isRunning, linkOfNow, trouble } from "./address.ts";
import { opened, openChapter } from "./chapter.ts";
import { stepBack, stepOn, stopAt, togglePlaying } from "./clock.ts";
import { Controls } from "./controls.tsx";
import { Events } from "./events.tsx";
import { hasPicked, open, picked, undo } from "./actions.ts";
import { Narration, Onward } from "./narration.tsx";
import { Picture } from "./picture.tsx";
import { Sequence } from "./sequence.tsx";
import { Split } from "./split.tsx";
import { Story } from "./story.tsx";
import { Share } from "./share.tsx";
import { board, boards, end, other, play } from "./state.ts";
import { VerdictLine } from "./verdict.tsx";
import { clusterLink, museumLink, view, ViewPage } from "./views.tsx";
import { Why } from "./why.tsx";
import { titleOf } from "./words.ts";

/** Whether another page shows this one in a frame. Then there is room only for the picture and its controls. */
export const isEmbedded = window.parent !== window;

export function App() {
  return view.value === undefined ? <Theatre /> : <ViewPage key={view.value.name} {...view.value} />;
}

function Theatre() {
  const isCompared = boards.value.length > 1;
  return (
    <>
      {isEmbedded ? <EmbeddedHeader /> : <Header />}
      <main class={isCompared ? "two" : ""}>
        {trouble.value !== undefined && (
          <p class="trouble" role="alert">
            This link cannot be opened: {trouble.value}
          </p>
        )}
        {isRunning.value && <p role="status">The run is being computed …</p>}
        <div class="heading">
          <Title />
          {isCompared && <Invitation />}
        </div>
        {boards.value.map((board, index) => (
          <div key={index} class="stage">
            {isCompared && <h3>{titleOf(board.shown.value.play)}</h3>}
            <div class="top">
              <VerdictLine board={board} />
              {!isCompared && <Invitation />}
            </div>
            <Picture board={board} />
            <Narration board={board} />
            {!isCompared && <Onward />}
            {exhibit.value !== undefined && <Story exhibit={exhibit.value} />}
          </div>
        ))}
        {isCompared && <Onward />}
        {!isCompared && !isEmbedded && <Panel />}
      </main>
      <footer>
        <Controls />
      </footer>
    </>
  );
}

function Header() {
  const recorded = board.recorded.value;
  const isChapter = opened.value !== undefined;
  // Only a scenario that the user has chosen for comparison stays beside the next one, and without its moves.
  const beside = isChapter || prepared.value !== undefined ? undefined : other.value?.play.value;
  const kept = beside && { ...beside, moves: [], more: 0 };
  return (
    <header>
      <h1>
        Synod <span>playground</span>
      </h1>
      <nav aria-label="Chapters">
        {chapters.map(({ name, title }) => (
          <a
            key={name}
            href={`#chapter/${name}`}
            aria-current={opened.value?.chapter.name === name ? "page" : undefined}
          >
            {title}
          </a>
        ))}
        <a href={museumLink}>Museum of bugs</a>
        <a href={clusterLink}>Run it for real</a>
      </nav>
      <div class="choices">
        <ScenarioChoice
          label="Scenario"
          value={!isChapter && recorded === undefined ? play.value : undefined}
          none={isChapter || recorded !== undefined ? "all scenarios …" : undefined}
          choose={(chosen) => chosen && open({ ...chosen, beside: chosen.beside ?? kept })}
        >
          <optgroup label="side by side">
            {comparisons.map(([link, title]) => (
              <option key={link} value={link}>
                {title}
              </option>
            ))}
          </optgroup>
        </ScenarioChoice>
        {recorded === undefined && (
          <ScenarioChoice
            label="Compare with"
            value={other.value?.play.value}
            none="compare with …"
            choose={(chosen) => open({ play: { ...play.value, moves: [], more: 0 }, at: 0, beside: chosen?.play })}
          />
        )}
      </div>
    </header>
  );
}

function EmbeddedHeader() {
  return (
    <header class="embedded">
      <a href={`#${linkOfNow()}`} target="_blank" rel="noopener">
        Open in the playground
      </a>
    </header>
  );
}

/** The title of the prepared comparison that is shown. */
const prepared = computed(() => {
  const links = boards.value.map(({ play: { value } }) => `${value.protocol}/${value.scenario}`);
  return comparisons.find(([link]) => link === links.join("/and/"))?.[1];
});

const exhibit = computed(() => board.recorded.value?.exhibit);

/** The title of a scenario says what happens in it, which moves may have changed. */
const scenarioTitle = computed(() =>
  play.value.moves.length === 0 ? board.shown.value.title : `Your changes to “${board.shown.value.title}”`,
);

/** The question of the chapter, or the topic of the scenario. */
const topic = computed(
  () => opened.value?.chapter.question ?? prepared.value ?? exhibit.value?.title ?? scenarioTitle.value,
);

/** Names the page in the browser's tabs, history and bookmarks after its topic. */
export function followTopic(): void {
  effect(() => void (document.title = `${view.value?.name ?? topic.value} – Synod playground`));
}

/** The topic, with the two runs of a script or the parts of a chapter. */
function Title() {
  const now = opened.value;
  const run = board.recorded.value;
  if (run?.pointed !== undefined) {
    const link = run.link.replace(/\/correct$/, "");
    return (
      <div class="question">
        <h2>{topic}</h2>
        <div class="parts" role="group" aria-label="The code that runs">
          {Object.entries({ "With the bug": link, "Correct code": `${link}/correct` }).map(([title, each]) => (
            <button key={each} type="button" aria-pressed={run.link === each} onClick={() => (location.hash = each)}>
              {title}
            </button>
          ))}
        </div>
      </div>
    );
  }
  if (now === undefined) return <h2 class="title">{topic}</h2>;
  const { chapter, part } = now;
  return (
    <div class="question">
      <h2>{chapter.question}</h2>
      {chapter.parts.length > 1 && (
        <div class="parts" role="group" aria-label="Parts of this chapter">
          {chapter.parts.map(({ name, title }) => (
            <button
              key={name}
              type="button"
              aria-pressed={part.name === name}
              onClick={() => openChapter(chapter.name, name)}
            >
              {title}
            </button>
          ))}
        </div>
      )}
      <p class="intro">{chapter.intro}</p>
    </div>
  );
}

function Invitation() {
  if (board.recorded.value !== undefined) return null;
  return (
    <div class="invitation">
      <p class={hasPicked.value ? "" : "fresh"}>Click a role or a message.</p>
      <Split />
    </div>
  );
}

const panels = { Sequence, Why, Events, Share };
const panel = signal<keyof typeof panels>("Sequence");

function Panel() {
  const Shown = panels[panel.value];
  return (
    <aside>
      <div class="tabs" role="group" aria-label="Also shown">
        {(Object.keys(panels) as (keyof typeof panels)[]).map((name) => (
          <button key={name} type="button" aria-pressed={panel.value === name} onClick={() => (panel.value = name)}>
            {name}
          </button>
        ))}
      </div>
      <Shown key={board.shown.value.hash} />
    </aside>
  );
}

/** Useful comparisons: both scenarios have the same requests and the same faults. */
const comparisons = [
  ["two-phase/coordinator-dies/and/commit/leader-dies", "Two-phase commit blocks, Paxos Commit continues"],
  ["primary-backup/stale-read/and/multi/stale-read", "Primary-backup gives a stale read, Multi-Paxos none"],
  ["basic/lying-node/and/byzantine/lying-node", "A lying leader: Paxos, and Byzantine Paxos"],
  ["lock/without-tokens/and/lock/with-tokens", "A lock without and with fencing tokens"],
  ["multi/collapsed-roles/and/fast/collapsed-roles", "One client: Fast Paxos saves a message delay"],
  ["multi/two-clients/and/fast/collision-coordinated", "Two clients at once: Fast Paxos has a collision"],
] as const;

/** A list of scenarios. The first entry means none. */
function ScenarioChoice({ label, value, none, choose, children }: ChoiceProps) {
  const protocols = [...new Set(scenarios.map((each) => each.protocol))];
  const isTyping = useRef(false);
  return (
    <select
      aria-label={label}
      onKeyDown={() => (isTyping.current = true)}
      onPointerDown={() => (isTyping.current = false)}
      value={value === undefined ? "" : `${value.protocol}/${value.scenario}`}
      onChange={(event) => {
        const link = event.currentTarget.value;
        trouble.value = undefined;
        // After a click, the arrow keys should step through the play, not through the list.
        if (!isTyping.current) event.currentTarget.blur();
        choose(link === "" ? undefined : readLink(link));
      }}
    >
      {none !== undefined && <option value="">{none}</option>}
      {children}
      {protocols.map((each) => (
        <optgroup key={each} label={each}>
          {scenarios
            .filter(({ protocol }) => protocol === each)
            .map(({ name }) => (
              <option key={name} value={`${each}/${name}`}>
                {each}: {name.replaceAll("-", " ")}
              </option>
            ))}
        </optgroup>
      ))}
    </select>
  );
}

interface ChoiceProps {
  readonly label: string;
  readonly value: Play | undefined;
  readonly none?: string | undefined;
  readonly choose: (linked: Linked | undefined) => void;
  readonly children?: ComponentChildren;
}

const keys: Readonly<Record<string, () => void>> = {
  ArrowRight: stepOn,
  ArrowLeft: stepBack,
  " ": togglePlaying,
  Home: () => stopAt(0),
  End: () => stopAt(end.value),
  z: undo,
  Escape: () => void (picked.value = undefined),
};

/** Keys that control time. They work wherever the focus is, unless the focused element uses them itself. */
export function listenToKeys(): void {
  addEventListener("keydown", (event) => {
    const wants =
      event.target instanceof Element ? event.target.closest("select, input:not([type=range]), button") : null;
    const isOwn = wants !== null && (wants.tagName !== "BUTTON" || event.key === " ");
    const act = keys[event.key];
    if (view.value !== undefined || isOwn || act === undefined || event.ctrlKey || event.metaKey || event.altKey)
      return;
    event.preventDefault();
    act();
  });
}
