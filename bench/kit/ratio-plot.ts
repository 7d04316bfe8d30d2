import { escapeText, frameSvg, round } from './frame-svg.ts';

export interface RatioRow {
  readonly what: string;
  /** Ours divided by theirs, for each of the others; NaN where there is none. */
  readonly ratios: readonly number[];
}

const width = 800;
const margin = { left: 290, right: 30, top: 56 };
const rowHeight = 26;
const barHeight = 8;
// Of two, on either side of 1. What lies beyond ends at the edge.
const powers = [-5, -4, -3, -2, -1, 0, 1, 2, 3, 4, 5] as const;

/** Bars that begin at 1, on a logarithmic scale: half is as far to the left as twice is to the right. */
export function drawRatios(title: string, others: readonly string[], rows: readonly RatioRow[]): string {
  const bottom = margin.top + rows.length * rowHeight;
  const grid = powers.flatMap((power) => [
    `<line class="grid" x1="${xOf(power)}" x2="${xOf(power)}" y1="${margin.top}" y2="${bottom}"/>`,
    `<text x="${xOf(power)}" y="${margin.top - 6}" text-anchor="middle">${power < 0 ? `1/${2 ** -power}` : 2 ** power}</text>`,
  ]);
  const legend = others.flatMap((name, index) => [
    `<rect class="c${index}" x="${margin.left + 140 * index}" y="${bottom + 13}" width="10" height="10"/>`,
    `<text x="${margin.left + 140 * index + 15}" y="${bottom + 22}">${escapeText(name)}</text>`,
  ]);
  return frameSvg(width, bottom + 34, [
    `<text class="title" x="${margin.left}" y="20">${escapeText(title)}</text>`,
    ...grid,
    ...rows.flatMap((row, index) => drawRow(row, margin.top + index * rowHeight)),
    ...legend,
  ]);
}

function drawRow({ what, ratios }: RatioRow, top: number): readonly string[] {
  const bars = ratios.flatMap((ratio, index) => {
    if (Number.isNaN(ratio)) return [];
    const from = xOf(0);
    const to = xOf(Math.log2(ratio));
    const place = `x="${Math.min(from, to)}" y="${top + 4 + index * (barHeight + 2)}"`;
    return `<rect class="c${index}" ${place} width="${round(Math.max(Math.abs(to - from), 1))}" height="${barHeight}"/>`;
  });
  return [
    `<text x="${margin.left - 12}" y="${top + 17}" text-anchor="end">${escapeText(what)}</text>`,
    ...bars,
  ];
}

function xOf(power: number): number {
  const share = (power - powers[0]) / (powers.length - 1);
  return round(margin.left + Math.min(Math.max(share, 0), 1) * (width - margin.left - margin.right));
}
