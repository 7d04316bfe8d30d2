// `npm run bench:web`: the web page in Chromium with 10,000 instances, into docs/benchmarks/web.md.
import { readFile, writeFile } from 'node:fs/promises';
import { availableParallelism, loadavg } from 'node:os';
import path from 'node:path';

import { readFlags } from '../scripts/read-flags.ts';
import { addVisitorHost, launchChromium, startForwarder } from '../test/support/browser/chromium.ts';
import { runMuster } from '../test/support/clients/run-muster.ts';
import { createNamespaces, fillInstances } from './api/instance-load.ts';
import { leaderTarget } from './api/measure-calls.ts';
import { startBenchCluster } from './kit/bench-cluster.ts';
import { formatFigure, formatMarkdownTable } from './kit/markdown-table.ts';
import { waitUntilIdle } from './kit/wait-until-idle.ts';
import { measureLoading, measureScrolling, measureWriteToPixel } from './web/measure-page.ts';

const { quick } = readFlags({ quick: { type: 'boolean', default: false } });
const count = quick ? 2_000 : 10_000;
const root = path.join(import.meta.dirname, '..');
const reportFile = path.join(root, 'docs', 'benchmarks', 'web.md');
const report = (line: string): void => console.log(line);

await using muster = await startBenchCluster({ name: 'bweb', members: 1, report });
const target = await leaderTarget(muster);
await createNamespaces(target);
report(`writing ${count} Instances`);
await fillInstances(target, 'fill', count);

const kubectlEnv = {
  ...process.env,
  KUBECONFIG: path.join(muster.lab.member(1).dataDirectory, 'admin.kubeconfig'),
};
const host = await addVisitorHost(muster.lab);
await using browser = await launchChromium(host);
using forwarder = startForwarder(host, kubectlEnv);
const links = {
  'at a member': () => runMuster({ kubectlEnv }, ['ui', '--link']),
  'by `muster ui`': () => forwarder.nextLink(),
};
const columns = [];
for (const [way, makeLink] of Object.entries(links)) {
  await waitUntilIdle(muster, report);
  report(`measuring ${way}`);
  await using context = await browser.newContext({
    ignoreHTTPSErrors: true,
    viewport: { width: 1_366, height: 860 },
  });
  const page = await context.newPage();
  await page.goto((await makeLink()).trim().replace('/ui/login', '/ui/account'));
  await page.getByRole('heading', { name: 'Account' }).waitFor();
  const loading = await measureLoading(page, count);
  columns.push({
    ...loading,
    ...(await measureWriteToPixel(page, target)),
    ...(await measureScrolling(page, target, count)),
  });
}

const sizes = JSON.parse(await readFile(path.join(root, 'build', 'web', 'sizes.json'), 'utf8')) as Record<
  'firstLoadBytes' | 'lazyPartBytes',
  number
>; // build-web.ts wrote it
const figures = columns.map((column) => ({
  ...column,
  firstLoadKb: sizes.firstLoadBytes / 1_000,
  lazyPartKb: sizes.lazyPartBytes / 1_000,
}));
const rows = [
  ['first load after gzip, kB', 'firstLoadKb', '100'],
  ['largest lazy-loaded chunk after gzip, kB', 'lazyPartKb', '150'],
  ['until the first rows, ms', 'firstRowsMs', '1,000'],
  [`until all ${formatFigure(count)} are loaded, ms`, 'allRowsMs', ''],
  ['from a write to its pixels, ms', 'writeToPixelMs', '100'],
  ['main thread for a scrolled frame, ms', 'frameCpuMs', '10'],
  ['changes a second meanwhile', 'changesPerSecond', ''],
  ['frames a second meanwhile', 'framesPerSecond', ''],
  ['heap of the page, MB', 'heapMb', ''],
] as const;
const table = formatMarkdownTable(
  ['', ...Object.keys(links), 'limit'],
  rows.map(([what, key, limit]) => [what, ...figures.map((one) => formatFigure(one[key])), limit]),
);
const text = `${table}\n\nChromium ${browser.version()}, on ${availableParallelism()} CPUs that it shares with the member; the load average at the end was ${loadavg()[0]?.toFixed(1) ?? ''}.\n`;
report(text);
if (!quick)
  await writeFile(
    reportFile,
    (await readFile(reportFile, 'utf8')).replace(/(?<=\n## Figures\n)[^]*/, () => `\n${text}`),
  );
