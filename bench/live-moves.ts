// `npm run bench:live-moves`: how long a busy VM stands still when it moves [--moves 50] [--out FILE].
import assert from 'node:assert/strict';
import { statSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { availableParallelism, loadavg } from 'node:os';
import path from 'node:path';

import { runCommand } from '../scripts/lab/run-command.ts';
import { readFlags } from '../scripts/read-flags.ts';
import { instances, members } from '../src/api/generated/resources.ts';
import { startTestCluster } from '../test/support/cluster.ts';
import { eventually } from '../test/support/eventually.ts';
import { launchBusyMachine } from '../test/support/workloads/busy-machine.ts';
import { driveMachine, importMachineImage } from '../test/support/workloads/machines.ts';
import { findTraces, waitUntilSettled } from '../test/support/workloads/moves.ts';
import { summarizeLatencies } from './kit/latencies.ts';
import { formatFigure, formatMarkdownTable } from './kit/markdown-table.ts';

const flags = readFlags({
  moves: { type: 'string', default: '50' },
  out: { type: 'string', default: 'docs/benchmarks/live-moves.md' },
});
const goalMs = 1_000;
const moveMs = 120_000;
// It starts no program, which takes long on an emulated CPU.
const counter = 'mkfifo /run/never; while n=$((n + 1)); do echo $n; read -t 0.05 <>/run/never; done';

const cluster = await startTestCluster({ name: 'blive', subnet: 190, members: 2 });
await using _ = { [Symbol.asyncDispose]: () => cluster.remove() };
await using api = cluster.openApi(1);
const { sh, until, patch } = driveMachine(() => cluster, 'vm');
const consoleOf = (member: string): string =>
  path.join(cluster.lab.spec.directory, member, 'machines', 'default_vm', 'console.log');
const sizeOf = (member: string): number => statSync(consoleOf(member), { throwIfNoEntry: false })?.size ?? 0;

/** The guest's own clock stops with it, so this looks at what its serial line brings to either host. */
function watchCounter(): { takeLongestMs(): number } {
  let [sizes, heardMs, longestMs] = [[0, 0], performance.now(), 0];
  setInterval(() => {
    const now = ['n1', 'n2'].map(sizeOf);
    longestMs = Math.max(longestMs, performance.now() - heardMs);
    if (now.some((size, index) => size > (sizes[index] ?? 0))) heardMs = performance.now();
    sizes = now;
  }, 10).unref();
  return {
    takeLongestMs() {
      const taken = longestMs;
      longestMs = 0;
      return taken;
    },
  };
}

async function moveTo(member: string): Promise<void> {
  const [named, signal] = [{ namespace: 'default', name: 'vm' }, AbortSignal.timeout(moveMs)];
  const {
    metadata: { resourceVersion = '' },
  } = await api.mergePatch(instances, named, { spec: { placement: { member } } }, {}, signal);
  for await (const event of api.watch(instances, { resourceVersion }, signal)) {
    const last = event.type === 'MODIFIED' ? event.object.status?.lastMove : undefined;
    if (last?.to !== member) continue;
    assert.equal(last.result, 'Moved', last.message);
    break;
  }
  const before = sizeOf(member);
  await eventually('the counter going on', 30_000, () => {
    assert(sizeOf(member) > before);
    return Promise.resolve();
  });
}

/** From outside, once the guest has shut down. */
async function checkFileSystem(): Promise<void> {
  await patch({ running: false });
  await until('is stopped', ({ state }) => state === 'Stopped');
  const volume = (await findTraces(cluster, 'vm')).find((trace) => trace.includes('/pools/')) ?? '';
  const script = 'e2fsck -fn "$(find "$1" -type f -size +100M)?offset=$((49 << 20))" >&2';
  await runCommand('sh', ['-c', script, 'check', path.join(cluster.lab.spec.directory, volume)]);
}

await importMachineImage(cluster);
const assertWhole = await launchBusyMachine(cluster, { member: 'n1', pool: 'local', restSeconds: 0.05 });
await sh(`setsid sh -c '${counter}' </dev/null >/dev/ttyS0 2>&1 & renice -n -10 -p $!`);
const watched = watchCounter();
const stopsMs: number[] = [];
const movesMs: number[] = [];
const memberAfter = (moves: number): string => `n${1 + (moves % 2)}`;
for (let move = 1; move <= Number(flags.moves); move += 1) {
  const startMs = performance.now();
  await moveTo(memberAfter(move)).catch(async (error: unknown) => {
    console.log(await cluster.tryKubectl(['get', 'instance', 'vm', '-o', 'jsonpath={.status}']));
    console.log(
      await runCommand('sh', ['-c', 'tail -n 80 "$@"; true', 'show', consoleOf('n1'), consoleOf('n2')]),
    );
    throw error;
  });
  movesMs.push(Math.round(performance.now() - startMs));
  stopsMs.push(Math.round(watched.takeLongestMs()));
  console.log(`move ${move}: ${movesMs.at(-1) ?? 0} ms, the counter stood for ${stopsMs.at(-1) ?? 0} ms`);
}
await waitUntilSettled(cluster, 'vm', memberAfter(movesMs.length));
await assertWhole();
const rounds = await sh('wc -l </root/count');
const runs = cluster.runs.list();
assert.equal(runs.length, movesMs.length + 1);
const pausesMs = runs.slice(1).map(({ fromMs }, index) => fromMs - (runs[index]?.untilMs ?? 0));
await checkFileSystem();

const rows = Object.entries({
  'longest stop of the counter': stopsMs,
  'pause, as QEMU logs it': pausesMs,
  'the whole move': movesMs,
}).map(([name, samples]) => {
  const { p50Ms, p90Ms, maxMs } = summarizeLatencies(samples);
  return [name, ...[p50Ms, p90Ms, maxMs].map(formatFigure)];
});
const missed = stopsMs.filter((ms) => ms > goalMs).length;
const accelerator = (await cluster.get(members, 'n1')).status?.virtualMachines ?? '';
const text = `# Live moves

${movesMs.length} moves in a row between two members with \`dir\` pools, on one host with ${availableParallelism()} cores (load average ${formatFigure(loadavg()[0] ?? 0)}), under \`${accelerator}\`. The guest has one CPU and
192 MiB. It repeatedly writes 256 KiB to memory and to disk and reads both back (${rounds} times). It also prints a counter on its serial
console every 50 ms, which the host timestamps. Generated by \`npm run bench:live-moves\`.

${formatMarkdownTable(['ms in each move', 'median', '90%', 'max'], rows)}

Moves in which the counter stopped for more than ${goalMs} ms: **${missed}**. The boot id stayed the same, all data read back was correct, and \`e2fsck\`
found no error afterwards.
`;
console.log(text);
await writeFile(flags.out, text);
if (missed > 0) process.exitCode = 1;
