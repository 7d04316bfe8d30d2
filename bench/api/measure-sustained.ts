import { fork } from 'node:child_process';
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { availableParallelism } from 'node:os';
import { setTimeout as delay } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { format, resolveConfig } from 'prettier';

import { findCondition } from '../../src/api/conditions.ts';
import type { Instance } from '../../src/api/generated/instance.ts';
import { startBenchCluster } from '../kit/bench-cluster.ts';
import { formatFigure, formatMarkdownTable } from '../kit/markdown-table.ts';
import { runLoad } from '../kit/run-load.ts';
import type { TlsTarget } from '../store/http2-session.ts';
import { createNamespaces } from './instance-load.ts';
import { fetchKubeApiserver, startKubeApiserver } from './kube-apiserver.ts';
import { leaderTarget } from './measure-calls.ts';
import { watchCreated } from './watch-created.ts';

const clients = 64;
const catchUpLimitMs = 3 * 60_000;
const module = new URL('./instance-load.ts', import.meta.url);
const pageFile = fileURLToPath(new URL('../../docs/benchmarks/api-sustained.md', import.meta.url));

/** Instances per second, counted from the start of the load until the last one has reached each stage. */
interface Rates {
  readonly accepted: number;
  readonly reconciled: number;
  readonly stalled?: number;
}

/** Creates Instances for a minute, and counts the time until the controllers have handled all of them. A quick run writes no page. */
export async function measureSustained(isQuick: boolean, report: (line: string) => void): Promise<void> {
  const durationMs = isQuick ? 8_000 : 60_000;
  await fetchKubeApiserver(report);
  await using cluster = await startBenchCluster({ name: 'bapi', members: 3, report });
  await using peer = new AsyncDisposableStack();
  const kube = await startKubeApiserver(peer, cluster);
  await createNamespaces(kube.at);
  await startStatusController(peer, kube.at);
  const theirs = await measureCreates(kube.at, { durationMs, marksStalled: false });
  await peer.disposeAsync();
  const at = await leaderTarget(cluster);
  await createNamespaces(at);
  const ours = await measureCreates(at, { durationMs, marksStalled: true });
  const options = { ...(await resolveConfig(pageFile)), parser: 'markdown' };
  const page = await format(describe(kube.name, durationMs, ours, theirs), options);
  if (!isQuick) await writeFile(pageFile, page);
  report(page);
}

function describe(peer: string, durationMs: number, ours: Rates, theirs: Rates): string {
  const rows = [
    ['accepted', ours.accepted, theirs.accepted, ''],
    ['until each has a status', ours.reconciled, theirs.reconciled, 'at least 1.3'],
    ['until Muster has also marked each `Stalled`', ours.stalled ?? NaN, theirs.reconciled, ''],
  ] as const;
  const table = formatMarkdownTable(
    ['creates per second', 'Muster', 'peer', 'ratio', 'wanted'],
    rows.map(([what, our, their, wanted]) => [
      what,
      ...[our, their].map(formatFigure),
      (our / their).toFixed(2),
      wanted,
    ]),
  );
  return `# The sustained rate of the API

Written by \`npm run bench:api -- --sustained-only\`, on ${availableParallelism()} cores, with the systems and objects of [the burst](api.md#compared-with-kube-apiserver).
${clients} clients create Instances for ${durationMs / 1_000} s, and one more watches them. Each figure is one measurement.
The peer is ${peer}, with a minimal controller: a Node process that watches the Instances, and writes one status with one condition for each, 64 at a time.

${table}

The last two rows count from the start of the load until the watch has shown the last Instance in that state.
The Instances name a missing image, so Muster writes a second status with \`Stalled\`, [after the first ones](../adr/0256-let-a-burst-of-writes-go-before-its-reconciles.md) and at least 10 s later. The peer's controller has no such step.
`;
}

async function startStatusController(stack: AsyncDisposableStack, at: TlsTarget): Promise<void> {
  const child = fork(fileURLToPath(new URL('./status-controller.ts', import.meta.url)));
  const exited = once(child, 'exit');
  stack.defer(async () => {
    child.kill('SIGKILL');
    await exited;
  });
  child.send(at);
  await once(child, 'message', { signal: AbortSignal.timeout(30_000) });
}

async function measureCreates(
  at: TlsTarget,
  { durationMs, marksStalled }: { readonly durationMs: number; readonly marksStalled: boolean },
): Promise<Rates> {
  using stack = new DisposableStack();
  const { signal } = stack.adopt(new AbortController(), (one) => one.abort());
  const seen = { created: createStage(), reconciled: createStage(), stalled: createStage() };
  const note = ({ metadata: { name }, status }: Instance): void => {
    seen.created.add(name);
    if (findCondition(status, 'Ready') !== undefined) seen.reconciled.add(name);
    if (findCondition(status, 'Stalled') !== undefined) seen.stalled.add(name);
  };

  async function measure(): Promise<Rates> {
    const shape = { clients, durationMs, warmUpMs: 0 };
    const load = await runLoad(module, { at, call: 'create', run: 'minute' }, shape);
    if (load.failures > 0) throw new Error(`a create failed: ${load.firstFailure}`);
    // The load does not count the last call of each client, so the watch may show more.
    const count = Math.round((load.perSecond * durationMs) / 1_000);
    const endMs = performance.now() + catchUpLimitMs;
    const rateOf = async ({ times }: ReturnType<typeof createStage>): Promise<number> => {
      while (times.size < Math.max(count, seen.created.times.size)) {
        if (performance.now() > endMs) throw new Error(`only ${times.size} of ${count} were reconciled`);
        await delay(250, undefined, { signal });
      }
      const [startMs = NaN] = seen.created.times.values();
      return (times.size * 1_000) / (([...times.values()].at(-1) ?? NaN) - startMs);
    };
    const rates = { accepted: load.perSecond, reconciled: await rateOf(seen.reconciled) };
    return marksStalled ? { ...rates, stalled: await rateOf(seen.stalled) } : rates;
  }

  const failure = watchCreated(at, note, signal).then(() => Promise.reject(new Error('the watch ended')));
  return await Promise.race([measure(), failure]);
}

/** Records when each Instance was first seen in a stage. */
function createStage() {
  const times = new Map<string, number>();
  return { times, add: (name: string) => times.set(name, times.get(name) ?? performance.now()) };
}
