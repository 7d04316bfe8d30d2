// Which changes make the pass of a long run outdated. Most runs start real members, so a file concerns them all unless it is listed here.
import type { Run } from './plan-runs.ts';

/** Paths, and the names of the only runs that can depend on them. The first entry that matches counts. */
export const narrowAreas: readonly (readonly [paths: readonly string[], runs: RegExp])[] = [
  [['web/'], /web|dashboards|pages/],
  [['docs/', 'README.md'], /pages/],
  [['src/cli/adopt/'], /adopt|old-hosts|pages/],
  [['src/cli/compose/'], /compose|pages/],
  [['src/hostagent/storage/zfs/'], /zfs|guest-|encrypted-pools/],
];

/** No long run depends on these. */
const unrelatedPaths =
  /^(?:bench\/|docs\/(?:adr|benchmarks|development|pictures)\/|\.ci\/|(?!README)[A-Z]+\.md$|test\/[\w-]+\.json$)/;

export function isCoveredBy({ name, files }: Pick<Run, 'files' | 'name'>, file: string): boolean {
  if (file.endsWith('.test.ts')) return files.includes(file);
  if (unrelatedPaths.test(file)) return false;
  const area = narrowAreas.find(([paths]) => paths.some((start) => file.startsWith(start)));
  return area === undefined || area[1].test(name);
}
