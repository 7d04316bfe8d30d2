import assert from 'node:assert/strict';
import {
  bad,
  exitCodeOf,
  formatFindings,
  good,
  warning,
  type Finding,
} from '../../../../src/cli/doctor/finding.ts';
import { evaluateCluster, type ClusterFacts } from '../../../../src/cli/doctor/evaluate-cluster.ts';
import { evaluateHost, type HostFacts } from '../../../../src/cli/doctor/evaluate-host.ts';
import { buildCondition, buildInstance, buildMember } from '../../../support/build-objects.ts';

const soundHost: HostFacts = {
  isRoot: true,
  missingPrivileges: [],
  missingPackages: [],
  missingForApplications: [],
  hasUserNamespaces: true,
  subordinateIds: 1_000_000_000,
  dataDir: '/var/lib/muster',
  freeBytes: 20 * 1024 ** 3,
  syncMs: 2,
  member: { name: 'n1', address: '192.0.2.1:8443' },
  isListening: true,
};
const soundCluster: ClusterFacts = {
  cluster: {
    apiVersion: 'muster.dev/v1alpha1',
    kind: 'Cluster',
    metadata: { name: 'cluster' },
    spec: {},
    status: { leader: 'n1' },
  },
  members: ['n1', 'n2', 'n3'].map((name) =>
    buildMember(name, { status: { state: 'Online', databaseRole: 'voter', message: 'Fully operational' } }),
  ),
  instances: [buildInstance('web', { status: { conditions: [buildCondition('Ready')] } })],
  others: [],
  clockSkewMs: new Map(),
  unreachable: new Map(),
};

function summarize(findings: readonly Finding[]): readonly string[] {
  return findings
    .filter(({ state }) => state !== 'good')
    .map(({ state, subject, message }) => `${state} ${subject}: ${message}`);
}

describe('cli/doctor', () => {
  it('derives the exit code from its findings', () => {
    const found = [good('a', 'x'), warning('b', 'y', 'z'), bad('c', 'y', 'z')];
    assert.deepEqual(
      [1, 2, 3].map((count) => exitCodeOf(found.slice(0, count))),
      [0, 3, 1],
    );
  });

  it('warns of ZFS datasets on Linux 6.1', () => {
    const type = { apiVersion: 'muster.dev/v1alpha1', kind: 'StoragePool' } as const;
    const pools = [
      { ...type, metadata: { name: 'tank' }, spec: { driver: 'zfs' } },
      { ...type, metadata: { name: 'zvols' }, spec: { driver: 'zfs', zfs: { blockMode: true } } },
      { ...type, metadata: { name: 'local' }, spec: { driver: 'btrfs' } },
    ] as const;
    const evaluate = (...kernels: string[]) => {
      const members = soundCluster.members.map((member, index) => ({
        ...member,
        status: { ...member.status, kernel: kernels[index] },
      }));
      return summarize(evaluateCluster({ ...soundCluster, members, pools }));
    };
    assert.deepEqual(evaluate('6.12.9+bpo-amd64', '6.1.0-31-amd64'), [
      'warning StoragePool tank: with Linux 6.1 (on n2), ZFS breaks POSIX ACLs in containers, and backups of disks that have them',
    ]);
    assert.deepEqual(evaluate('6.12.9+bpo-amd64'), []);
  });

  const hosts: readonly [string, Partial<HostFacts>, RegExp | undefined][] = [
    ['a sound host', {}, undefined],
    ['no skopeo', { missingForApplications: ['skopeo'] }, /^warning applications: .* need: skopeo$/],
    ['missing packages', { missingPackages: ['lxc'] }, /^bad packages: missing: lxc$/],
    [
      'no ids',
      { subordinateIds: 0 },
      /^bad containers: root has 0 subordinate IDs, and a container needs 65536$/,
    ],
    [
      'no user namespaces',
      { hasUserNamespaces: false },
      /^bad containers: the kernel does not allow user namespaces/,
    ],
    ['little room', { freeBytes: 1024 ** 3 }, /^warning space: 1\.0 GiB free in \/var\/lib\/muster$/],
    ['no room', { freeBytes: 1024 }, /^bad space: 0\.0 GiB free/],
    ['a slow disk', { syncMs: 40 }, /^warning disk: a small write needs 40\.0 ms/],
    ['a disk that is too slow', { syncMs: 400 }, /^bad disk/],
    [
      'a member that does not run',
      { isListening: false },
      /^bad member: n1 does not answer on 192\.0\.2\.1:8443$/,
    ],
    [
      'no member',
      { member: undefined, isListening: undefined },
      /^unknown member: .*"muster init" creates one$/,
    ],
    ['somebody who is not root', { isRoot: false }, /^warning rights/],
  ];
  for (const [name, change, want] of hosts) {
    it(`evaluates ${name}`, () => {
      const [first, ...rest] = summarize(evaluateHost({ ...soundHost, ...change }));
      assert.deepEqual(rest, []);
      if (want === undefined) assert.equal(first, undefined);
      else assert.match(first ?? '', want);
    });
  }

  const [n1, n2, n3] = soundCluster.members;
  assert(n1 !== undefined && n2 !== undefined && n3 !== undefined);
  const offline = buildMember('n3', {
    status: {
      state: 'Offline',
      databaseRole: 'voter',
      message: 'No heartbeat since 2026-01-01T00:00:00Z',
      conditions: [buildCondition('Online', { status: 'False' })],
    },
  });
  const failing = buildInstance('bad', {
    status: { conditions: [buildCondition('Ready', { status: 'False', message: 'no image' })] },
  });
  const exchanging = buildCondition('AuthorityExchanged', {
    status: 'False',
    reason: 'Signing',
    message: 'step 2 of 3',
  });
  const missed = buildCondition('AuthorityTrusted', {
    status: 'False',
    reason: 'Missed',
    message: 'it was away',
  });
  const full = buildCondition('DiskPressure', { reason: 'DiskFull', message: 'no room' });
  const sick = buildCondition('Healthy', { status: 'False', message: 'read-only' });
  const sickPool = {
    apiVersion: 'muster.dev/v1alpha1',
    kind: 'StoragePool',
    metadata: { name: 'fast' },
    status: { conditions: [buildCondition('Ready'), sick] },
  };
  const replicator = (lastRunStatus: 'Failed' | 'Running', type: string) => ({
    ...({ apiVersion: 'muster.dev/v1alpha1', kind: 'Replicator' } as const),
    metadata: { name: 'safe', namespace: 'blue' },
    spec: { cluster: 'rome' },
    status: {
      lastRunStatus,
      conditions: [buildCondition(type, { status: 'False', message: `${lastRunStatus}, not ${type}` })],
    },
  });
  const clusters: readonly [string, Partial<ClusterFacts>, readonly RegExp[]][] = [
    ['a sound cluster', {}, []],
    [
      'a database without a leader',
      { cluster: undefined },
      [/^warning database: no member is the leader; 3 of 3/],
    ],
    [
      'a member that has no objects yet',
      { cluster: undefined, members: [], instances: [] },
      [/^bad database: no member is the leader; 0 of 0/, /^unknown objects: not checked/],
    ],
    [
      'a voter that is away',
      { members: [n1, n2, offline] },
      [
        /^warning database: n1 is the leader; 2 of 3 voters are online$/,
        /^bad member n3: Offline: No heartbeat since/,
      ],
    ],
    [
      'a lost quorum, of which no object knows',
      { lacksQuorum: true, unreachable: new Map([['n2', 'refused']]) },
      [
        /^bad database: .* answered cannot reach a quorum of the voters \(n1, n2, n3\)/,
        /^bad member n2: does not answer: refused$/,
      ],
    ],
    [
      'a full disk',
      { members: [n1, n2, { ...n3, status: { ...n3.status, conditions: [full] } }] },
      [/^bad member n3: no room$/],
    ],
    ['a pool that warns', { others: [sickPool] }, [/^warning .*fast: read-only$/]],
    [
      'clocks that differ',
      { clockSkewMs: new Map([['n2', -9_000]]) },
      [/^warning member n2: Online; its clock is -9 s off/],
    ],
    [
      'a closed port',
      { unreachable: new Map([['n2', 'timeout']]) },
      [/^warning member n2: Online, but unreachable from here: timeout/],
    ],
    [
      'an exchange of the authority that goes on, and a member that has missed one',
      {
        cluster: {
          apiVersion: 'muster.dev/v1alpha1',
          kind: 'Cluster',
          metadata: { name: 'cluster' },
          spec: {},
          status: { conditions: [exchanging], leader: 'n1' },
        },
        members: [n1, n2, { ...n3, status: { ...n3.status, conditions: [missed] } }],
      },
      [/^warning authority: step 2 of 3$/, /^bad member n3: it was away$/],
    ],
    [
      'a host with instances that the cluster has lost',
      {
        members: [
          ...[n1, n2],
          {
            ...n3,
            status: { ...n3.status, conditions: [buildCondition('Strays', { message: 'it has web' })] },
          },
        ],
      },
      [/^warning member n3: it has web$/],
    ],
    [
      'a certificate that does not come',
      {
        cluster: {
          apiVersion: 'muster.dev/v1alpha1',
          kind: 'Cluster',
          metadata: { name: 'cluster' },
          spec: {},
          status: {
            leader: 'n1',
            conditions: [buildCondition('ACMECertificateIssued', { status: 'False', message: 'no' })],
          },
        },
      },
      [/^warning ACME: no$/],
    ],
    [
      'replicators that run, have failed and lag',
      {
        replicators: [
          replicator('Running', 'Ready'),
          replicator('Failed', 'Ready'),
          replicator('Running', 'Fresh'),
        ],
      },
      [
        /^warning Replicator blue\/safe: "Failed, not Ready"$/,
        /^warning Replicator blue\/safe: "Running, not Fresh"$/,
      ],
    ],
    ['what is not ready', { instances: [failing] }, [/^warning Instance default\/bad: "no image"$/]],
  ];
  for (const [name, change, want] of clusters) {
    it(`evaluates ${name}`, () => {
      const seen = summarize(evaluateCluster({ ...soundCluster, ...change }));
      assert.equal(seen.length, want.length, seen.join('\n'));
      for (const [index, pattern] of want.entries()) assert.match(seen[index] ?? '', pattern);
    });
  }

  it('names the namespace in the command that it suggests', () => {
    const [last] = evaluateCluster({ ...soundCluster, instances: [failing] }).toReversed();
    assert.equal(last?.help, 'kubectl describe instance bad -n default');
  });

  it('prints a remedy below each problem', () => {
    const text = formatFindings(evaluateHost({ ...soundHost, missingPackages: ['lxc'] }));
    assert.match(
      text,
      /^ok {4}rights {6}running as root\nFAIL {2}packages {4}missing: lxc\n +-> apt-get install lxc\n/,
    );
  });
});
