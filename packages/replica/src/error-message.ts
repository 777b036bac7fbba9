/**
 * The message of anything that was thrown.
 */
export function messageOf(thrown: unknown): string {
  try {
    const message: unknown = thrown instanceof Error ? thrown.message : thrown;
    return String(message) || String(thrown);
  } catch {
    // Even reading its message throws.
    return "an error without a message";
  }
}
