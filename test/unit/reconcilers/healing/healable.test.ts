import assert from 'node:assert/strict';
import type { InstanceDevice, InstanceSpec, InstanceStatus } from '../../../../src/api/generated/instance.ts';
import { planRecovery, type RecoveryFacts } from '../../../../src/reconcilers/recovery/plan-recovery.ts';
import { buildCondition, buildInstance } from '../../../support/build-objects.ts';
import { buildRecoveryFacts } from '../../../support/controllers/recovery-facts.ts';

describe('reconcilers/healing/healable', () => {
  const having = (device: InstanceDevice) => ({ devices: new Map([['one', device]]) });
  const shared = { sharedPool: 'common' };
  const standby = { everySeconds: 10, maxAgeSeconds: 60 };
  const copied = { standby: { member: 'b', pool: 'local', copy: { serial: 1, at: '1970-01-01T00:00:00Z' } } };
  const cases: readonly (readonly [
    string,
    Partial<InstanceSpec>,
    Partial<RecoveryFacts>,
    string | undefined,
    InstanceStatus?,
  ])[] = [
    ['one that does not ask for it', { healing: undefined }, {}, undefined],
    ['a root disk', {}, having({ type: 'disk', disk: { path: '/' } }), 'Recreatable'],
    ['a tmpfs', {}, having({ type: 'disk', disk: { path: '/tmp', source: 'tmpfs:' } }), 'Recreatable'],
    ['a NIC', {}, having({ type: 'nic' }), 'Recreatable'],
    ['a volume', {}, having({ type: 'disk', disk: { path: '/srv', volume: 'data' } }), 'LocalDevice'],
    ['a GPU', {}, having({ type: 'gpu' }), 'LocalDevice'],
    ['a cluster that does not heal', {}, { isHealingOn: false }, 'HealingOff'],
    ['one that is stopped at an evacuation', {}, { evacuation: 'stop' }, 'StaysOnMember'],
    ['one that names the instance whose disk it took', { renamedFrom: 'old' }, {}, 'Renaming'],
    ['a copy', { from: { kind: 'Snapshot', name: 'a' } }, {}, 'NoImage'],
    ['an image that is gone', {}, { hasImage: false }, 'NoImage'],
    ['snapshots', {}, { hasSnapshots: true }, 'HasSnapshots'],
    [
      'a shared disk, unasked',
      { healing: undefined },
      { hasSnapshots: true, hasImage: false },
      'SharedDisk',
      shared,
    ],
    [
      'a shared disk that is missing',
      {},
      {},
      'NoDisk',
      { ...shared, conditions: [buildCondition('Prepared', { status: 'False', reason: 'RootDiskGone' })] },
    ],
    ['a shared disk that is to stay', { healing: 'never' }, {}, undefined, shared],
    ['a shared disk that may be half made', {}, { isPoolShared: true }, 'NoDisk'],
    [
      'a shared volume',
      {},
      { ...having({ type: 'disk', disk: { path: '/srv', volume: 'data' } }), freeVolumes: ['data'] },
      'Recreatable',
    ],
    [
      'a disk on its way into a shared pool',
      {},
      { isPoolShared: true },
      'SpareDisk',
      { imageDigest: 'd', spareDisk: { member: 'b', pool: 'common' } },
    ],
    [
      'a volume without a copy',
      { standby },
      having({ type: 'disk', disk: { path: '/srv', volume: 'data' } }),
      'NoStandby',
    ],
    ['a copy that is not there yet', { standby }, {}, 'NoStandby'],
    [
      'a copy that was young when its member failed',
      { standby },
      { lastHeardMs: 60_000 },
      'HasStandby',
      copied,
    ],
    ['a copy that was not', { standby }, { lastHeardMs: 61_000 }, 'StandbyTooOld', copied],
    ['a copy from before a restore', { standby }, {}, 'StandbySuperseded', { ...copied, rebuilt: 'now' }],
    ['a copy on its own member', { standby }, {}, 'NoStandby', { ...copied, member: 'b' }],
  ];
  for (const [name, spec, facts, want, status = {}] of cases) {
    it(`evaluates ${name}`, () => {
      const instance = buildInstance('web', { spec: { healing: 'recreate', ...spec }, status });
      assert.equal(planRecovery(instance, buildRecoveryFacts(facts)).healable?.reason, want);
    });
  }
});
