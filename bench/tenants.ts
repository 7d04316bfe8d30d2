// `npm run bench:tenants`: one tenant's work while another keeps each shared queue full [--samples 3] [--only NAME,…] [--out FILE].
import assert from 'node:assert/strict';
import { mkdir, writeFile } from 'node:fs/promises';
import { availableParallelism, loadavg } from 'node:os';
import path from 'node:path';

import { readFlags } from '../scripts/read-flags.ts';
import { runMuster } from '../test/support/clients/run-muster.ts';
import { startTestCluster } from '../test/support/cluster.ts';
import { addTenant } from '../test/support/workloads/tenants.ts';
import { medianOf } from './kit/latencies.ts';
import { formatMarkdownTable } from './kit/markdown-table.ts';
import { backUp, diskMegabytes, loads, prepareLoads, type Load } from './tenants/loads.ts';

const flags = readFlags({
  samples: { type: 'string', default: '3' },
  only: { type: 'string', default: Object.keys(loads).join() },
  out: { type: 'string', default: 'docs/benchmarks/tenants.md' },
});
const chosen = flags.only
  .split(',')
  .map((name): Load => loads[name] ?? assert.fail(`there is no load ${name}`));
const loadAverage = (loadavg()[0] ?? 0).toFixed(2);
const cluster = await startTestCluster({ name: 'btenant', members: 1 });
await using _ = { [Symbol.asyncDispose]: () => cluster.remove() };
const busy = await addTenant(cluster, 'busy');
const quiet = await addTenant(cluster, 'quiet');
const scene = { cluster, busy };

const steps = {
  launch: 'launch busybox web',
  snapshot: 'snapshot web one',
  'restore a snapshot': 'restore web one',
  'restore a backup': 'backup restore --instance saved --as again',
};

/** Returns the median seconds of each step. */
async function measure(): Promise<readonly number[]> {
  const rounds: number[][] = [];
  for (let round = 0; round < Number(flags.samples); round += 1) {
    const seconds = [];
    for (const line of Object.values(steps)) {
      const startMs = performance.now();
      await quiet.muster(line);
      seconds.push((performance.now() - startMs) / 1_000);
    }
    rounds.push(seconds);
    await quiet.muster('delete --force web again');
  }
  return Object.keys(steps).map((_step, at) => medianOf(rounds.map((round) => round[at] ?? 0)));
}

await quiet.muster('launch busybox saved');
await prepareLoads(scene);
for (const { namespace } of [busy, quiet]) {
  const place = path.join(cluster.directory, `backups-${namespace}`);
  await mkdir(place);
  await runMuster(cluster, [
    'backup',
    'create',
    namespace,
    place,
    '--namespaces',
    namespace,
    '--encryption',
    'none',
  ]);
  await backUp(cluster, namespace);
}

const idle = await measure();
const rows = [['none', ...idle.map((seconds) => seconds.toFixed(2))]];
for (const load of chosen) {
  console.error(rows.at(-1));
  await using _load = await load.start(scene);
  const cells = (await measure()).map(
    (seconds, at) => `${seconds.toFixed(2)} (${(seconds / (idle[at] ?? 1)).toFixed(1)} ×)`,
  );
  rows.push([load.title, ...cells]);
}

const page = `# Tenants

Written by \`npm run bench:tenants\`; ${availableParallelism()} cores, load average ${loadAverage} at the start. One member with a \`dir\` pool, which copies whole disks.

One tenant keeps a [shared queue](../explanation/fair-sharing.md) full, with disks of ${diskMegabytes} MB. Meanwhile another runs \`muster launch\`, \`snapshot\`, \`restore\` and \`backup restore\` on a BusyBox container.
The figures are the seconds of each whole command, the median of ${flags.samples} runs, and their ratio to the idle member's. Both tenants' clients share the member's cores.

${formatMarkdownTable(["the other tenant's load", ...Object.keys(steps)], rows)}

Moves and Transfers have queues of their own, which these commands do not use.
Queues do not share CPU time: twelve restores keep both cores busy, and the ratios of that row are between 2.5 and 7 in different runs.

The last two rows show what queues cannot share: the bandwidth of the one disk that holds the pool and the store. A large copy is written as it goes, so it delays other flushes about as much as a guest's own writes do.
[Security](../explanation/security.md#denial-of-service) says how to avoid that.
`;
await writeFile(flags.out, page);
console.log(page);
