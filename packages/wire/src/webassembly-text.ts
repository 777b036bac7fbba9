/**
 * Translates a function from the text format of WebAssembly to its binary format, so that no compiler is needed for a
 * build. It knows only the instructions of CRC-32C, one on each line.
 */

const i32 = 0x7f;
/** The logarithm of the 16 bytes to which a vector is aligned. */
const alignment = 4;
const end = 0x0b;

const instructions: Readonly<Record<string, (operand: number) => readonly number[]>> = {
  loop: () => [0x03, 0x40],
  end: () => [end],
  br_if: (label) => [0x0d, ...unsigned(label)],
  "local.get": (index) => [0x20, ...unsigned(index)],
  "local.tee": (index) => [0x22, ...unsigned(index)],
  "i32.const": (value) => [0x41, ...signed(value)],
  "i32.lt_u": () => [0x49],
  "i32.add": () => [0x6a],
  "v128.load": (offset) => [0xfd, 0x00, alignment, ...unsigned(offset)],
  "v128.store": (offset) => [0xfd, 0x0b, alignment, ...unsigned(offset)],
  "v128.xor": () => [0xfd, 0x51],
};

/**
 * The binary format of this module:
 *
 *     (module
 *       (memory (export "memory") PAGES)
 *       (func (export "NAME") (param $PARAMETER i32) ... BODY))
 */
export function assemble(text: {
  readonly pages: number;
  readonly name: string;
  readonly parameters: readonly string[];
  readonly body: string;
}): Uint8Array {
  const { pages, parameters } = text;
  const lines = text.body.split("\n").map((line) => line.replace(/;;.*/, "").trim());
  const code = lines.filter((line) => line !== "").flatMap((line) => instruction(line, parameters));
  const [types, functions, memories, exported, bodies] = [1, 3, 5, 7, 10];
  return Uint8Array.from([
    ...[0x00, 0x61, 0x73, 0x6d, 1, 0, 0, 0],
    ...section(types, [1, 0x60, ...sized(parameters.map(() => i32)), 0]),
    ...section(functions, [1, 0]),
    ...section(memories, [1, 0, ...unsigned(pages)]),
    ...section(exported, [2, ...name("memory"), 2, 0, ...name(text.name), 0, 0]),
    ...section(bodies, [1, ...sized([0, ...code, end])]),
  ]);
}

function instruction(line: string, parameters: readonly string[]): readonly number[] {
  const [word = "", operand = "0"] = line.split(" ");
  const number = operand.startsWith("$") ? parameters.indexOf(operand) : Number(operand.replace("offset=", ""));
  const encode = instructions[word];
  if (encode === undefined || !(number >= 0)) throw new Error(`unknown instruction of WebAssembly: ${line}`);
  return encode(number);
}

const name = (text: string): number[] => sized(Array.from(text, (letter) => letter.charCodeAt(0)));
const section = (id: number, content: readonly number[]): number[] => [id, ...sized(content)];
const sized = (content: readonly number[]): number[] => [...unsigned(content.length), ...content];

/** A number in groups of seven bits, the lowest first (LEB128). */
function unsigned(value: number): number[] {
  return value < 0x80 ? [value] : [(value & 0x7f) | 0x80, ...unsigned(value >>> 7)];
}

/** The same for a number that is not negative, where the highest bit of the last group is a sign. */
function signed(value: number): number[] {
  return value < 0x40 ? [value] : [(value & 0x7f) | 0x80, ...signed(value >>> 7)];
}
