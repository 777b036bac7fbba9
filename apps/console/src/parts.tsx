/** The parts that several views are made of. */
import type { Line } from "@synod/cli/console-api";
import type { ComponentChildren, JSX } from "preact";
import { useEffect } from "preact/hooks";
import { address, linkTo, partsOf } from "./address.ts";
import { showCount } from "./words.ts";

interface HeadingProps {
  readonly title: string;
  /** The views above this one, each with its title and link. */
  readonly trail?: readonly (readonly [string, string])[];
  readonly children?: ComponentChildren;
}

export function Heading({ title, trail = [], children }: HeadingProps): JSX.Element {
  useEffect(() => void (document.title = `${title} · Synod console`), [title]);
  return (
    <div class="heading">
      <div>
        {trail.length > 0 && (
          <nav class="trail" aria-label="Views above this one">
            {trail.map(([name, link]) => (
              <a href={link}>{name}</a>
            ))}
          </nav>
        )}
        <h1 tabIndex={-1}>{title}</h1>
      </div>
      {children}
    </div>
  );
}

interface TableProps<Row> {
  readonly rows: readonly Row[];
  /** A row keeps its elements, and so the focus, while others come and go. */
  readonly keyOf: (row: Row) => string | number;
  readonly columns: Readonly<Record<string, (row: Row) => ComponentChildren>>;
  readonly empty: string;
}

export function Table<Row>({ rows, keyOf, columns, empty }: TableProps<Row>): JSX.Element {
  if (rows.length === 0) return <p class="card empty">{empty}</p>;
  return (
    <table class="card">
      <thead>
        <tr>
          {Object.keys(columns).map((title) => (
            <th scope="col">{title}</th>
          ))}
        </tr>
      </thead>
      <tbody>
        {rows.map((row) => (
          <tr key={keyOf(row)}>
            {Object.entries(columns).map(([title, cell]) => (
              <td data-title={title}>{cell(row)}</td>
            ))}
          </tr>
        ))}
      </tbody>
    </table>
  );
}

export function Pages({ next }: { readonly next: string | undefined }): JSX.Element {
  const { view, parameters } = partsOf(address.value);
  return (
    <nav class="pages" aria-label="Pages">
      {parameters["from"] !== undefined && <a href={linkTo(view, { ...parameters, from: undefined })}>First page</a>}
      {next !== undefined && <a href={linkTo(view, { ...parameters, from: next })}>Next page</a>}
    </nav>
  );
}

interface FilterProps {
  readonly counts: Readonly<Record<string, number>>;
  readonly chosen: string;
  /** The counts are left out where they are not those of the list. */
  readonly isCounted?: boolean;
  readonly linkOf: (state: string) => string;
}

export function StateFilter({ counts, chosen, isCounted = true, linkOf }: FilterProps): JSX.Element {
  return (
    <nav class="filter" aria-label="States">
      {Object.entries(counts).map(([state, count]) => (
        <a href={linkOf(state)} aria-current={state === chosen ? "page" : undefined}>
          {state}{" "}
          {isCounted && <span class={count > 0 ? `number ${tones[state] ?? ""}` : "quiet"}>{showCount(count)}</span>}
        </a>
      ))}
    </nav>
  );
}

const tones: Readonly<Record<string, string>> = {
  ...{ leader: "good", completed: "good", running: "busy", active: "busy", waiting: "busy" },
  ...{ retrying: "warn", unserved: "warn" },
  ...{ paused: "warn", filling: "warn", warning: "warn", down: "bad", failed: "bad", dead: "bad", critical: "bad" },
};

export function Badge({ state }: { readonly state: string }): JSX.Element {
  return <span class={`badge ${tones[state] ?? ""}`}>{state}</span>;
}

/** The number of jobs or runs in a state, as a link to them. */
export function CountLink({
  count,
  state,
  link,
}: {
  readonly count: number;
  readonly state: string;
  readonly link: string;
}): JSX.Element {
  if (count === 0) return <span class="count quiet">0</span>;
  return (
    <a class={`count ${tones[state] ?? ""}`} href={link} aria-label={`${count} ${state}`}>
      {showCount(count)}
    </a>
  );
}

/** Facts without a value are left out. */
export function Facts({ facts }: { readonly facts: Readonly<Record<string, ComponentChildren>> }): JSX.Element {
  const known = Object.entries(facts).filter(([, value]) => value !== undefined);
  return (
    <dl class="facts">
      {known.map(([name, value]) => (
        <div key={name}>
          <dt>{name}</dt>
          <dd>{value}</dd>
        </div>
      ))}
    </dl>
  );
}

export function Value({
  title,
  text,
}: {
  readonly title: string;
  readonly text: string | undefined;
}): JSX.Element | null {
  if (text === undefined) return null;
  return (
    <section>
      <h2>{title}</h2>
      <pre class="card">{text}</pre>
    </section>
  );
}

interface SearchProps {
  readonly label: string;
  readonly value?: string;
  readonly verb?: string;
  readonly isRequired?: boolean;
  /** A regular expression for all of the text. */
  readonly pattern?: string;
  readonly linkOf: (typed: string) => string;
}

export function Search({
  label,
  value = "",
  verb = "Find",
  isRequired = false,
  pattern,
  linkOf,
}: SearchProps): JSX.Element {
  return (
    <form
      class="search"
      role="search"
      onSubmit={(event) => {
        event.preventDefault();
        location.hash = linkOf(String(new FormData(event.currentTarget).get("typed")).trim());
      }}
    >
      <input
        name="typed"
        aria-label={label}
        placeholder={label}
        defaultValue={value}
        required={isRequired}
        pattern={pattern}
        autocomplete="off"
        spellcheck={false}
      />
      <button>{verb}</button>
    </form>
  );
}

/** For lists in the order of their names. */
export function NameSearch(): JSX.Element {
  const { view } = partsOf(address.value);
  return <Search label="Begin at this name" linkOf={(from) => linkTo(view, { from: from || undefined })} />;
}

/** The beginning of a value, with a link to all of it. */
export function ValueLine({ line, link }: { readonly line: Line; readonly link: string }): JSX.Element {
  return (
    <>
      <code>{line.text}</code> {line.isCut && <a href={link}>Show all</a>}
    </>
  );
}
