import type { Exhibit } from "@synod/museum";

export function Story({ exhibit: { name, story, source } }: { readonly exhibit: Exhibit }) {
  return (
    <p class="story">
      {story.split("`").map((part, index) => (index % 2 === 0 ? part : <code key={index}>{part}</code>))}{" "}
      <cite>{source}</cite> <kbd>npx synod museum {name}</kbd>
    </p>
  );
}
