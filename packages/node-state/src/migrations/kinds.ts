/**
 * The calls of machines up to format 5, and the command that ends them.
 *
 *     command    kind u8 | machine text | command text | input
 *     activate   kind u8 | machine text | running version u32, or 0 | next version u32
 *     convert    kind u8
 */
export const earlierKind = { command: 30, activate: 32, query: 33, version: 34 } as const;
export const convertKind = 50;
