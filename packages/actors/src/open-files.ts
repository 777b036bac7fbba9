/** Whether an error says that the process or the system has too many open files. That passes when others close theirs. */
export function lacksFiles(message: string): boolean {
  return /\bE[MN]FILE\b|too many open files/i.test(message);
}
