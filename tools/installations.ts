/** Installs packed packages in projects outside the workspace. */
import { existsSync, globSync, linkSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { mustRun } from "./command.ts";
import type { Tarball } from "./packing.ts";
import { neededPeers } from "./workspace.ts";

/** Adds packages to a project, with all that they need. */
export type Installer = (project: string, packages: readonly Tarball[]) => Promise<void>;

export async function npmInstall(project: string, specifiers: readonly string[]): Promise<void> {
  const quietly = ["--no-audit", "--no-fund", "--prefer-offline", "--loglevel=error"];
  if (specifiers.length > 0) await mustRun("npm", ["install", ...specifiers, ...quietly], project);
}

export function newProject(folder: string): void {
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, "package.json"), JSON.stringify({ name: "project", private: true, type: "module" }));
}

export const installWithNpm: Installer = (project, packages) =>
  npmInstall(
    project,
    packages.map(({ path }) => path),
  );

/**
 * npm takes seconds for each project, and unpacks the same libraries each time. So it installs these packages once. A project then
 * gets hard links to the files of its packages and of those that they declare, and to no others.
 *
 * @param folder must be on the file system of the projects
 * @throws Error if npm installs a package twice: its classes would differ, and `instanceof` would fail
 */
export async function installOnce(folder: string, packages: readonly Tarball[]): Promise<Installer> {
  newProject(folder);
  await installWithNpm(folder, packages);
  const copies = globSync("node_modules/@synod/*/node_modules/@synod/*", { cwd: folder });
  if (copies.length > 0) throw new Error(`these are second copies: ${copies.join(", ")}`);
  return async (project, wanted) => {
    const needed = new Set(wanted.map(({ name }) => join(folder, "node_modules", name)));
    for (const each of needed) {
      for (const dependency of dependenciesOf(each, folder)) needed.add(dependency);
      const copy = join(project, relative(folder, each));
      if (!existsSync(copy)) linkFiles(each, copy);
    }
  };
}

/** The folders of the packages that npm installs for the one in this folder. An optional one may be for another system. */
function dependenciesOf(folder: string, project: string): readonly string[] {
  const json = readFileSync(join(folder, "package.json"), "utf8");
  const { dependencies, optionalDependencies }: Partial<Record<string, object>> = JSON.parse(json);
  const names = [...Object.keys({ ...dependencies, ...optionalDependencies }), ...neededPeers(json)];
  return names.flatMap((name) => findPackage(name, folder, project) ?? []);
}

function findPackage(name: string, from: string, project: string): string | undefined {
  const folder = join(from, "node_modules", name);
  if (existsSync(folder)) return folder;
  return from === project ? undefined : findPackage(name, dirname(from), project);
}

function linkFiles(from: string, to: string): void {
  mkdirSync(to, { recursive: true });
  for (const entry of readdirSync(from, { withFileTypes: true }))
    (entry.isDirectory() ? linkFiles : linkSync)(join(from, entry.name), join(to, entry.name));
}
