import assert from 'node:assert/strict';
import { findCondition } from '../../../../src/api/conditions.ts';
import { indexDependencies } from '../../../../src/api/instance/dependencies.ts';
import type { Image } from '../../../../src/api/generated/image.ts';
import type { Instance } from '../../../../src/api/generated/instance.ts';
import { predictFailure, type FailureDeps } from '../../../../src/reconcilers/healing/predict-failure.ts';
import { buildCondition, buildMember } from '../../../support/build-objects.ts';
import {
  buildMaintenanceDeps,
  buildRunning,
  nowhere,
} from '../../../support/controllers/maintenance-world.ts';

/** A capital is a voter, and a dash behind the name says that it is offline. With `!`, its disk is full. */
function buildMembers(text: string) {
  return text.split(' ').map((word) => {
    const member = buildMember(word.charAt(0).toLowerCase());
    member.status.databaseRole = /^[A-Z]/.test(word) ? 'voter' : 'spare';
    member.status.conditions = [buildCondition('Online', { status: word.endsWith('-') ? 'False' : 'True' })];
    if (word.endsWith('!'))
      member.status.conditions.push(buildCondition('DiskPressure', { reason: 'DiskFull' }));
    return member;
  });
}

function buildHealable(name: string, heldBy: 'Guard' | 'Watchdog' = 'Guard', after?: string[]): Instance {
  const conditions = [buildCondition('Healable', { reason: 'Recreatable', message: 'anew' })];
  const instance = buildRunning(name, { status: { conditions, runLease: { epoch: 1, heldBy } } });
  return { ...instance, spec: { ...instance.spec, boot: { after } } };
}

const heldBy = (name: string) => () => ({ status: { members: [{ name, state: 'Ready' }] } }) as Image;

/** Member b has capacity for one instance. */
function buildDeps(members: string, running: readonly Instance[]): FailureDeps {
  let isFull = false;
  return {
    ...buildMaintenanceDeps(buildMembers(members), running),
    findPlace: () =>
      isFull ? { kind: 'none', reason: '', message: 'full' } : { kind: 'found', member: 'b', message: '' },
    supposeLost: (_lost, ask) => ask(() => (isFull = true)),
    planRecovery: ({ status }) => ({ healable: findCondition(status, 'Healable') }),
    startBlockerOf: () => undefined,
    findDependency: indexDependencies(running),
    requiresFencing: () => false,
    fenceDevicesOf: () => [],
    imageOf: heldBy('b'),
    findStorageLoss: () => undefined,
  };
}

describe('reconcilers/healing/predict-failure', () => {
  for (const [members, isLost] of [
    ['A B C', false],
    ['A B C-', true],
    ['A B C!', true],
    ['A b', true],
    ['a B', false],
    ['A B C D E-', false],
    ['A B C D- E-', true],
  ] as const) {
    it(`if member "a" of ${members} fails, the quorum ${isLost ? 'is lost, and nothing is healed' : 'holds'}`, () => {
      const { quorumProblem, fates } = predictFailure(['a'], buildDeps(members, [buildHealable('web')]));
      assert.deepEqual(
        [quorumProblem !== undefined, fates.get('default/web')?.action],
        [isLost, isLost ? 'Down' : 'Heal'],
      );
    });
  }

  it('stops the healable instances of the other members when the quorum is lost', () => {
    const { fates } = predictFailure(['b'], buildDeps('A B', [buildHealable('web'), buildRunning('plain')]));
    assert.deepEqual(
      [...fates.values()].map(({ name, reason }) => [name, reason]),
      [['default/web', 'NoQuorum']],
    );
  });

  it('heals nothing while most members are unreachable', () => {
    const { fates } = predictFailure(['a', 'd', 'e'], buildDeps('a B c d e', [buildHealable('web')]));
    assert.equal(fates.get('default/web')?.reason, 'Unconfirmed');
  });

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
    ['gives room away once', [buildHealable('x'), buildHealable('y')], {}, /^Heal b anew;Down .*full$/],
    [
      'needs another replica of the image',
      [buildHealable('web')],
      { imageOf: heldBy('a') },
      /^Down b no other member has its image/,
    ],
    [
      'needs the instances that it starts after',
      [buildHealable('web', 'Guard', ['db']), buildRunning('db')],
      {},
      /^Down b it starts after db.*;Down healing/,
    ],
    [
      'needs Ceph',
      [buildHealable('web')],
      { findStorageLoss: () => ({ message: 'no monitors', affects: () => true }) },
      /^Down no monitors$/,
    ],
    [
      'takes a watchdog for proof, and no guard, where the cluster wants one',
      [buildHealable('x'), buildHealable('y', 'Watchdog')],
      { requiresFencing: () => true },
      /^Down the cluster could not verify.*;Heal b/,
    ],
  ];
  for (const [name, running, others, want] of cases) {
    it(name, () => {
      const { fates } = predictFailure(['a'], { ...buildDeps('A B C', running), ...others });
      const words = [...fates.values()].map(({ action, to, message }) =>
        [action, to, message].filter(Boolean).join(' '),
      );
      assert.match(words.join(';'), want);
    });
  }
});
