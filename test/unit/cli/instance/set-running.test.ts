import assert from 'node:assert/strict';
import { apiError } from '../../../../src/api/api-error.ts';
import type { Instance } from '../../../../src/api/generated/instance.ts';
import { instances } from '../../../../src/api/generated/resources.ts';
import { restartInstances } from '../../../../src/cli/instance/state.ts';
import { restart, setRunning } from '../../../../src/cli/instance/shared/set-running.ts';
import { buildCondition, buildInstance, neverAborted } from '../../../support/build-objects.ts';
import { MemoryClusterApi } from '../../../support/controllers/memory-cluster-api.ts';
import { inBootOrder } from '../../../../src/cli/instance/shared/in-boot-order.ts';

type Conditions = NonNullable<NonNullable<Instance['status']>['conditions']>;

/** As for a role that may not create Operations. */
const refuseOperation = () => Promise.reject(apiError('Forbidden', 'cannot create operations'));

function restartEach(connection: Parameters<typeof restart>[0], found: readonly Instance[]) {
  connection.clusterApi.create = refuseOperation;
  return inBootOrder({ ...connection, namespace: 'default' }, found, { direction: 'start' }, (one) =>
    restart(connection, one, {}),
  );
}

const build = (name: string, conditions: Conditions): Instance =>
  buildInstance(name, { status: { member: 'n1', observedGeneration: 9, conditions } });

const stopping = buildCondition('Running', { reason: 'Stopping' });
const running = buildCondition('Running');
const stopped = buildCondition('Running', { status: 'False', reason: 'Stopped' });
const ready = buildCondition('Ready');
const stalled = buildCondition('Stalled', { message: 'no such image' });
const offline = buildCondition('Ready', { status: 'Unknown', reason: 'MemberOffline' });

describe('cli/instance/shared/set-running', () => {
  const connect = (found: readonly Instance[]) => ({
    clusterApi: new MemoryClusterApi(found),
    signal: neverAborted,
  });
  const listWanted = async ({ clusterApi }: ReturnType<typeof connect>) =>
    (await clusterApi.list(instances, {})).items.map(({ spec }) => spec.running);

  it('leaves no restarted instance stopped, even if one of the instances is stalled', async () => {
    const found = [build('bad', [running, stalled]), build('good', [ready])];
    const connection = connect(found);
    await assert.rejects(restartEach(connection, found), /^Error: bad: no such image/);
    assert.deepEqual(await listWanted(connection), [true, true]);
  });

  it('requests the start as soon as a restarted instance is stopping, and when it is interrupted', async () => {
    const found = [build('slow', [stopping]), build('deaf', [running])];
    const connection = connect(found);
    const interrupted = new AbortController();
    const restarted = restartEach({ ...connection, signal: interrupted.signal }, found);
    await new Promise(setImmediate);
    assert.deepEqual(await listWanted(connection), [true, false]);
    interrupted.abort(new Error('interrupted'));
    await assert.rejects(restarted, /^Error: interrupted$/);
    assert.deepEqual(await listWanted(connection), [true, true]);
  });

  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
    it(`leaves nothing stopped, and fails, after ${signal} during a restart without an Operation`, async () => {
      const found = [build('deaf', [running])];
      const connection = connect(found);
      const others = process.listeners(signal);
      connection.clusterApi.create = refuseOperation;
      const restarted = restartInstances({ ...connection, namespace: 'default' } as never, ['deaf'], {});
      await new Promise(setImmediate);
      for (const listener of process.listeners(signal)) if (!others.includes(listener)) listener(signal);
      await assert.rejects(restarted, /interrupted/);
      assert.deepEqual(await listWanted(connection), [true]);
    });
  }

  it('succeeds once the requested state is reached, despite other problems', async () => {
    const one = build('one', [stopped, stalled]);
    const other = build('other', [running, stalled]);
    const connection = connect([one, other]);
    await setRunning(connection, one, false);
    await setRunning(connection, other, true);
  });

  it('requires the saved memory to be restored at a start, unless the start is forced', async () => {
    const saved = buildInstance('vm', { spec: { running: false, statefulStop: true } });
    const start = async (force: boolean) => {
      const connection = connect([saved]);
      await setRunning(connection, saved, true, { force, wait: false });
      return (await connection.clusterApi.list(instances, {})).items[0]?.spec.statefulStop;
    };
    assert.deepEqual([await start(false), await start(true)], [true, undefined]);
  });

  it('does not wait for a member that is offline', async () => {
    const web = build('web', [offline]);
    const message = 'member n1 is offline; web is stopped when it is back';
    await assert.rejects(setRunning(connect([web]), web, false), { message });
  });

  it('advises deleting a stalled instance only while it has no disk', async () => {
    const fresh = build('web', [stopped, stalled]);
    const used = { ...fresh, status: { ...fresh.status, imageDigest: 'sha256:1' } };
    await assert.rejects(setRunning(connect([fresh]), fresh, true), /"muster delete web"$/);
    await assert.rejects(setRunning(connect([used]), used, true), /once that is fixed$/);
  });
});
