/** The view of the cluster in the tab. This part of the page is loaded only when it is needed. */
import { signal } from "@preact/signals";
import type { FunctionComponent } from "preact";

/** The part of the address that opens this view. */
export const clusterLink = "#cluster";

export const isClusterOpen = signal(false);

const view = signal<FunctionComponent | undefined>(undefined);

export async function openClusterView(): Promise<void> {
  try {
    view.value = (await import("./live.tsx")).Live;
  } catch (failure) {
    view.value = () => (
      <p class="trouble" role="alert">
        The cluster cannot be loaded: {String(failure)}. Reload the page.
      </p>
    );
  }
}

export function ClusterView() {
  const Live = view.value;
  return (
    <>
      <header>
        <h1>
          Synod <span>playground</span>
        </h1>
        <a href="#">Back to the playground</a>
      </header>
      {Live === undefined ? <p role="status">The cluster is being loaded …</p> : <Live />}
    </>
  );
}
