import assert from 'node:assert/strict';
import { flowLimits } from '../../../../src/apiserver/flow/flow-control.ts';
import {
  memberFinalizerStep,
  memberRemovalStep,
  type RemovalOptions,
} from '../../../../src/reconcilers/member/removal.ts';
import { buildMember, runStep } from '../../../support/build-objects.ts';

const finalizer = 'muster.dev/member';
const deletionTimestamp = '2026-01-01T00:00:00Z';
const noCeph = {
  cephPartsOn: () => [],
  cephDisksOn: () => [],
  findCephLack: () => undefined,
  deleteCephDisks: () => Promise.resolve(),
  emptyTrash: () => Promise.resolve(true),
};

describe('reconcilers/member/removal', () => {
  const cases = [
    {
      name: 'lets an empty member go',
      want: 'settled False: Leaving: it is leaving the cluster',
      removed: ['tokens of a', 'a'],
    },
    {
      name: 'keeps a member that has instances, and names some',
      instances: ['d/1', 'd/2', 'd/3', 'd/4', 'd/5', 'd/6'],
      want: 'blocked: HasInstances: it will leave when its instances are gone: d/1, d/2, d/3, d/4, d/5 and 1 more',
      removed: [],
    },
    {
      name: 'keeps a member that has a volume',
      volumes: ['d/data'],
      want: 'blocked: HasVolumes: it will leave when its volumes are gone: d/data',
      removed: [],
    },
    {
      name: 'keeps a member whose trash has a disk',
      trash: ['d/web-1'],
      want: 'blocked: HasTrash: it will leave when its trash items have expired or are purged: d/web-1',
      removed: [],
    },
    {
      name: 'keeps the only holder of an image',
      images: ['d/busybox'],
      want: 'blocked: HasImages: no other member has the images d/busybox',
      removed: [],
    },
    {
      name: 'lets go of a member with all it has when somebody has said so',
      instances: ['d/1', 'd/2'],
      volumes: ['d/data'],
      images: ['d/busybox'],
      force: true,
      want: 'settled False: Leaving: it is leaving the cluster',
      removed: ['instance d/1', 'instance d/2', 'tokens of a', 'a'],
    },
    {
      name: 'takes what a compromised member has for lost, and says that it is one',
      instances: ['d/1'],
      images: ['d/busybox'],
      compromised: true,
      want: 'settled False: Leaving: it is leaving the cluster',
      removed: ['instance d/1', 'tokens of a', 'a, whose disk somebody else has'],
    },
    {
      name: 'keeps the last member even then, with its instances',
      instances: ['d/1'],
      force: true,
      members: 1,
      want: 'blocked: LastMember: it is the only member of the cluster',
      removed: [],
    },
    {
      name: 'keeps the only voter even then, with its instances',
      instances: ['d/1'],
      force: true,
      otherVoters: { all: 0, online: 0 },
      want: 'waiting: VoteNeeded: it will leave when the others have a quorum without it: votes online 0, needed 1',
      removed: [],
    },
    {
      name: 'keeps a voter without which no majority is online',
      otherVoters: { all: 2, online: 1 },
      want: 'waiting: VoteNeeded: it will leave when the others have a quorum without it: votes online 1, needed 2',
      removed: [],
    },
    {
      name: 'lets a voter go while a majority of the others is online',
      otherVoters: { all: 4, online: 3 },
      want: 'settled False: Leaving: it is leaving the cluster',
      removed: ['tokens of a', 'a'],
    },
    {
      name: 'keeps the last member',
      members: 1,
      want: 'blocked: LastMember: it is the only member of the cluster',
      removed: [],
    },
  ];
  for (const {
    name,
    instances = [],
    images = [],
    volumes = [],
    members = 3,
    force,
    compromised,
    trash = [],
    want,
    ...given
  } of cases) {
    it(name, async () => {
      const { removed, otherVoters = { all: 2, online: 2 } } = given;
      const seen: string[] = [];
      const annotations = {
        'muster.dev/force-removal': String(force),
        'muster.dev/compromised': String(compromised),
      };
      const outcome = await runStep(memberRemovalStep, buildMember('a', { annotations }), {
        instancesOn: () => instances,
        trashOnlyOn: () => trash,
        imagesOnlyOn: () => images,
        volumesOnlyOn: () => volumes,
        ...noCeph,
        deleteInstance: (key: string) => {
          seen.push(`instance ${key}`);
          return Promise.resolve();
        },
        countMembers: () => members,
        countOtherVoters: () => otherVoters,
        revokeJoinTokens: (member: string) => {
          seen.push(`tokens of ${member}`);
          return Promise.resolve();
        },
        removeFromDatabase: (member: string, { isCompromised }: RemovalOptions) => {
          seen.push(isCompromised ? `${member}, whose disk somebody else has` : member);
          return Promise.resolve();
        },
      });
      assert.deepEqual([outcome, seen], [want, removed]);
    });
  }

  it('limits its concurrent requests, however many instances are deleted', async () => {
    const instances = Array.from({ length: 1_000 }, (_, index) => `d/${index}`);
    const deleted: string[] = [];
    const atOnce = { now: 0, most: 0 };
    await runStep(
      memberRemovalStep,
      buildMember('a', { annotations: { 'muster.dev/force-removal': 'true' } }),
      {
        instancesOn: () => instances,
        trashOnlyOn: () => [],
        imagesOnlyOn: () => [],
        volumesOnlyOn: () => [],
        ...noCeph,
        countMembers: () => 3,
        countOtherVoters: () => ({ all: 2, online: 2 }),
        revokeJoinTokens: () => Promise.resolve(),
        removeFromDatabase: () => Promise.resolve(),
        async deleteInstance(key: string) {
          atOnce.now += 1;
          atOnce.most = Math.max(atOnce.most, atOnce.now);
          await Promise.resolve();
          atOnce.now -= 1;
          deleted.push(key);
        },
      },
    );
    assert.deepEqual(deleted, instances);
    assert(atOnce.most <= flowLimits.cluster.requests / 4, `${atOnce.most} at once`);
  });

  const finalizers = [
    { name: 'puts the finalizer on a member', deleting: false, isInDatabase: true, want: [finalizer] },
    {
      name: 'keeps it while the member is in the database',
      deleting: true,
      isInDatabase: true,
      want: [finalizer],
    },
    {
      name: 'keeps it while the database has not answered',
      deleting: true,
      isInDatabase: undefined,
      want: [finalizer],
    },
    { name: 'takes it away from a member that has left', deleting: true, isInDatabase: false, want: [] },
  ];
  for (const { name, deleting, isInDatabase, want } of finalizers) {
    it(name, async () => {
      const member = buildMember('a', deleting ? { deletionTimestamp, finalizers: [finalizer] } : {});
      await runStep(memberFinalizerStep, member, { isInDatabase: () => isInDatabase });
      assert.deepEqual(member.metadata.finalizers, want);
    });
  }
});
