/** Draws a chart with a bar for each row, as SVG. */

export interface Bar {
  readonly label: string;
  readonly value: number;
  /** A bar of another color. */
  readonly isMarked?: boolean;
}

const labelWidth = 250;
const barsWidth = 440;
const rowHeight = 22;
const titleHeight = 34;
const margin = 12;

/** @param line a value at which a vertical line is drawn */
export function barChart(title: string, bars: readonly Bar[], line?: number): string {
  const max = Math.max(line ?? 0, ...bars.map(({ value }) => value));
  const x = (value: number): number => labelWidth + Math.round((barsWidth * value) / max);
  const width = labelWidth + barsWidth + 2 * margin;
  const height = titleHeight + rowHeight * bars.length + margin;
  const rows = bars.flatMap(({ label, value, isMarked }, index) => {
    const y = titleHeight + rowHeight * index;
    const color = isMarked === true ? "#d97706" : "#2563eb";
    return [
      `<text x="${labelWidth - 8}" y="${y + 13}" text-anchor="end">${label}</text>`,
      `<rect x="${labelWidth}" y="${y}" width="${x(value) - labelWidth}" height="16" fill="${color}"/>`,
    ];
  });
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" width="${width}" height="${height}" font-family="sans-serif" font-size="13">`,
    `<rect width="${width}" height="${height}" fill="white"/>`,
    `<text x="${margin}" y="20" font-weight="bold">${title}</text>`,
    ...rows,
    ...(line === undefined ? [] : [`<path d="M${x(line)} ${titleHeight - 4}V${height - margin}" stroke="black"/>`]),
    "</svg>\n",
  ].join("\n");
}
