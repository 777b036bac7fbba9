/** The command `synod` with these words, in the form in which this process was started: from source, or built. */
export function synodCommand(...words: readonly string[]): readonly string[] {
  return [process.execPath, ...process.execArgv, ...process.argv.slice(1, 2), ...words];
}
