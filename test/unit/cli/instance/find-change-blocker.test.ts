import assert from 'node:assert/strict';
import { findChangeBlocker } from '../../../../src/cli/instance/shared/find-change-blocker.ts';
import { buildCondition, buildInstance, neverAborted } from '../../../support/build-objects.ts';
import { MemoryClusterApi } from '../../../support/controllers/memory-cluster-api.ts';

const ready = buildCondition('Ready');
const message = 'network "nope" does not exist; available: musterbr0';

describe('cli/instance/shared/find-change-blocker', () => {
  const cases = [
    { has: 'nothing when the change is there', conditions: [ready], want: undefined },
    {
      has: 'what the spec names and is not there',
      conditions: [buildCondition('Resolved', { status: 'False', message }), ready],
      want: message,
    },
    {
      has: 'that it takes a restart',
      conditions: [
        ready,
        buildCondition('Prepared', { reason: 'RestartNeeded', message: 'takes a restart' }),
      ],
      want: 'takes a restart',
    },
    {
      has: 'what its member goes on trying, after a while',
      conditions: [buildCondition('Ready', { status: 'False', message: 'the limit is too low' })],
      want: 'the limit is too low',
    },
  ];
  for (const { has, conditions, want } of cases) {
    it(`reports ${has}`, async () => {
      const web = buildInstance('web', { status: { member: 'n1', observedGeneration: 9, conditions } });
      const connection = { clusterApi: new MemoryClusterApi([web]), signal: neverAborted };
      assert.equal(await findChangeBlocker(connection, web, 1), want);
    });
  }
});
