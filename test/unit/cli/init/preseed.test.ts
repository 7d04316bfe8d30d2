import assert from 'node:assert/strict';
import { dump } from 'js-yaml';
import { createAuthority } from '../../../../src/membership/pki/certificates.ts';
import { createPrivateKeyPem } from '../../../../src/membership/pki/keys.ts';
import { parsePreseed } from '../../../../src/cli/init/parse-preseed.ts';
import { planInit } from '../../../../src/cli/init/plan.ts';
import { translatePreseed } from '../../../../src/cli/init/translate.ts';
import { UsageError } from '../../../../src/base/usage-error.ts';

const host = { name: 'here', address: '192.0.2.9' };

function plan(yaml: string) {
  return planInit(parsePreseed(yaml), host);
}

describe('cli/init: preseed', () => {
  it('makes a network for each NIC that names an interface of the host', () => {
    const objects = translatePreseed(
      parsePreseed(`
networks:
- {name: lxdbr0}
- {name: up, type: physical, config: {parent: eth2, vlan: 7, mtu: 9000}}
profiles:
- name: default
  devices:
    a: {type: nic, nictype: bridged, parent: lxdbr0}
    b: {type: nic, nictype: bridged, parent: br0, vlan.tagged: "5,7-8"}
    c: {type: nic, nictype: macvlan, parent: enp129s0f1, vlan: 10}
    d: {type: nic, nictype: routed, ipv4.address: 192.0.2.5}
`),
      'here',
      () => undefined,
    ).map(({ object }) => object);
    const instances = ['default/*'];
    const specs = objects.slice(2).map((object) => [object.metadata.name, 'spec' in object && object.spec]);
    const nic = (network: string, more = {}) => ({ type: 'nic', nic: { network, ...more } });
    const long = objects[4]?.metadata.name ?? '';
    assert.match(long, /^macvlan-[0-9a-f]{6}$/);
    assert.deepEqual(Object.fromEntries(specs), {
      up: { type: 'physical', vlan: 7, mtu: 9000, members: [{ name: 'here', parent: 'eth2' }] },
      'bridged-br0': {
        type: 'host-bridge',
        parent: 'br0',
        unfilteredInstances: instances,
        grants: [{ instances, routes: [], vlans: ['5', '7-8'] }],
      },
      [long]: { type: 'macvlan', parent: 'enp129s0f1', vlan: 10 },
      routed: { type: 'routed', grants: [{ instances, routes: ['192.0.2.5/32'], vlans: [] }] },
      default: {
        devices: {
          a: nic('lxdbr0'),
          b: nic('bridged-br0', { taggedVlans: [5, 7, 8] }),
          c: nic(long),
          d: nic('routed', { ipv4Address: '192.0.2.5' }),
        },
      },
    });
  });

  it('plans the pools, networks, profiles and projects of a preseed for a new cluster', () => {
    const made = plan(`
config:
  core.https_address: 192.0.2.1
  cluster.offline_threshold: 30
  cluster.max_voters: "5"
storage_pools:
- name: local
  driver: dir
  config: {source: /srv/pool, user.note: fast}
networks:
- name: front
  config: {ipv4.address: 10.9.8.1/24, ipv4.nat: "true", bridge.external_interfaces: eth1, dns.domain: lab}
projects:
- name: default
- name: web
  description: the shop
profiles:
- name: default
  config: {limits.memory: 512MiB, limits.cpu: 2, security.nesting: "no"}
  devices:
    root: {type: disk, path: /, pool: local}
    eth0: {type: nic, network: front, mtu: 1400}
cluster:
  enabled: true
  server_name: n1
`);
    assert(made.kind === 'bootstrap');
    assert.deepEqual([made.name, made.address, made.clientAddresses], ['n1', '192.0.2.1:8443', []]);
    const specs = Object.fromEntries(
      made.objects.map((object) => [
        `${object.kind} ${object.metadata.name}`,
        (object as { spec?: object }).spec,
      ]),
    );
    assert.deepEqual(specs, {
      'Cluster cluster': { offlineThresholdSeconds: 30, maxVoters: 5 },
      'StoragePool local': {
        driver: 'dir',
        members: [{ name: 'n1', source: '/srv/pool' }],
        config: { 'user.note': 'fast' },
      },
      'Network front': {
        type: 'bridge',
        ipv4: { address: '10.9.8.1/24', nat: true },
        dns: { domain: 'lab' },
        members: [{ name: 'n1', externalInterfaces: ['eth1'] }],
      },
      'Namespace web': undefined,
      'Profile default': {
        resources: { memory: '512Mi', cpus: 2 },
        security: { nesting: false },
        devices: {
          root: { type: 'disk', disk: { path: '/', pool: 'local' } },
          eth0: { type: 'nic', nic: { network: 'front', mtu: 1400 } },
        },
      },
    });
  });

  it("bootstraps a cluster with the host's defaults from an empty file", () => {
    const made = plan('');
    assert(made.kind === 'bootstrap');
    assert.deepEqual([made.name, made.address], ['here', '192.0.2.9:8443']);
  });

  it('keeps the trust password out of all objects', () => {
    const made = plan('config: {core.trust_password: open sesame, cluster.max_standby: 1}');
    assert(made.kind === 'bootstrap');
    assert.equal(made.trustPassword, 'open sesame');
    assert.doesNotMatch(JSON.stringify(made.objects), /sesame|trust/);
    const none = plan('config: {core.trust_password: ""}');
    assert(none.kind === 'bootstrap' && none.trustPassword === '');
  });

  it('joins with a token, and uses only the client address from the other sections', () => {
    const made = plan(`
config: {core.https_address: "[::]:8443"}
cluster:
  enabled: true
  server_address: "[2001:db8::2]"
  cluster_token: abc
  member_config:
  - {entity: storage-pool, name: local, key: source, value: /srv/x, description: whatever}
`);
    assert.deepEqual(made, {
      kind: 'join',
      by: { token: 'abc' },
      address: '[2001:db8::2]:8443',
      clientAddresses: ['[::]:8443'],
      memberConfig: [{ entity: 'storage-pool', name: 'local', key: 'source', value: '/srv/x' }],
    });
  });

  it("plans a join from a token alone, with the host's default address", () => {
    assert.deepEqual(plan('cluster: {enabled: true, cluster_token: abc}'), {
      kind: 'join',
      by: { token: 'abc' },
      address: '192.0.2.9:8443',
      clientAddresses: [],
      memberConfig: [],
    });
  });

  it('plans a join with the trust password, pinned to the fingerprint of an inline certificate', async () => {
    const certificate = await createAuthority('x', createPrivateKeyPem(), Date.parse('2030-01-01'));
    const made = plan(
      dump({
        cluster: {
          enabled: true,
          server_name: 'n2',
          server_address: '192.0.2.2',
          cluster_address: '192.0.2.1',
          cluster_certificate: certificate,
          cluster_password: 'open sesame',
        },
      }),
    );
    assert(made.kind === 'join' && 'password' in made.by);
    // As LXD's documents have it.
    const unindented = `cluster:
  enabled: true
  server_name: n2
  cluster_address: 192.0.2.1
  cluster_certificate: "${certificate.replaceAll('\n', '\n\n')}"
  cluster_password: open sesame`;
    assert.deepEqual(plan(unindented), { ...made, address: '192.0.2.9:8443' });
    const { fingerprint, ...by } = made.by;
    assert.match(fingerprint, /^[0-9a-f]{64}$/);
    assert.deepEqual(by, { name: 'n2', addressOfMember: '192.0.2.1:8443', password: 'open sesame' });
  });

  const addresses: readonly [string, string, string | undefined | RegExp][] = [
    ['{core.https_address: "192.0.2.1:9443"}', '192.0.2.1:9443', undefined],
    ['{cluster.https_address: 10.0.0.1}', '10.0.0.1:8443', undefined],
    ['{core.https_address: ":8443", cluster.https_address: 10.0.0.1}', '10.0.0.1:8443', '[::]:8443'],
    ['{core.https_address: 0.0.0.0, cluster.https_address: 10.0.0.1}', '10.0.0.1:8443', '0.0.0.0:8443'],
    ['{core.https_address: 192.0.2.1, cluster.https_address: 10.0.0.1}', '10.0.0.1:8443', '192.0.2.1:8443'],
    ['{core.https_address: 0.0.0.0}', '192.0.2.9:8443', '0.0.0.0:8443'],
    ['{core.https_address: "[::]:9443"}', '192.0.2.9:9443', '[::]:9443'],
    ['{cluster.https_address: "[::]"}', '', /wildcard addresses are not allowed/],
    ['{core.https_address: "192.0.2.1:1", cluster.https_address: "10.0.0.1:2"}', '10.0.0.1:2', '192.0.2.1:1'],
    [
      '{cluster.https_address: "not an address"}',
      '',
      /"not an address" is not of the form host or host:port/,
    ],
  ];
  for (const [config, address, client] of addresses) {
    it(`takes ${config}: ${String(client ?? address)}`, () => {
      const run = () => plan(`config: ${config}`);
      if (client instanceof RegExp) {
        assert.throws(run, client);
        return;
      }
      const made = run();
      assert(made.kind === 'bootstrap');
      assert.deepEqual(
        [made.address, ...made.clientAddresses],
        [address, ...(client === undefined ? [] : [client])],
      );
    });
  }

  const refused: readonly [string, RegExp][] = [
    ['a: [', /invalid YAML/],
    ['- a', /the file must be a map/],
    [
      'cluster: {server_nme: n1}',
      /^preseed:1: unknown key "server_nme" in cluster; did you mean "server_name"/,
    ],
    ['nonsense: 1', /unknown key "nonsense"; valid keys: .*cluster, .*config, networks/],
    ['config: {maas.api.url: "https://maas.example"}', /maas\.api\.key: a MAAS API key has three parts/],
    [
      'storage_pools: [{name: p, driver: ceph, config: {ceph.osd.pg_num: x}}]',
      /storage_pools: p: ceph.osd.pg_num must be an integer/,
    ],
    ['networks: [{name: f, config: {fan.underlay_subnet: 10.1.0.0/16}}]', /no address in 10\.1\.0\.0/],
    ['storage_volumes: [{name: v}]', /storage_volumes\[0\].pool is missing/],
    ['cluster: {enabled: true}', /cluster.server_name is missing/],
    ['cluster: {server_name: n1}', /server_name must be empty unless cluster.enabled is true/],
    ['cluster: {enabled: true, cluster_password: x}', /cluster.server_name is missing/],
    ['cluster: {enabled: true, server_name: n2, cluster_password: x}', /cluster.cluster_address is missing/],
    [
      'cluster: {enabled: true, server_name: n2, cluster_address: a, cluster_password: x}',
      /cluster_certificate is missing: it verifies the cluster before the password is sent/,
    ],
    [
      'cluster: {enabled: true, server_name: n2, cluster_address: a, cluster_password: x, cluster_certificate: y}',
      /cluster_certificate must be a PEM-encoded/,
    ],
    [
      'cluster: {enabled: true, cluster_password: x, cluster_token: y}',
      /give cluster.cluster_token or cluster.cluster_password, not both/,
    ],
    ['cluster: {enabled: true, cluster_address: 192.0.2.1}', /cluster.cluster_token is missing/],
    ['cluster: {cluster_token: x}', /cluster.enabled must be true to join/],
    ['cluster: {enabled: yes please}', /cluster.enabled must be true or false/],
    ['config: {core.trust_ca_certificates: true}', /has no setting "core.trust_ca_certificates"/],
    [
      'config: {core.trust_password: sesame}',
      /^preseed:1: core.trust_password: the trust password must have at least 8 characters/,
    ],
    ['config: {cluster.max_voters: many}', /cluster.max_voters: "many" is not an integer/],
    ['storage_pools: [{driver: dir}]', /storage_pools\[0\].name is missing/],
    [
      'storage_pools: [{name: p, driver: dir, config: {volatile.x: 1}}]',
      /storage_pools: p: .* no setting "volatile.x"/,
    ],
    ['networks: [{name: n, project: web}]', /networks\[0\].project "web" is not supported/],
    [
      'profiles: [{name: p, devices: {gpu: {type: infiniband}}}]',
      /p: device gpu: the device type "infiniband" is not supported/,
    ],
    ['profiles: [{name: p, devices: {e: {type: nic, nictype: macvlan}}}]', /device e: parent is missing/],
    [
      'profiles: [{name: p, devices: {e: {type: nic, nictype: sriov}}}]',
      /the nictype "sriov" is not supported/,
    ],
    ['profiles: [{name: p, devices: {e: {type: nic, network: n, vlan.tagged: 9-3}}}]', /"9-3" is not a list/],
    [
      'profiles: [{name: p, config: {limits.memory: lots}}]',
      /limits.memory: "lots" is not a size such as 512MiB/,
    ],
    ['projects: [{name: p, config: {features.images: false}}]', /projects: p: the key "features.images"/],
  ];
  for (const [yaml, message] of refused) {
    it(`refuses ${yaml}`, () => {
      assert.throws(
        () => plan(yaml),
        (error: unknown) => error instanceof UsageError && message.test(error.message),
      );
    });
  }
});
