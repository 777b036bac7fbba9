/** Back and Forward return to where one has left a view. The browser cannot do that, because the data comes after the view. */

interface Place {
  readonly scrollY: number;
  /** The link that was followed, and its distance from the top of the window. */
  readonly link: string | undefined;
  readonly top: number;
}

const maxPlaces = 100;
const places = new Map<string, Place>();
/** Names the present entry of the browser's history. */
let entry = "";
let awaited: Place | undefined;

history.scrollRestoration = "manual";

/** Call it when the address has changed, while the view of the last one is still there. */
export function changePlace(): void {
  const focused = document.activeElement?.closest("main a");
  const link = focused?.getAttribute("href") ?? undefined;
  places.set(entry, awaited ?? { scrollY, link, top: focused?.getBoundingClientRect().top ?? 0 });
  for (const oldest of [...places.keys()].slice(0, -maxPlaces)) places.delete(oldest);
  entry = typeof history.state === "string" ? history.state : crypto.randomUUID();
  history.replaceState(entry, "");
  awaited = places.get(entry);
}

/** Call it when a view has got its data. Rows may have come and gone, so the link counts more than the distance. */
export function returnToPlace(): void {
  if (awaited === undefined) return;
  const { scrollY: earlierY, link, top } = awaited;
  awaited = undefined;
  const followed = [...document.querySelectorAll<HTMLElement>("main a")].find(
    (each) => each.getAttribute("href") === link,
  );
  followed?.focus({ preventScroll: true });
  scrollTo(
    0,
    followed === undefined || earlierY === 0 ? earlierY : scrollY + followed.getBoundingClientRect().top - top,
  );
}
