import assert from 'node:assert/strict';
import { apiError } from '../../../../src/api/api-error.ts';
import { findCondition } from '../../../../src/api/conditions.ts';
import type { Instance } from '../../../../src/api/generated/instance.ts';
import { systemClock } from '../../../../src/base/clock.ts';
import { silentLogger } from '../../../../src/base/logger.ts';
import type { InstanceObservation } from '../../../../src/hostagent/instance/driver.ts';
import { correctStaleReports } from '../../../../src/hostagent/instance/status/correct-stale-reports.ts';
import type { ClusterApi } from '../../../../src/runtime/cluster-api.ts';
import { buildCondition, buildInstance, neverAborted } from '../../../support/build-objects.ts';

const buildRunning = (name: string, member = 'n1'): Instance =>
  buildInstance(name, {
    status: {
      member,
      state: 'Running',
      pid: 7,
      startedAt: (name === 'ancient' ? new Date(0) : new Date()).toISOString(),
      conditions: [buildCondition('Running'), buildCondition('Ready')],
    },
  });

/** Returns the status patches by name. With `afterConflict`, the first write conflicts and the API then has that object. */
async function correct(
  states: Readonly<Record<string, InstanceObservation['state'] | 'unobservable' | undefined>>,
  afterConflict?: Instance,
): Promise<ReadonlyMap<string, Instance['status']>> {
  const patches = new Map<string, Instance['status']>();
  let hasRead = false;
  const clusterApi = {
    get() {
      hasRead = true;
      return Promise.resolve(afterConflict);
    },
    mergePatch(_resource: unknown, { name }: { name: string }, { status }: Instance) {
      if (afterConflict !== undefined && !hasRead) return Promise.reject(apiError('Conflict', 'changed'));
      patches.set(name, status);
      return Promise.resolve(buildRunning(name));
    },
  } as unknown as ClusterApi; // only these two are called
  const observe = (name: string): Promise<InstanceObservation | undefined> => {
    const state = states[name.replace('default_', '')];
    if (state === 'unobservable') return Promise.reject(new Error('no answer'));
    return Promise.resolve(state && { name, uid: name, epoch: 1, state, isFrozen: false });
  };
  const deps = {
    clock: systemClock,
    clusterApi,
    driver: { observe },
    logger: silentLogger,
    memberName: 'n1',
  };
  await correctStaleReports(
    deps,
    Object.keys(states).map((name) => buildRunning(name)),
    neverAborted,
  );
  return patches;
}

describe('hostagent/instance/status/correct-stale-reports', () => {
  it('corrects only the instances that are known not to run', async () => {
    const patches = await correct({
      up: 'Running',
      rebooting: 'Changing',
      hung: 'unobservable',
      down: 'Stopped',
      gone: undefined,
    });
    assert.deepEqual([...patches.keys()].toSorted(), ['down', 'gone']);
    const status = patches.get('down');
    assert.deepEqual([status?.state, status?.pid], ['Starting', null]);
    for (const type of ['Running', 'Ready']) assert.equal(findCondition(status, type)?.status, 'False');
  });

  it('corrects an instance that cannot be observed, if it started before the host booted', async () => {
    const patches = await correct({ ancient: 'unobservable', recent: 'unobservable' });
    assert.deepEqual([...patches.keys()], ['ancient']);
  });

  it('retries after a conflict, unless the instance belongs to another member by then', async () => {
    assert.equal((await correct({ web: 'Stopped' }, buildRunning('web'))).size, 1);
    assert.equal((await correct({ web: 'Stopped' }, buildRunning('web', 'n2'))).size, 0);
  });
});
