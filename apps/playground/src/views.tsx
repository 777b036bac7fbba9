/** The views of the page that show no play. Their code is loaded only when it is needed. */
import { signal } from "@preact/signals";
import type { FunctionComponent } from "preact";
import { useEffect, useState } from "preact/hooks";

interface View {
  readonly name: string;
  readonly load: () => Promise<FunctionComponent>;
}

export const clusterLink = "#cluster";
export const museumLink = "#museum";

const views = new Map<string, View>([
  [clusterLink, { name: "The cluster", load: async () => (await import("./cluster/live.tsx")).Live }],
  [museumLink, { name: "The museum", load: async () => (await import("./museum.tsx")).Museum }],
]);

/** The open view; undefined while a play is shown. */
export const view = signal<View | undefined>(undefined);

/** Returns false, and closes the open view, if the link names none. */
export function openView(link: string): boolean {
  view.value = views.get(link.replace(/\/.*/, ""));
  return view.value !== undefined;
}

export function ViewPage({ name, load }: View) {
  const [content, setContent] = useState(<p role="status">{name} is being loaded …</p>);
  useEffect(() => {
    load().then(
      (Loaded) => setContent(<Loaded />),
      (failure: unknown) =>
        setContent(
          <p class="trouble" role="alert">
            {name} cannot be loaded: {String(failure)}. Reload the page.
          </p>,
        ),
    );
  }, [name, load]);
  return (
    <>
      <header>
        <h1>
          Synod <span>playground</span>
        </h1>
        <a href="#">Back to the playground</a>
      </header>
      {content}
    </>
  );
}
