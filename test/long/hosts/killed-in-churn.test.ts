import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';

import { runCommand } from '../../../scripts/lab/run-command.ts';
import { waitUntilServing } from '../../../scripts/lab/wait-until-serving.ts';
import { readSeed } from '../../../scripts/test/seed.ts';
import { findCondition } from '../../../src/api/conditions.ts';
import type { Instance } from '../../../src/api/generated/instance.ts';
import { instances, members, snapshots, storagePools } from '../../../src/api/generated/resources.ts';
import type { Snapshot } from '../../../src/api/generated/snapshot.ts';
import { createRandom } from '../../proof/random.ts';
import { useTestCluster } from '../../support/cluster.ts';
import { elapse } from '../../support/elapse.ts';
import { eventually } from '../../support/eventually.ts';
import { readCgroupFile } from '../../support/host/cgroup-file.ts';
import { assertHostsAre, readHostState, type HostState } from '../../support/observers/host-state.ts';
import { applyImage, assertAnswers } from '../../support/workloads/instances.ts';
import {
  addRequest,
  changeRequest,
  deleteRequest,
  type Request,
  type DesiredAddress,
} from '../../support/churn/requests.ts';

const seed = readSeed();
const kills = Number(process.env['MUSTER_TEST_KILLS'] ?? 100);
const changesPerKill = 4;
const checkEvery = 10;
// A pool looks for what a cancelled step has left once a minute.
const settleMs = 150_000;
const mebibyte = 1024 * 1024;

describe(`long: musterd killed ${kills} times during a churn (MUSTER_TEST_SEED=${seed})`, function () {
  this.timeout(60 * 60_000);
  const open = useTestCluster({
    name: 'killed',
    hasTrash: false,
    members: 1,
    prepare: applyImage,
  });
  const member = () => open().lab.member(1);
  const requests: DesiredAddress[] = [];
  const listAlive = () => requests.filter(({ isDeleted }) => !isDeleted);
  let empty: HostState;

  const send = (request: Request) =>
    eventually('response to a request', settleMs, async () => {
      await using api = open().openApi(1);
      await request(api, AbortSignal.timeout(10_000));
    });

  const untilWorking = () =>
    eventually('controllers at work', settleMs, async () => {
      const { pid } = await open().pidOf(member());
      assert(new RegExp(`"pid":${pid},.*controllers started`).test(readFileSync(member().logFile, 'utf8')));
    });

  async function deleteAll(): Promise<void> {
    for (const desired of listAlive()) await send(deleteRequest(desired));
    await settle();
  }

  async function settle(): Promise<void> {
    await eventually('host as wished', settleMs, async () => {
      const alive = listAlive();
      const found = await open().list(instances);
      assert.deepEqual(
        [...found, ...(await open().list(snapshots))].map(describeReady).toSorted(),
        alive.flatMap(({ name, snapshots: taken }) => [name, ...taken]).toSorted(),
      );
      assert.deepEqual(
        open()
          .runs.listRunning()
          .map(({ name }) => name)
          .toSorted(),
        alive
          .filter(({ isRunning }) => isRunning)
          .map(({ name }) => `default_${name}`)
          .toSorted(),
      );
      for (const desired of alive) await assertSizes(desired, found);
      await assertAnswers(
        open(),
        found.filter(({ spec }) => spec.running === true),
      );
    });
    const runs = Map.groupBy(open().runs.list(), ({ name }) => name);
    const restarted = requests.filter(
      ({ name, starts }) => (runs.get(`default_${name}`)?.length ?? 0) > starts,
    );
    assert.deepEqual(restarted, [], 'started more often than wished');
  }

  async function assertSizes(desired: DesiredAddress, found: readonly Instance[]): Promise<void> {
    const bytes = `${desired.mebibytes * mebibyte}`;
    const pid = found.find(({ metadata }) => metadata.name === desired.name)?.status?.pid ?? 0;
    if (desired.isRunning) assert.equal(readCgroupFile(pid, 'memory.limit_in_bytes', 'memory.max'), bytes);
    const directory = path.join(member().dataDirectory, 'pools', desired.pool, 'instances');
    const entries = readdirSync(directory).filter((entry) => entry.startsWith(`default_${desired.name}_`));
    assert.equal(entries.length, 1 + desired.snapshots.length, `in the pool: ${entries.join(' ')}`);
    if (desired.pool !== 'fast') return;
    const disk = path.join(directory, entries.find((entry) => !entry.includes('@')) ?? '');
    assert.match(
      await runCommand('btrfs', ['qgroup', 'show', '-rf', '--raw', disk]),
      new RegExp(` ${bytes}\\b`),
    );
  }

  before(async () => {
    const { apiVersion, kind } = storagePools;
    await open().apply({
      apiVersion,
      kind,
      metadata: { name: 'fast' },
      spec: { driver: 'btrfs', size: '1GiB' },
    });
    // What the first instance of a pool brings along stays, such as the unpacked image.
    for (const pool of ['fast', 'local'] as const) await send(addRequest(requests, pool));
    await settle();
    await deleteAll();
    empty = await readHostState(member());
  });

  it('runs exactly the requested instances, and has restarted none needlessly', async () => {
    const choices = createRandom(seed).fork('changes');
    const moments = createRandom(seed).fork('kills');
    const change = async (): Promise<void> => {
      for (let count = 0; count < changesPerKill; count += 1) {
        await elapse(choices.between(0, 600), 'pacing');
        await send(changeRequest(requests, choices));
      }
    };
    const kill = async (): Promise<void> => {
      await elapse(moments.between(0, 2_500), 'fault');
      await open().kill(member());
      await open().lab.start(member());
      await waitUntilServing(member());
      // Most kills are to hit work, and not a member that still fills its caches.
      if (moments.next() < 0.8) await untilWorking();
    };
    for (let count = 1; count <= kills; count += 1) {
      await Promise.all([change(), kill()]);
      if (count % checkEvery !== 0 && count < kills) continue;
      await settle();
      console.log(`      ${count} kills, ${requests.length} instances, ${open().runs.list().length} starts`);
    }
  });

  it('leaves no process, mount, interface, rule, cgroup, subvolume or file', async () => {
    await deleteAll();
    await eventually('empty host', settleMs, () => assertHostsAre([member()], [empty]));
    assert.equal((await open().get(members, 'n1')).status?.strays, undefined);
  });
});

/** The name alone when it is ready. */
function describeReady({ metadata: { name, generation }, status }: Instance | Snapshot): string {
  const ready = findCondition(status, 'Ready');
  const isReady = ready?.status === 'True' && ready.observedGeneration === generation;
  return isReady ? name : `${name}: ${JSON.stringify(ready)}`;
}
