// `npm run bench:placement`: the real controllers with thousands of simulated members [--only ROW] [--out FILE].
import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { cpus, loadavg } from 'node:os';

import { readFlags } from '../scripts/read-flags.ts';
import type { ClusterPlacement } from '../src/api/generated/cluster.ts';
import type { InstancePlacement } from '../src/api/generated/instance.ts';
import { hostnameLabel, zoneLabel } from '../src/api/label-selector.ts';
import { buildInstance } from '../test/support/build-objects.ts';
import { buildHost } from '../test/support/controllers/placement-world.ts';
import { startSimulator } from '../test/support/controllers/simulator.ts';
import { formatFigure, formatMarkdownTable } from './kit/markdown-table.ts';

interface Scenario {
  readonly name: string;
  readonly members: number;
  readonly instances: number;
  readonly rule?: (labelSelector: { matchLabels: Record<string, string> }) => InstancePlacement;
  readonly settings?: ClusterPlacement;
  /** Placements a second. */
  readonly wanted?: number;
}

const flags = readFlags({
  only: { type: 'string' },
  out: { type: 'string', default: 'docs/benchmarks/placement.md' },
});
const applications = 10;
const scenarios: readonly Scenario[] = [
  { name: 'memory', members: 100, instances: 10_000 },
  { name: 'memory', members: 1_000, instances: 10_000 },
  { name: 'memory', members: 5_000, instances: 50_000, wanted: 700 },
  {
    name: 'anti-affinity',
    members: 5_000,
    instances: 10_000,
    wanted: 100,
    rule: (labelSelector) => ({ antiAffinity: [{ labelSelector, topologyKey: hostnameLabel }] }),
  },
  {
    name: 'topology spread',
    members: 1_000,
    instances: 10_000,
    rule: (labelSelector) => ({
      topologySpreadConstraints: [{ labelSelector, topologyKey: zoneLabel, maxSkew: 1 }],
    }),
  },
  {
    name: 'a filter in CEL',
    members: 100,
    instances: 10_000,
    settings: { filters: [{ name: 'few', expression: 'member.instanceCount < 200' }] },
  },
];

/** In seconds; of the CPU with all threads, the garbage collector's too. */
async function time(work: () => Promise<void>): Promise<{ readonly cpu: number; readonly wall: number }> {
  const before = process.cpuUsage();
  const startedMs = performance.now();
  await work();
  const { user, system } = process.cpuUsage(before);
  return { cpu: (user + system) / 1e6, wall: (performance.now() - startedMs) / 1_000 };
}

async function measure({
  name,
  members,
  instances,
  rule,
  settings,
  wanted,
}: Scenario): Promise<readonly string[]> {
  const hosts = Array.from({ length: members }, (_, index) =>
    buildHost(`m${index}`, { spec: { failureDomain: `zone-${index % 5}` } }),
  );
  const all = Array.from({ length: instances }, (_, index) => {
    const labels = { app: `app-${index % applications}` };
    return buildInstance(`i${index}`, {
      labels,
      spec: { resources: { memory: '64Mi' }, placement: rule?.({ matchLabels: labels }) },
    });
  });
  await using simulator = await startSimulator(hosts, settings);
  const listStatuses = () => simulator.informers.instances.list().map(({ status }) => status ?? {});

  const placing = await time(() => simulator.create(all));
  assert.equal(listStatuses().filter(({ member }) => member !== undefined).length, instances);
  await simulator.advance(10_000);
  const resting = await time(() => simulator.advance(30_000));
  for (const { metadata } of hosts.slice(-members / 100)) simulator.silence(metadata.name);
  const losing = await time(() => simulator.advance(30_000));
  assert.ok(listStatuses().some(({ state }) => state === 'Unknown'));

  const rate = instances / placing.cpu;
  console.log(`  ${formatFigure(rate)} in a second of CPU time`);
  if (wanted !== undefined && rate < wanted) process.exitCode = 1;
  const figures = [
    members,
    instances,
    rate,
    instances / placing.wall,
    wanted ?? NaN,
    (100 * resting.cpu) / 30,
    (100 * losing.cpu) / 30,
  ];
  return [name, ...figures.map(formatFigure)];
}

const rows: (readonly string[])[] = [];
for (const scenario of scenarios.filter((_, index) => [undefined, `${index + 1}`].includes(flags.only))) {
  console.log(`placing ${scenario.instances} instances on ${scenario.members} members: ${scenario.name}`);
  rows.push(await measure(scenario));
}
const header = [
  'rule',
  'members',
  'instances',
  'placed a CPU second',
  'placed a second',
  'wanted',
  'idle, % of a core',
  '1 % lost, % of a core',
];
const text = `# Placement throughput

Written by \`npm run bench:placement\`; ${cpus().length} cores (${cpus()[0]?.model ?? ''}), load average ${formatFigure(loadavg()[1] ?? 0)}. A load above 1 means that
other programs were running. That lowers the wall-clock rate and, through shared caches and cores, the rate per CPU second.

All controllers run as on a leader, with their caches, queues and Events, under virtual time (\`test/support/controllers/simulator.ts\`). A placement lasts
from the creation of an instance until its status names a member. **The API is in memory and the members are simulated**, so the figures exclude
HTTPS, validation, Raft and the hosts. [What limits a real cluster](../how-to/placement.md#how-far-one-cluster-goes).

Every instance reserves memory and belongs to one of ${applications} applications, and its rule applies within that application. Every decision considers all members.
The last two columns cover 30 s each: idle, and while 1 % of the members go offline.
The wanted rates are per CPU second and the same for every host, so a slow CPU misses them; the command then exits with 1.

${formatMarkdownTable(header, rows)}
`;
console.log(text);
if (flags.only === undefined) await writeFile(flags.out, text);
