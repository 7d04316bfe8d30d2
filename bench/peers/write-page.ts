import { medianOf } from '../kit/latencies.ts';
import { formatFigure, formatMarkdownTable } from '../kit/markdown-table.ts';
import { drawRatios } from '../kit/ratio-plot.ts';
import type { Row } from './peer.ts';

const clearlyAhead = 0.8;

/** `names` are those of the systems, Muster first. */
export function formatFigures(names: readonly string[], rows: readonly Row[]): string {
  const hasLxdApi = rows.some((row) => row.lxdApiSamples !== undefined);
  const header = [
    '',
    'unit',
    ...names,
    ...names.slice(1).map((name) => `÷ ${name.split(' ')[0] ?? ''}`),
    'samples',
    ...(hasLxdApi ? ["Muster through LXD's API", '÷ LXD'] : []),
  ];
  const cells = rows.map((row) => [
    ...[row.what, row.unit, ...row.samples.map(formatSamples)],
    ...ratiosOf(row).map(formatRatio),
    `${row.samples[0]?.length ?? 0}`,
    ...(hasLxdApi ? formatLxdApi(row) : []),
  ]);
  const missed = findNotAhead(rows).join('; ') || 'none';
  return `${formatMarkdownTable(header, cells)}\n\nRows in which Muster needs more than ${clearlyAhead} of the figure of LXD or Incus: ${missed}.`;
}

export function drawFigures(names: readonly string[], rows: readonly Row[]): string {
  const measured = rows
    .map((row) => ({ what: row.what, ratios: ratiosOf(row) }))
    .filter(({ ratios }) => !ratios.every(Number.isNaN));
  return drawRatios(
    "Muster's figure divided by the other's: to the left of 1 it is ahead",
    names.slice(1),
    measured,
  );
}

/** The page with this text between `<!-- NAME -->` and `<!-- end of NAME -->`. All else is written by hand, and stays. */
export function replaceRegion(page: string, name: string, text: string): string {
  const opening = `<!-- ${name} -->`;
  const closing = `<!-- end of ${name} -->`;
  const from = page.indexOf(opening);
  const to = page.indexOf(closing);
  if (from < 0 || to < from) throw new Error(`the page needs "${opening}", and after it "${closing}"`);
  return `${page.slice(0, from)}${opening}\n\n${text}\n\n${page.slice(to)}`;
}

/** Rows in which Muster is not clearly ahead, and which no paragraph names in bold. */
export function findUnexplained(page: string, rows: readonly Row[]): readonly string[] {
  const text = page.toLowerCase().replaceAll('.**', '**');
  return findNotAhead(rows).filter((what) => !text.includes(`**${what.toLowerCase()}**`));
}

function findNotAhead(rows: readonly Row[]): readonly string[] {
  return rows.filter((row) => ratiosOf(row).some((ratio) => ratio > clearlyAhead)).map(({ what }) => what);
}

function ratiosOf({ samples }: Row): readonly number[] {
  const [ours = NaN, ...theirs] = samples.map(medianOf);
  return theirs.map((figure) => ours / figure);
}

function formatLxdApi({ lxdApiSamples = [], samples: [, ofLxd = []] }: Row): readonly string[] {
  return [formatSamples(lxdApiSamples), formatRatio(medianOf(lxdApiSamples) / medianOf(ofLxd))];
}

function formatRatio(ratio: number): string {
  return Number.isFinite(ratio) ? ratio.toFixed(2) : formatFigure(NaN);
}

function formatSamples(samples: readonly number[]): string {
  const median = formatFigure(medianOf(samples));
  if (samples.length < 2) return median;
  return `${median} (${formatFigure(Math.min(...samples))} to ${formatFigure(Math.max(...samples))})`;
}
