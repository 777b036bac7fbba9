/** The figures in docs/benchmarks.md. Each section has them between two marks. */
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { availableParallelism, cpus, totalmem, type } from "node:os";
import { join } from "node:path";
import { root } from "../workspace.ts";

const page = join(root, "docs", "benchmarks.md");
const end = "<!-- end of figures -->";

/** Replaces the figures of a section. */
export function writeFigures(section: string, lines: readonly string[]): void {
  const start = `<!-- figures: ${section} -->`;
  const [before = "", rest] = readFileSync(page, "utf8").split(start);
  if (rest === undefined) throw new Error(`${page} has no line ${start}`);
  const after = rest.slice(rest.indexOf(end) + end.length);
  const about = `_${machine()}, ${new Date().toISOString().slice(0, 10)}._`;
  writeFileSync(page, `${before}${[start, "", ...lines, "", about, end].join("\n")}${after}`);
}

/** Writes a picture beside the page. Returns the line that shows it. */
export function writePicture(name: string, description: string, svg: string): string {
  mkdirSync(join(root, "docs", "charts"), { recursive: true });
  writeFileSync(join(root, "docs", "charts", `${name}.svg`), svg);
  return `![${description}](charts/${name}.svg)`;
}

/** All columns but the first are numbers. */
export function table(heading: readonly string[], rows: readonly (readonly (string | number)[])[]): readonly string[] {
  const line = heading.map((_, column) => (column === 0 ? "---" : "---:"));
  return [heading, line, ...rows].map((cells) => `| ${cells.join(" | ")} |`);
}

function machine(): string {
  const model = cpus()[0]?.model.trim() ?? "unknown";
  return `${availableParallelism()} cores (${model}), ${Math.round(totalmem() / 2 ** 30)} GiB, ${type()}, Node ${process.versions.node}`;
}
