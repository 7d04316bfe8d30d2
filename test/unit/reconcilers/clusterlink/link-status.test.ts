import assert from 'node:assert/strict';
import type { ClusterLink } from '../../../../src/api/generated/cluster-link.ts';
import {
  describeLink,
  type LinkCheckResult,
  type RemoteMember,
} from '../../../../src/reconcilers/clusterlink/link-status.ts';

const link: ClusterLink = {
  apiVersion: 'muster.dev/v1alpha1',
  kind: 'ClusterLink',
  metadata: { name: 'b' },
  spec: {},
};
const asked = (...states: RemoteMember['state'][]): LinkCheckResult => ({
  kind: 'asked',
  fingerprint: 'f',
  members: states.map((state, index) => ({ address: `m${index}:1`, state })),
});

describe('reconcilers/clusterlink/link-status', () => {
  const cases: readonly (readonly [LinkCheckResult, string])[] = [
    [{ kind: 'pending', reason: 'TokenIssued', message: '' }, 'pending False TokenIssued - Normal 10000'],
    [{ kind: 'pending', reason: 'TokenRefused', message: '' }, 'pending False TokenRefused - Warning 300000'],
    [{ kind: 'accepted', fingerprint: 'f' }, 'active True Accepted - Normal 300000'],
    [asked('Active', 'Active'), 'active True Active 2/2 Normal 10000'],
    [asked('Unreachable', 'Active'), 'active True Degraded 1/2 Warning 3000'],
    [asked('Unreachable', 'Unauthenticated'), 'active False Unauthenticated 0/2 Warning 3000'],
    [asked('Unreachable'), 'active False Unreachable 0/1 Warning 3000'],
  ];
  for (const [finding, want] of cases) {
    it(`reports the link status ${want}`, () => {
      const { status, news, recheckMs } = describeLink(link, finding, 0);
      const [ready] = status.conditions ?? [];
      const said = [
        status.identityStatus,
        ready?.status,
        ready?.reason,
        status.activeMembers ?? '-',
        news?.type,
        recheckMs,
      ];
      assert.equal(said.join(' '), want);
    });
  }

  const known = { namespaces: ['shop', 'blog'], members: ['n1'] };
  const estates = [
    ['keeps the estate through a silence', [], known],
    ['forgets one that is taken back', [known, { namespaces: [], members: [] }], undefined],
    [
      'takes the careful side where members disagree',
      [known, { namespaces: ['shop'], members: ['n2'] }],
      { namespaces: ['shop'], members: ['n1', 'n2'] },
    ],
  ] as const;
  for (const [what, told, want] of estates) {
    it(what, () => {
      const finding = { ...asked('Active'), estates: structuredClone(told) } as LinkCheckResult; // only read
      assert.deepEqual(describeLink({ ...link, status: { estate: known } }, finding, 0).status.estate, want);
    });
  }

  it('forgets the failover scope of a cluster that has deleted the link', () => {
    const finding = { ...asked('Unreachable', 'Unauthenticated'), estates: [] };
    assert.equal(describeLink({ ...link, status: { estate: known } }, finding, 0).status.estate, undefined);
  });

  it('records no Event and changes nothing if the state is the same', () => {
    const { status } = describeLink(link, asked('Active'), 0);
    assert.deepEqual(describeLink({ ...link, status }, asked('Active'), 60_000), {
      status,
      recheckMs: 10_000,
    });
  });

  it('records no Event for another member that fails for the same reason', () => {
    const { status } = describeLink(link, asked('Active', 'Unreachable'), 0);
    assert.equal(describeLink({ ...link, status }, asked('Unreachable', 'Active'), 0).news, undefined);
  });
});
