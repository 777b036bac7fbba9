/** The list of all exhibits, by protocol. */
import { exhibits, linkTo } from "@synod/museum/internal";
import { titleOf } from "../words.ts";

export function Museum() {
  const protocols = [...new Set(exhibits.map(({ simulation }) => simulation.name))];
  return (
    <section class="museum" aria-label="The museum">
      <h2>The museum</h2>
      <p class="intro">
        {exhibits.length} known bugs of consensus systems, each put back into Synod's code. A link opens a simulated run
        in which the bug breaks a rule.
      </p>
      {protocols.map((protocol) => (
        <section key={protocol}>
          <h3>{titleOf({ protocol, scenario: "" })}</h3>
          <ul>
            {exhibits
              .filter(({ simulation }) => simulation.name === protocol)
              .map(({ name, title }) => (
                <li key={name}>
                  <a href={`#${linkTo(name)}`}>{title}</a>
                </li>
              ))}
          </ul>
        </section>
      ))}
    </section>
  );
}
