import assert from 'node:assert/strict';
import { statSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import path from 'node:path';

import { runCommand } from '../../scripts/lab/run-command.ts';
import { instances } from '../../src/api/generated/resources.ts';
import { findRawDevice } from '../../src/hostagent/storage/raw/raw-device.ts';
import type { TestCluster } from '../../test/support/cluster.ts';
import { eventually } from '../../test/support/eventually.ts';
import { launchBusyMachine } from '../../test/support/workloads/busy-machine.ts';
import { driveMachine, importMachineImage } from '../../test/support/workloads/machines.ts';
import { waitUntilSettled } from '../../test/support/workloads/moves.ts';

/** In milliseconds, one for each move. */
export interface Samples {
  readonly stops: readonly number[];
  readonly pauses: readonly number[];
  readonly moves: readonly number[];
}

const moveMs = 120_000;
// It starts no program, which takes long on an emulated CPU.
const counter = 'mkfifo /run/never; while n=$((n + 1)); do echo $n; read -t 0.05 <>/run/never; done';

/** Moves a busy VM back and forth between n1 and n2, and fails if it has lost anything. */
export async function measureMoves(cluster: TestCluster, pool: string, count: number): Promise<Samples> {
  const { sh } = driveMachine(() => cluster, 'vm');
  await importMachineImage(cluster);
  const assertWhole = await launchBusyMachine(cluster, { member: 'n1', pool, restSeconds: 0.05 });
  await sh(`setsid sh -c '${counter}' </dev/null >/dev/ttyS0 2>&1 & renice -n -10 -p $!`);
  using watched = watchCounter(cluster);
  const stops: number[] = [];
  const moves: number[] = [];
  const memberAfter = (move: number): string => `n${1 + (move % 2)}`;
  for (let move = 1; move <= count; move += 1) {
    const startMs = performance.now();
    await moveTo(cluster, memberAfter(move)).catch(async (error: unknown) => {
      console.log(await cluster.tryKubectl(['get', 'instance', 'vm', '-o', 'jsonpath={.status}']));
      const consoles = ['n1', 'n2'].map((member) => consoleOf(cluster, member));
      console.log(await runCommand('sh', ['-c', 'tail -n 80 "$@"; true', 'show', ...consoles]));
      throw error;
    });
    moves.push(Math.round(performance.now() - startMs));
    stops.push(Math.round(watched.takeLongestMs()));
    console.log(`move ${move}: ${moves.at(-1) ?? 0} ms, the counter stopped for ${stops.at(-1) ?? 0} ms`);
  }
  await waitUntilSettled(cluster, 'vm', memberAfter(count));
  await assertWhole();
  const runs = cluster.runs.list();
  assert.equal(runs.length, count + 1);
  const pauses = runs.slice(1).map(({ fromMs }, index) => fromMs - (runs[index]?.untilMs ?? 0));
  await checkFileSystem(cluster, path.join(cluster.lab.spec.directory, memberAfter(count), 'pools', pool));
  return { stops, pauses, moves };
}

function consoleOf({ lab }: TestCluster, member: string): string {
  return path.join(lab.spec.directory, member, 'machines', 'default_vm', 'console.log');
}

function sizeOf(cluster: TestCluster, member: string): number {
  return statSync(consoleOf(cluster, member), { throwIfNoEntry: false })?.size ?? 0;
}

/** The guest's own clock stops with it, so this looks at what its serial line brings to either host. */
function watchCounter(cluster: TestCluster): Disposable & { takeLongestMs(): number } {
  let sizes = [0, 0];
  let heardMs = performance.now();
  let longestMs = 0;
  const timer = setInterval(() => {
    const now = ['n1', 'n2'].map((member) => sizeOf(cluster, member));
    longestMs = Math.max(longestMs, performance.now() - heardMs);
    if (now.some((size, index) => size > (sizes[index] ?? 0))) heardMs = performance.now();
    sizes = now;
  }, 10);
  return {
    [Symbol.dispose]: () => clearInterval(timer),
    takeLongestMs() {
      const taken = longestMs;
      longestMs = 0;
      return taken;
    },
  };
}

async function moveTo(cluster: TestCluster, member: string): Promise<void> {
  await using api = cluster.openApi(1);
  const named = { namespace: 'default', name: 'vm' };
  const signal = AbortSignal.timeout(moveMs);
  const {
    metadata: { resourceVersion = '' },
  } = await api.mergePatch(instances, named, { spec: { placement: { member } } }, {}, signal);
  for await (const event of api.watch(instances, { resourceVersion }, signal)) {
    const last = event.type === 'MODIFIED' ? event.object.status?.lastMove : undefined;
    if (last?.to !== member) continue;
    assert.equal(last.result, 'Moved', last.message);
    break;
  }
  const before = sizeOf(cluster, member);
  await eventually('the counter going on', 30_000, () => {
    assert(sizeOf(cluster, member) > before);
    return Promise.resolve();
  });
}

/** From outside, once the guest has shut down. */
async function checkFileSystem(cluster: TestCluster, poolDirectory: string): Promise<void> {
  const { patch, until } = driveMachine(() => cluster, 'vm');
  await patch({ running: false });
  await until('is stopped', ({ state }) => state === 'Stopped');
  const volumes = path.join(poolDirectory, 'instances');
  const volume = (await readdir(volumes)).find((name) => name.startsWith('default_vm_')) ?? '';
  const rootfs = path.join(volumes, volume, 'rootfs');
  const disk = (await findRawDevice(rootfs)) ?? path.join(rootfs, 'root.img');
  await runCommand('e2fsck', ['-fn', `${disk}?offset=${49 << 20}`]);
}
