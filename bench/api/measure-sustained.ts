import { writeFile } from 'node:fs/promises';
import { availableParallelism } from 'node:os';
import { setTimeout as delay } from 'node:timers/promises';

import { instances } from '../../src/api/generated/resources.ts';
import { systemClock } from '../../src/base/clock.ts';
import { createLogger } from '../../src/base/logger.ts';
import { createClusterApi } from '../../src/runtime/create-cluster-api.ts';
import { createInformer } from '../../src/runtime/create-informer.ts';
import { startBenchCluster, type BenchCluster } from '../kit/bench-cluster.ts';
import { formatFigure, formatMarkdownTable } from '../kit/markdown-table.ts';
import { runLoad } from '../kit/run-load.ts';
import { createNamespaces, type InstanceTarget } from './instance-load.ts';
import { fetchKubeApiserver, startKubeApiserver } from './kube-apiserver.ts';
import { leaderTarget } from './measure-calls.ts';

const shape = { clients: 64, durationMs: 60_000, warmUpMs: 0 };
const module = new URL('./instance-load.ts', import.meta.url);

/** Creates Instances for a minute, and counts the time until the controllers have handled all of them. */
export async function measureSustained(report: (line: string) => void): Promise<void> {
  await fetchKubeApiserver(report);
  await using cluster = await startBenchCluster({ name: 'bapi', subnet: 93, members: 3, report });
  await using peer = new AsyncDisposableStack();
  const kube = await startKubeApiserver(peer, cluster);
  const theirs = await createForAMinute(kube.at);
  await peer.disposeAsync();
  const ours = await createForAMinute(await leaderTarget(cluster));
  const endMs = performance.now();
  const count = await waitUntilReconciled(cluster);
  const seconds = (shape.durationMs + performance.now() - endMs) / 1_000;
  const rows = [
    [`${kube.name}, accepted`, theirs],
    ['Muster, accepted', ours],
    ['Muster, accepted and reconciled', count / seconds],
  ] as const;
  const cells = rows.map(([what, rate]) => [what, formatFigure(rate), (rate / theirs).toFixed(2)]);
  const page = `# The sustained rate of the API

Written by \`npm run bench:api -- --sustained-only\`, on ${availableParallelism()} cores, with the systems and objects of [the burst](api.md#compared-with-kube-apiserver).
64 clients create Instances for one minute. kube-apiserver runs no controllers. Each figure is one measurement.

${formatMarkdownTable(['creates', 'per second', '÷ kube-apiserver'], cells)}

The last row counts until the controllers had written a status for all ${formatFigure(count)} Instances, ${formatFigure(seconds)} s after the start.
`;
  await writeFile(new URL('../../docs/benchmarks/api-sustained.md', import.meta.url), page);
  report(page);
}

async function createForAMinute(at: InstanceTarget['at']): Promise<number> {
  await createNamespaces(at);
  const { failures, firstFailure, perSecond } = await runLoad(
    module,
    { at, call: 'create', run: 'minute' },
    shape,
  );
  if (failures > 0) throw new Error(`a create failed: ${firstFailure}`);
  return perSecond;
}

/** Returns the number of Instances. */
async function waitUntilReconciled(cluster: BenchCluster): Promise<number> {
  using stack = new DisposableStack();
  const clusterApi = stack.use(createClusterApi(cluster.endpoint(cluster.lab.member(1))));
  const logger = createLogger({ level: 'silent', name: 'bench' });
  const informer = createInformer(instances, { clusterApi, clock: systemClock, random: Math.random, logger });
  informer.start(stack.adopt(new AbortController(), (one) => one.abort()).signal);
  for (const signal = AbortSignal.timeout(15 * 60_000); ; await delay(500, 'retry', { signal })) {
    const all = informer.list();
    if (all.length > 0 && all.every(({ status }) => status?.conditions !== undefined)) return all.length;
  }
}
