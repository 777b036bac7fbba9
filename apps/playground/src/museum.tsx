/** The list of all exhibits: first those with a script, then the others by protocol. */
import { exhibits, scriptOf, topics, writeExhibitLink } from "@synod/museum/internal/pictures";
import { Story } from "./story.tsx";
import { titleOf } from "./words.ts";

export function Museum() {
  const others = exhibits.filter(({ name }) => scriptOf(name) === undefined);
  const wanted = location.hash.split("/")[1];
  return (
    <section class="museum" aria-label="The museum">
      <h2>The museum</h2>
      <p class="intro">Known bugs of consensus systems, put back into Synod's code. Step through the harm they do.</p>
      {Object.entries(topics).map(([topic, scripts]) => (
        <section key={topic}>
          <h3>{topic}</h3>
          {scripts.map(({ name }) => (
            <a key={name} href={`#${writeExhibitLink(name)}`}>
              {exhibits.find((each) => each.name === name)?.title}
            </a>
          ))}
        </section>
      ))}
      <h2>{others.length} more, for the simulator</h2>
      {[...new Set(others.map(({ simulation }) => simulation.name))].map((protocol) => (
        <section key={protocol}>
          <h3>{titleOf({ protocol, scenario: "" })}</h3>
          {others
            .filter(({ simulation }) => simulation.name === protocol)
            .map((exhibit) => (
              <details key={exhibit.name} {...(exhibit.name === wanted && { open: true, ref: scrollTo })}>
                <summary>{exhibit.title}</summary>
                <Story exhibit={exhibit} />
              </details>
            ))}
        </section>
      ))}
    </section>
  );
}

const scrollTo = (element: HTMLElement | null): void => element?.scrollIntoView();
