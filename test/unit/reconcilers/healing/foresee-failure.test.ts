import assert from 'node:assert/strict';
import type { Instance } from '../../../../src/api/generated/instance.ts';
import { foreseeFailure, type FailureDeps } from '../../../../src/reconcilers/healing/foresee-failure.ts';
import { buildCondition, buildMember } from '../../../support/build-objects.ts';
import {
  buildMaintenanceDeps,
  buildRunning,
  nowhere,
} from '../../../support/controllers/maintenance-world.ts';

/** A capital is a voter, and a dash behind the name says that it is offline. */
function buildMembers(text: string) {
  return text.split(' ').map((word) => {
    const member = buildMember(word.charAt(0).toLowerCase());
    member.status.databaseRole = /^[A-Z]/.test(word) ? 'voter' : 'spare';
    member.status.conditions = [buildCondition('Online', { status: word.endsWith('-') ? 'False' : 'True' })];
    return member;
  });
}

function buildHealable(name: string, heldBy: 'Guard' | 'Watchdog' = 'Guard'): Instance {
  const conditions = [buildCondition('Healable', { reason: 'Recreatable', message: 'anew' })];
  return buildRunning(name, { status: { conditions, runLease: { epoch: 1, heldBy } } });
}

const capacityForOne: FailureDeps['findPlace'] = (_instance, { planned }) =>
  planned?.size === 0
    ? { kind: 'found', member: 'b', message: '' }
    : { kind: 'none', reason: '', message: 'full' };

describe('reconcilers/healing/foresee-failure', () => {
  for (const [members, isLost] of [
    ['A B C', false],
    ['A B C-', true],
    ['A b', true],
    ['a B', false],
    ['A B C D E-', false],
    ['A B C D- E-', true],
  ] as const) {
    it(`a fails among ${members}: the quorum ${isLost ? 'is lost, and nothing is healed' : 'holds'}`, () => {
      const deps = buildMaintenanceDeps(buildMembers(members), [buildHealable('web')]);
      const { quorumProblem, instances } = foreseeFailure('a', { ...deps, lacksFencing: () => false });
      assert.deepEqual(
        [quorumProblem !== undefined, instances[0]?.action],
        [isLost, isLost ? 'Down' : 'Heal'],
      );
    });
  }

  const refused = buildCondition('Healable', { status: 'False', message: 'no image' });
  const cases: readonly (readonly [string, readonly Instance[], Partial<FailureDeps>, RegExp])[] = [
    ['leaves what does not ask', [buildRunning('web')], {}, /^Down healing is not enabled for it/],
    [
      'says why one cannot',
      [buildRunning('web', { status: { conditions: [refused] } })],
      {},
      /^Down no image$/,
    ],
    ['needs a place', [buildHealable('web')], nowhere, /^Down no member can take it: no room$/],
    [
      'gives room away once',
      [buildHealable('x'), buildHealable('y')],
      { findPlace: capacityForOne },
      /^Heal b anew;Down .*full$/,
    ],
    [
      'takes a watchdog for proof, and no guard, where the cluster wants one',
      [buildHealable('x'), buildHealable('y', 'Watchdog')],
      { lacksFencing: () => true },
      /^Down the cluster could not verify.*;Heal b/,
    ],
  ];
  for (const [name, running, others, want] of cases) {
    it(name, () => {
      const deps = {
        ...buildMaintenanceDeps(buildMembers('A B C'), running),
        lacksFencing: () => false,
        ...others,
      };
      const fates = foreseeFailure('a', deps).instances.map(({ action, to, message }) => [
        action,
        to,
        message,
      ]);
      assert.match(fates.map((words) => words.filter(Boolean).join(' ')).join(';'), want);
    });
  }
});
