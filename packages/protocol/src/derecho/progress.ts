/**
 * A `through` above any slot, with which a client also asks for answers without messages, to learn its position. Clients of
 * earlier releases would not ask again while their reader is busy, so they get no such answers.
 */
export const endlessWithProgress = Number.MAX_SAFE_INTEGER - 1;
