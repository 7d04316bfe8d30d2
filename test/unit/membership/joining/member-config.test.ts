import assert from 'node:assert/strict';
import type { MemberConfigEntry } from '../../../../src/membership/client/join-protocol.ts';
import { storagePools } from '../../../../src/api/generated/resources.ts';
import { applyMemberConfig } from '../../../../src/membership/joining/apply-member-config.ts';
import {
  findMemberConfigProblem,
  listMemberConfigQuestions,
  networkMembersWithConfig,
  poolMembersWithConfig,
} from '../../../../src/membership/joining/member-config.ts';
import { buildNetwork, buildPool } from '../../../support/build-objects.ts';
import { MemoryClusterApi } from '../../../support/controllers/memory-cluster-api.ts';

const pool = buildPool('local', { spec: { driver: 'dir', members: [{ name: 'n1', source: '/srv/a' }] } });
const network = buildNetwork('front', {
  spec: { type: 'bridge', members: [{ name: 'n1', externalInterfaces: ['eth1', 'eth2'] }] },
});
const targets = { pools: [pool, buildPool('plain')], networks: [network] };

function entry(differences: Partial<MemberConfigEntry> = {}): MemberConfigEntry {
  return { entity: 'storage-pool', name: 'local', key: 'source', value: '/srv/b', ...differences };
}

describe('membership/joining/member-config', () => {
  it('prompts for the member-specific keys that are set on the responding member, sorted', () => {
    assert.deepEqual(listMemberConfigQuestions(targets, 'n1'), [
      {
        entity: 'network',
        name: 'front',
        key: 'bridge.external_interfaces',
        value: 'eth1,eth2',
        description: '"bridge.external_interfaces" property for network "front"',
      },
      {
        entity: 'storage-pool',
        name: 'local',
        key: 'source',
        value: '/srv/a',
        description: '"source" property for storage pool "local"',
      },
    ]);
    assert.deepEqual(listMemberConfigQuestions(targets, 'n2'), []);
  });

  it('prompts for the source of a file-backed pool, and for a parent interface that all members share', () => {
    const inFile = buildPool('fast', { spec: { driver: 'btrfs' } });
    const lan = buildNetwork('lan', { spec: { type: 'host-bridge', parent: 'br0' } });
    assert.deepEqual(
      listMemberConfigQuestions({ pools: [inFile], networks: [lan] }, 'n1').map(
        ({ key, value }) => `${key}=${value}`,
      ),
      ['parent=br0', 'source='],
    );
  });

  const problems: readonly [string, MemberConfigEntry, RegExp | undefined][] = [
    ['an entry that fits', entry(), undefined],
    ['an unknown pool', entry({ name: 'fast' }), /storage pool "fast"; available: local, plain/],
    [
      'an unknown network',
      entry({ entity: 'network', name: 'x', key: 'parent' }),
      /no network "x"; available: front/,
    ],
    [
      'a key that is the same everywhere',
      entry({ key: 'driver' }),
      /"driver" is not a member-specific setting .*; valid keys: source/,
    ],
    ['an empty value', entry({ value: '' }), /the "source" of storage pool "local" is empty/],
  ];
  for (const [name, given, want] of problems) {
    it(`evaluates ${name}`, () => {
      const problem = findMemberConfigProblem([given], targets);
      if (want === undefined) assert.equal(problem, undefined);
      else assert.match(problem ?? '', want);
    });
  }

  it("adds the new member's settings, and does not change those of other members", () => {
    assert.deepEqual(poolMembersWithConfig(pool, 'n2', [entry()]), [
      { name: 'n1', source: '/srv/a' },
      { name: 'n2', source: '/srv/b' },
    ]);
    assert.equal(poolMembersWithConfig(pool, 'n2', [entry({ name: 'plain' })]), undefined);
    const external = entry({
      entity: 'network',
      name: 'front',
      key: 'bridge.external_interfaces',
      value: 'eth7, eth8',
    });
    assert.deepEqual(networkMembersWithConfig(network, 'n2', [external])?.at(-1), {
      name: 'n2',
      externalInterfaces: ['eth7', 'eth8'],
    });
  });

  it('replaces the settings of a member that retries its join', () => {
    assert.deepEqual(poolMembersWithConfig(pool, 'n1', [entry()]), [{ name: 'n1', source: '/srv/b' }]);
  });

  it('records the settings of hosts that join concurrently', async () => {
    const clusterApi = new MemoryClusterApi();
    await clusterApi.create(storagePools, buildPool('local'));
    const names = ['n2', 'n3', 'n4'];
    const { signal } = new AbortController();
    await Promise.all(names.map((name) => applyMemberConfig(clusterApi, name, [entry()], signal)));
    const stored = await clusterApi.get(storagePools, { name: 'local' });
    assert.deepEqual(stored?.spec.members?.map(({ name }) => name).toSorted(), names);
  });
});
