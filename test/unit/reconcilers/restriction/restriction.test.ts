import assert from 'node:assert/strict';
import type { Restriction } from '../../../../src/api/generated/restriction.ts';
import { musterApiVersion as apiVersion } from '../../../../src/api/meta.ts';
import { findHealingTarget } from '../../../../src/reconcilers/healing/rescue.ts';
import { planStandby } from '../../../../src/reconcilers/healing/standby.ts';
import type { PlacementRequest } from '../../../../src/reconcilers/placement/place.ts';
import { complianceStep } from '../../../../src/reconcilers/restriction/compliance.ts';
import { buildInstance } from '../../../support/build-objects.ts';
import { buildHost, createPlacementWorld } from '../../../support/controllers/placement-world.ts';

const restriction: Restriction = {
  apiVersion,
  kind: 'Restriction',
  metadata: { namespace: 'default', name: 'default' },
  spec: { clusterGroups: ['blue'] },
};
const hosts = [
  buildHost('a'),
  buildHost('b'),
  buildHost('c', { spec: { groups: ['blue'], scheduling: 'group' } }),
];

describe('reconcilers/restriction: cluster groups', () => {
  const world = createPlacementWorld(hosts);
  world.restrictions.put(restriction);
  const { findPlace, members } = world;
  const status = { member: 'a', epoch: 1, imageDigest: 'd' };

  for (const reason of [
    'new',
    'move',
    'evacuation',
    'healing',
    'rebalance',
  ] satisfies PlacementRequest['reason'][]) {
    it(`restrict placement for the reason ${reason}, even if a member is explicitly targeted`, () => {
      const web = buildInstance('web', reason === 'new' ? {} : { status });
      const chosen = findPlace(web, { reason });
      assert.equal(chosen.kind === 'found' && chosen.member, 'c');
      assert.match(
        findPlace(web, { reason, member: 'b' }).message,
        /^member b is not in any of the clusterGroups/,
      );
    });
  }

  it('do not restrict another namespace', () => {
    const web = buildInstance('web');
    const other = { ...web, metadata: { ...web.metadata, namespace: 'red' } };
    assert.equal(findPlace(other, { reason: 'new', member: 'b' }).kind, 'found');
  });

  it('prevent failover to a standby copy outside the groups, and cause a new copy to be created inside', () => {
    const copy = { serial: 1, at: '2026-01-01T00:00:00Z' };
    const web = buildInstance('web', {
      spec: { standby: { everySeconds: 60 } },
      status: { ...status, standby: { member: 'b', pool: 'local', copy } },
    });
    assert.equal(
      findHealingTarget(web, { status: 'True', reason: 'HasStandby', message: '' }, findPlace).kind,
      'none',
    );
    const { standby } = planStandby(web, {
      findPlace,
      nowMs: Date.parse(copy.at),
      localPool: 'local',
      volumes: [],
      allowedGroups: ['blue'],
      listMembers: () => hosts,
      getMember: (name) => members.get(name),
    });
    assert.equal(standby?.member, 'c');
  });
});

describe('reconcilers/restriction/compliance', () => {
  for (const [count, listed, message] of [
    [0, 0, 'nothing violates it'],
    [1, 1, 'violated by Instance i0'],
    [150, 100, 'violated by Instance i0, Instance i1, Instance i10 and 147 more'],
  ] as const) {
    it(`counts ${count} non-compliant instances, and lists ${listed} of them`, async () => {
      const draft = { ...restriction, status: {} as NonNullable<Restriction['status']> };
      const outside = Array.from({ length: count }, (_, i) =>
        buildInstance(`i${i}`, { status: { member: 'a' } }),
      );
      const deps = {
        listObjects: () => [
          ...outside,
          buildInstance('fine', { status: { member: 'c' } }),
          buildInstance('new'),
        ],
        getProfile: () => undefined,
        getMember: (name: string) => hosts.find(({ metadata }) => metadata.name === name),
      };
      const outcome = await complianceStep.run(draft, deps, new AbortController().signal);
      assert.deepEqual(
        [draft.status.violationCount, draft.status.violations?.length, outcome.message],
        [count, listed, message],
      );
    });
  }
});
