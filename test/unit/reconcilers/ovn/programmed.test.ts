import assert from 'node:assert/strict';
import type { NetworkStatus } from '../../../../src/api/generated/network.ts';
import type { Condition } from '../../../../src/api/meta.ts';
import { awaitOvnProgrammedStep } from '../../../../src/reconcilers/ovn/programmed.ts';
import { buildCondition, buildNetwork, runStep } from '../../../support/build-objects.ts';

describe('reconcilers/ovn/programmed', () => {
  const said = (differences: Partial<Condition>): NetworkStatus => ({
    conditions: [buildCondition('Programmed', { observedGeneration: 2, ...differences })],
  });
  const failed = said({ status: 'False', reason: 'NoDatabase', message: 'nobody leads' });
  for (const [name, type, status, want] of [
    ['leaves a bridge alone', 'bridge', {}, /^settled/],
    ['waits for the first word', 'ovn', {}, /Creating/],
    ['waits for the word on this generation', 'ovn', said({ observedGeneration: 1 }), /Creating/],
    ['goes on once the rows are written', 'ovn', said({}), /^settled/],
    ['passes on what is in the way', 'ovn', failed, /NoDatabase.*nobody leads/],
    [
      'lets a member say what it lacks',
      'ovn',
      { ...failed, members: [{ name: 'a', state: 'Errored' }] },
      /MemberErrored/,
    ],
  ] satisfies [string, 'bridge' | 'ovn', NetworkStatus, RegExp][]) {
    it(name, async () => {
      const network = buildNetwork('net', { spec: { type }, status });
      network.metadata.generation = 2;
      assert.match(await runStep(awaitOvnProgrammedStep, network, { listOnlineMembers: () => ['a'] }), want);
    });
  }
});
