import assert from 'node:assert/strict';
import { setTimeout as delay } from 'node:timers/promises';

import type { LabMember } from '../../../scripts/lab/spec.ts';
import type { InstanceMigration } from '../../../src/api/generated/instance.ts';
import { instances } from '../../../src/api/generated/resources.ts';
import type { Move } from '../../../src/api/placement/move.ts';
import type { TestCluster } from '../cluster.ts';
import { eventually } from '../eventually.ts';
import { runningOn } from './healing.ts';
import { driveMachine } from './machines.ts';

const waitMs = 90_000;

interface Moment {
  readonly name: string;
  readonly isReached: (move: Move) => boolean;
  /** Makes the moment last. */
  readonly bandwidth?: string;
}

const inPhase = (name: string): Moment => ({ name, isReached: ({ phase }) => phase === name });
export const pause: Moment = { ...inPhase('Finishing'), name: 'the pause' };
export const moments: readonly Moment[] = [
  inPhase('Stopping'),
  {
    name: 'the copy of the disk',
    isReached: ({ message = '' }) => message.includes('its disk: '),
    bandwidth: '20Mbit',
  },
  {
    name: 'the copy of the memory',
    isReached: ({ message = '' }) => message.includes('memory left'),
    bandwidth: '150Mbit',
  },
  pause,
  inPhase('Copied'),
  inPhase('Starting'),
];

/** Moves "vm" between n2 and n3, while n1 leads. The test cluster itself fails if it ever ran on both. */
export function driveLiveMoves(cluster: () => TestCluster) {
  const { patch } = driveMachine(cluster, 'vm');

  async function findSides(): Promise<{ readonly source: LabMember; readonly target: LabMember }> {
    const index = (await cluster().get(instances, 'vm')).status?.member === 'n2' ? 2 : 3;
    return { source: cluster().lab.member(index), target: cluster().lab.member(5 - index) };
  }

  async function moveUntil(target: LabMember, moment: Moment, more: InstanceMigration = {}): Promise<void> {
    await using api = cluster().openApi(1);
    const signal = AbortSignal.timeout(waitMs);
    const migration = { bandwidth: moment.bandwidth ?? null, maxPauseMilliseconds: null, ...more };
    const { resourceVersion } = await api.list(instances, {}, signal);
    const reach = async (): Promise<void> => {
      for await (const event of api.watch(instances, { resourceVersion }, signal)) {
        const move = event.type === 'MODIFIED' ? event.object.status?.move : undefined;
        if (move !== undefined && moment.isReached(move)) return;
        assert.notEqual(move?.phase, 'Failed', move?.message);
      }
      assert.fail(`the move has not reached ${moment.name}`);
    };
    await Promise.all([reach(), patch({ placement: { member: target.name }, migration })]);
    while (moment === pause && runningOn(cluster(), 'vm').some((name) => name !== target.name))
      await delay(10, undefined, { signal });
  }

  const untilItRuns = (): Promise<string> =>
    eventually('run on exactly one side', waitMs, () => {
      const [member = assert.fail('it is paused'), ...others] = runningOn(cluster(), 'vm');
      assert.deepEqual(others, []);
      return Promise.resolve(member);
    });

  /** Calls off what is left of the move. */
  async function keepWhereItRuns(): Promise<string> {
    const member = await untilItRuns();
    await patch({ placement: { member }, migration: { bandwidth: null } });
    return member;
  }

  return { findSides, keepWhereItRuns, moveUntil, untilItRuns };
}
