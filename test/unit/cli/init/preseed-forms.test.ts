import assert from 'node:assert/strict';
import { parsePreseed } from '../../../../src/cli/init/parse-preseed.ts';
import { planInit, type PlanOptions } from '../../../../src/cli/init/plan.ts';
import { validateOffline } from '../../../../src/cli/init/daemon.ts';

function plan(text: string, options: PlanOptions = {}) {
  const notes: string[] = [];
  const note = (line: string): void => void notes.push(line);
  const made = planInit(
    parsePreseed(text, 'p.yaml'),
    { name: 'here', address: '192.0.2.9' },
    { ...options, note },
  );
  assert(made.kind === 'bootstrap');
  const specs = made.objects.map((one) => [
    `${one.kind} ${one.metadata.name}`,
    'spec' in one ? one.spec : one.metadata,
  ]);
  return { ...made, specs: Object.fromEntries(specs) as Record<string, unknown>, notes: notes.join('\n') };
}

const dump = `
config: {core.https_address: '[::]:8443', core.trust_password: true, volatile.uuid: x}
networks:
- {name: lxdbr0, type: "", managed: false, description: "", project: default, config: {ipv4.address: auto}}
- {name: Dev_Br, config: {ipv4.address: 10.7.0.1/24}}
storage_pools:
- name: fast_pool
  driver: lvm
  config: {size: 5GB, source: /var/lib/lxd/disks/fast_pool.img, lvm.vg_name: fast_pool, volatile.initial_source: x}
storage_volumes: [{name: data, pool: fast_pool, config: {size: 1GiB}}]
profiles:
- name: default
  config: {environment.TZ: UTC, boot.autostart: yes, user.version: 1.10, user.user-data: '#cloud-config'}
  devices:
    eth0: {type: nic, nictype: bridged, parent: Dev_Br}
    root: {type: disk, path: /, pool: fast_pool}
- {name: small, project: shop, config: {limits.cpu: 1}}
projects:
- {name: default, config: {features.images: "true", features.networks: "true"}}
- {name: shop}
certificates: []
cluster_groups: []
cluster: null`;

describe('cli/init: preseeds as LXD and Incus print them', function () {
  this.timeout(60_000);

  it('accepts a preseed dump, and produces objects that the API accepts', () => {
    const { specs, notes, trustPassword } = plan(dump, { validate: validateOffline });
    assert.equal(trustPassword, undefined);
    assert.deepEqual(specs, {
      'Cluster cluster': {},
      'StoragePool fast-pool': { driver: 'lvm', size: '5GB' },
      'Network lxdbr0': { type: 'bridge', ipv4: { address: 'auto' } },
      'Network dev-br': { type: 'bridge', ipv4: { address: '10.7.0.1/24', nat: false } },
      'Namespace shop': { name: 'shop', annotations: {} },
      'StorageVolume data': { pool: 'fast-pool', size: '1GiB' },
      'Profile default': {
        config: { 'environment.TZ': 'UTC', 'user.version': '1.10' },
        boot: { autostart: true },
        cloudInit: { userData: '#cloud-config' },
        devices: {
          eth0: { type: 'nic', nic: { network: 'dev-br' } },
          root: { type: 'disk', disk: { path: '/', pool: 'fast-pool' } },
        },
      },
      'Profile small': { resources: { cpus: 1 } },
    });
    for (const want of [
      /"Dev_Br" is named "dev-br"/,
      /ipv4.nat is not set/,
      /belongs to LXD/,
      /in place of the password/,
    ])
      assert.match(notes, want);
  });

  it("gives a new bridge LXD's defaults, and an existing bridge only the keys in the preseed", () => {
    const preseed = parsePreseed('networks: [{name: br, config: {ipv4.address: 10.7.0.1/24}}]');
    const made = planInit(preseed, { name: 'here', address: '192.0.2.9', hasIpv6: true });
    assert(made.kind === 'bootstrap');
    const [[created, patch] = []] = made.patches ?? [];
    const ipv4 = { address: '10.7.0.1/24' };
    assert.partialDeepStrictEqual(created, {
      spec: { ipv4: { ...ipv4, nat: false }, ipv6: { address: 'auto' } },
    });
    assert.deepEqual(patch, { ...created, spec: { type: 'bridge', ipv4 } });
  });

  it('grants what its profiles and networks need of the host', () => {
    const text = `
networks: [{name: br, config: {raw.dnsmasq: no-resolv}}]
profiles:
- name: k8s
  config: {security.nesting: true, linux.kernel_modules: overlay, raw.lxc: lxc.cap.drop=}
  devices: {kmsg: {type: unix-char, path: /dev/kmsg}, src: {type: disk, source: /usr/src/, path: /src}}
- {name: plain}`;
    assert.deepEqual(plan(text, { validate: validateOffline }).grants, [
      { networks: ['br'], rawDnsmasq: true },
      {
        instances: ['default/*'],
        nodes: ['/dev/kmsg'],
        paths: ['/usr/src'],
        nesting: true,
        kernelModules: ['overlay'],
        rawLxc: true,
      },
    ]);
  });

  it('keeps a password of digits as it is typed', () => {
    assert.equal(plan('config: {core.trust_password: 0123456789}').trustPassword, '0123456789');
  });

  const refused: readonly (readonly [string, RegExp])[] = [
    [
      'projects:\n- name: default\n  config: {limits.instances: 5}',
      /p.yaml:3: .*"limits.instances" is not supported/,
    ],
    ['networks: [{name: Br_A}, {name: br-a}]', /would both be named "br-a"/],
    ['profiles: [{name: p, project: none}]', /"none" is not among the projects/],
    ['certificates: [{name: c}]', /p.yaml:1: certificates is not supported/],
  ];
  for (const [text, want] of refused)
    it(`refuses ${JSON.stringify(text)}`, () => assert.throws(() => plan(text), want));

  const newHost = { interfaces: ['eno1'], hasPath: (path: string) => path === '/dev/sdb' };
  const missing: readonly (readonly [string, RegExp])[] = [
    ['networks: [{name: lan, type: macvlan}]', /p.yaml:1: Network "lan": parent is missing/],
    ['networks: [{name: lan, type: macvlan, config: {parent: eno2}}]', /interface "eno2" does not exist/],
    ['storage_pools: [{name: p, driver: btrfs, config: {source: /dev/sdc}}]', /no disk \/dev\/sdc/],
    ['storage_volumes: [{name: v, pool: fast}]', /pool "fast" does not exist; available: local/],
    [
      'profiles:\n- name: p\n  devices:\n    root: {type: disk, path: /, pool: fast}',
      /p.yaml:4: .*pool "fast"/,
    ],
    ['profiles: [{name: p, devices: {eth0: {type: nic, network: lan}}}]', /network "lan" does not exist/],
  ];
  for (const [text, want] of missing)
    it(`refuses ${JSON.stringify(text)} only on a new host`, () => {
      assert.throws(() => plan(text, { newHost }), want);
      plan(text);
    });

  it('accepts references to objects that a new host or the preseed has, and any parent of a NIC', () => {
    plan(dump, { newHost });
    const text = `
networks: [{name: lan, type: macvlan, config: {parent: eno1}}, {name: br}, {name: up, type: physical, config: {parent: br}}]
storage_pools: [{name: p, driver: btrfs, config: {source: /dev/sdb}}]
profiles: [{name: p, devices: {eth0: {type: nic, nictype: bridged, parent: br9}}}]`;
    assert.equal(plan(text, { newHost }).objects.length, 7);
  });

  const invalid: readonly (readonly [string, RegExp])[] = [
    [
      'profiles:\n- name: p\n  config:\n    limits.cpu.priority: 99',
      /p.yaml:5: Profile "p" is invalid: spec.resources.cpuPriority/,
    ],
    ['networks: [{name: musterbr0, type: macvlan}]', /p.yaml:2: Network "musterbr0" is invalid/],
    [
      'storage_volumes: [{name: v, pool: local, config: {snapshots.schedule: never}}]',
      /spec.snapshots.schedule/,
    ],
  ];
  for (const [text, want] of invalid)
    it(`applies the API's rules to ${JSON.stringify(text)}, before it checks the password`, () =>
      assert.throws(
        () => plan(`config: {core.trust_password: x}\n${text}`, { validate: validateOffline }),
        want,
      ));
});
