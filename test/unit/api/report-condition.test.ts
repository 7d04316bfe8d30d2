import assert from 'node:assert/strict';

import type { ConditionText } from '../../../src/api/conditions.ts';
import {
  recheckStalledMs,
  reportCondition,
  type StatusWithConditions,
} from '../../../src/api/report-condition.ts';

const fine: ConditionText = { status: 'True', reason: 'Ready', message: '' };
const busy: ConditionText = { status: 'False', reason: 'Creating', message: 'waiting for n2' };
const lost: ConditionText = {
  status: 'False',
  reason: 'NotFound',
  message: 'no such image',
  isStalled: true,
};

/** What is said, for which generation, after how many seconds. */
type Said = readonly [conditionText: ConditionText, generation: number, seconds: number];

function report(said: readonly Said[]): StatusWithConditions {
  const status: StatusWithConditions = {};
  for (const [conditionText, generation, seconds] of said)
    reportCondition({ generation }, status, 'Ready', conditionText, seconds * 1_000);
  return status;
}

describe('api/report-condition: the conditions that clients wait on', () => {
  const cases: readonly { name: string; said: readonly Said[]; want: readonly string[] }[] = [
    {
      name: 'nothing more when it is ready',
      said: [
        [busy, 3, 0],
        [fine, 3, 1],
      ],
      want: ['Ready=True 3'],
    },
    {
      name: 'that the cluster works at it',
      said: [[busy, 3, 0]],
      want: ['Ready=False 3', 'Reconciling=True 3'],
    },
    {
      name: 'the same of what it lacks and may still get',
      said: [
        [lost, 3, 0],
        [lost, 3, 9],
      ],
      want: ['Ready=False 3', 'Reconciling=True 3'],
    },
    {
      name: 'that a person has to help, once that has lasted',
      said: [
        [lost, 3, 0],
        [lost, 3, 10],
      ],
      want: ['Ready=False 3', 'Stalled=True 3'],
    },
    {
      name: 'so at once when the cluster had worked at it for a while',
      said: [
        [busy, 3, 0],
        [lost, 3, 10],
      ],
      want: ['Ready=False 3', 'Stalled=True 3'],
    },
    {
      name: 'so for as long as it is so',
      said: [
        [busy, 3, 0],
        [lost, 3, 10],
        [lost, 3, 11],
      ],
      want: ['Ready=False 3', 'Stalled=True 3'],
    },
    {
      name: 'that it goes on again',
      said: [
        [busy, 3, 0],
        [lost, 3, 10],
        [busy, 3, 11],
      ],
      want: ['Ready=False 3', 'Reconciling=True 3'],
    },
    {
      name: 'nothing of an earlier spec',
      said: [
        [busy, 3, 0],
        [lost, 3, 10],
        [lost, 4, 11],
        [lost, 4, 20],
      ],
      want: ['Ready=False 4', 'Reconciling=True 4'],
    },
  ];
  for (const { name, said, want } of cases) {
    it(`reports ${name}`, () => {
      const { conditions = [], observedGeneration } = report(said);
      const told = conditions.map(
        ({ type, status, observedGeneration: of }) => `${type}=${status} ${of ?? 0}`,
      );
      assert.deepEqual([told, observedGeneration], [want, said.at(-1)?.[1]]);
    });
  }

  it('requeues an object until it is marked as stalled', () => {
    const early = report([[lost, 3, 0]]);
    const late = report([
      [lost, 3, 0],
      [lost, 3, 10],
    ]);
    assert.deepEqual(
      [recheckStalledMs(lost, early), recheckStalledMs(lost, late), recheckStalledMs(busy, early)],
      [10_000, undefined, undefined],
    );
  });

  it('leaves observedGeneration to the writer of Ready', () => {
    const status: StatusWithConditions = { observedGeneration: 2 };
    reportCondition({ generation: 3 }, status, 'Placed', lost, 0);
    assert.deepEqual(
      [status.observedGeneration, status.conditions?.map(({ type }) => type)],
      [2, ['Placed']],
    );
  });
});
