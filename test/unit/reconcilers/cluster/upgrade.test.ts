import assert from 'node:assert/strict';
import type { ObjectWithConditions } from '../../../../src/api/conditions.ts';
import type { Cluster, ClusterStatusUpgrade, ClusterUpgrade } from '../../../../src/api/generated/cluster.ts';
import type { Member } from '../../../../src/api/generated/member.ts';
import { planUpgrade } from '../../../../src/reconcilers/cluster/upgrade.ts';
import { buildCondition, buildMember, buildPool } from '../../../support/build-objects.ts';

const since = '2026-01-01T00:00:00Z';
const offline = { conditions: [buildCondition('Online', { status: 'False' })] };
const sick = buildPool('fast', {
  status: { conditions: [buildCondition('Healthy', { status: 'False', message: 'a disk fails' })] },
});

function member(name: string, status: Member['status'] = {}, spec: Partial<Member['spec']> = {}): Member {
  const usual = {
    state: 'Online' as const,
    canUpdate: true,
    observedGeneration: 1,
    conditions: [buildCondition('Online')],
  };
  return buildMember(name, { generation: 1, spec, status: { ...usual, ...status } });
}

const leader = member('a', { roles: ['database-leader'] });
const out = (status: Member['status'] = {}, spec: Partial<Member['spec']> = {}) =>
  member('b', { state: 'Evacuated', ...status }, { evacuated: true, ...spec });
const told = (
  state: 'Done' | 'Failed' | 'Rebooting' | 'Updating',
  more: Member['status'] = {},
  request = 'r',
) =>
  out(
    { update: { request, state, ...(state === 'Failed' ? { message: 'apt' } : {}) }, ...more },
    { update: 'r' },
  );

interface Case {
  readonly desired?: Partial<ClusterUpgrade>;
  readonly before?: Partial<ClusterStatusUpgrade>;
  readonly members?: readonly Member[];
  readonly storage?: readonly ObjectWithConditions[];
  readonly seconds?: number;
}

const on = (step: ClusterStatusUpgrade['step'], b: Member, more: Case = {}): Case => ({
  before: { member: 'b', step },
  members: [leader, b, member('c')],
  ...more,
});

const cases: readonly (readonly [string, Case, RegExp])[] = [
  ['takes the leader last', {}, /^Running Evacuating b: evacuating$/],
  [
    'waits for a member that is offline',
    { members: [leader, member('b'), member('c', offline)] },
    /^Running - b waits: member c is not online$/,
  ],
  [
    'waits for one that somebody has evacuated',
    { members: [leader, out()] },
    /waits: member b is not in service/,
  ],
  [
    'waits for storage',
    { storage: [sick] },
    /^Running - b waits: StoragePool fast is not healthy: a disk fails$/,
  ],
  ['takes storage of which nothing is known for sick', { storage: [buildPool('new')] }, /it has no status$/],
  ['gives up waiting', { storage: [sick], seconds: 3_600 }, /^Paused - timed out after 60 minutes: b waits/],
  [
    'lets the cluster settle after a member',
    { before: { done: ['b'] }, seconds: 5 },
    /c waits: waiting for the cluster to settle \[b\]$/,
  ],
  [
    'refuses a member without the package',
    { members: [leader, member('b', { canUpdate: undefined })] },
    /^Paused - member b was not installed/,
  ],
  ['refuses the only member', { members: [leader] }, /^Paused .*allowDowntime/],
  [
    'evacuates the only member when it may',
    on('Evacuating', leader, { members: [member('b')], desired: { allowDowntime: true } }),
    /"ignoreQuorum":true/,
  ],
  [
    'never ignores the quorum of several',
    on('Evacuating', member('b'), { desired: { allowDowntime: true } }),
    /"evacuated":true.*"ignoreQuorum":null/,
  ],
  [
    'tells how far an evacuation is',
    on(
      'Evacuating',
      out({
        state: 'Evacuating',
        evacuation: { remaining: 2, instances: [{ name: 'web', action: 'Move' }] },
      }),
    ),
    /2 left; web: starting$/,
  ],
  [
    'trusts no status of an earlier spec',
    on('Evacuating', out({ observedGeneration: 0 })),
    /^Running Evacuating/,
  ],
  [
    'does not update when storage has fallen sick meanwhile',
    on('Evacuating', out(), { storage: [sick] }),
    /^Running Evacuating b: waits/,
  ],
  [
    'writes the step down before it orders anything',
    on('Evacuating', out()),
    /^Running Updating b: updating$/,
  ],
  ['orders the update', on('Updating', out()), /\{"update":"r"\}$/],
  [
    'does not take the failure of an earlier request',
    on('Updating', told('Failed', {}, 'old')),
    /^Running Updating b: updating$/,
  ],
  ['pauses at a failure', on('Updating', told('Failed')), /^Paused Updating b: apt; it stays evacuated$/],
  [
    'pauses when somebody restores the member',
    on('Updating', member('b')),
    /^Paused .*back into service by another client$/,
  ],
  ['follows into the reboot', on('Updating', told('Rebooting')), /^Running Rebooting/],
  [
    'pauses when the host does not return',
    on('Rebooting', told('Rebooting', offline), { seconds: 1_800 }),
    /^Paused Rebooting timed out after 30/,
  ],
  ['waits until it is heard from', on('Rebooting', told('Done', offline)), /^Running Rebooting/],
  ['goes on when it is back', on('Rebooting', told('Done')), /^Running Restoring b: restoring$/],
  ['restores it', on('Restoring', told('Done')), /"evacuated":null.*"update":null/],
  ['waits for its instances', on('Restoring', member('b', { state: 'Restoring' })), /^Running Restoring/],
  ['counts it as done', on('Restoring', member('b')), /^Running - b: done \[b\]$/],
  [
    'passes over one that was removed',
    { before: { member: 'x', step: 'Rebooting' } },
    /^Running Evacuating b/,
  ],
  ['ends', { before: { done: ['b', 'c', 'a'] } }, /^Completed - upgraded: b, c, a/],
  ['stays paused', { before: { state: 'Paused', message: 'why' } }, /^Paused - why$/],
  [
    'goes on at a new request',
    { before: { request: 'old', state: 'Paused', member: 'c', step: 'Updating', done: ['b'] } },
    /^Running Evacuating goes on \[b\]$/,
  ],
  [
    'begins anew after one that has ended',
    { before: { request: 'old', state: 'Completed', done: ['a'] } },
    /^Running - starting$/,
  ],
];

function buildCluster(
  desired: ClusterUpgrade | undefined,
  before: Partial<ClusterStatusUpgrade> = {},
): Cluster {
  const upgrade = { request: 'r', state: 'Running' as const, since, message: '', ...before };
  return {
    apiVersion: 'muster.dev/v1alpha1',
    kind: 'Cluster',
    metadata: { name: 'cluster' },
    spec: { upgrade: desired },
    status: { upgrade },
  };
}

describe('reconcilers: an upgrade of the hosts', () => {
  for (const [
    what,
    { desired, before, members = [leader, member('b'), member('c')], storage = [], seconds = 60 },
    want,
  ] of cases)
    it(what, () => {
      const { status, order } = planUpgrade(
        buildCluster({ request: 'r', ...desired }, before),
        { members, storage },
        Date.parse(since) + seconds * 1_000,
      );
      const words = [
        status?.state,
        status?.step ?? '-',
        status?.message,
        status?.done && `[${status.done.join()}]`,
        JSON.stringify(order?.spec),
      ];
      assert.match(words.filter(Boolean).join(' '), want);
    });

  it('withdraws the update request when it is cancelled, and leaves the member evacuated', () => {
    const plan = planUpgrade(
      buildCluster(undefined, { member: 'b', step: 'Updating' }),
      { members: [], storage: [] },
      0,
    );
    assert.deepEqual(plan, { status: undefined, order: { member: 'b', spec: { update: null } } });
  });
});
