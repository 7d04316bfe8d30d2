import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { load } from 'js-yaml';
import { valueAt } from '../../../src/base/json-object.ts';
import { parseDocument } from '../../../src/documents/parse-yaml.ts';
import type { Schema } from '../../../src/documents/to-json.ts';
import {
  clusterForm,
  groupForm,
  linkForm,
  memberForm,
  replicatorForm,
} from '../../../src/lxd/forms/cluster-forms.ts';
import { instanceForm, profileForm } from '../../../src/lxd/forms/instance-forms.ts';
import type { LxdForm, TranslationContext } from '../../../src/lxd/forms/lxd-form.ts';
import { aclForm, networkForm } from '../../../src/lxd/forms/network-forms.ts';
import { readDocument } from '../../../src/lxd/forms/read-document.ts';
import { poolForm, volumeForm } from '../../../src/lxd/forms/storage-forms.ts';

const forms = {
  cluster: clusterForm,
  'cluster-group': groupForm,
  'cluster-link': linkForm,
  member: memberForm,
  instance: instanceForm,
  profile: profileForm,
  replicator: replicatorForm,
  network: networkForm,
  'network-acl': aclForm,
  'storage-pool': poolForm,
  'storage-volume': volumeForm,
};
const known = {
  networks: new Map([
    ['br', { type: 'bridge' }],
    ['lan', { type: 'macvlan', parent: 'eno1', vlan: 7 }],
  ] as const),
  pools: ['local'],
  profiles: ['default'],
  addresses: ['[::]:8443'],
};

function read(
  name: keyof typeof forms,
  text: string,
  stored: object = {},
  more: Partial<TranslationContext> = {},
) {
  const crd = load(readFileSync(new URL(`../../../crds/${name}.yaml`, import.meta.url), 'utf8'));
  const schema = valueAt(crd, ['spec', 'versions', '0', 'schema', 'openAPIV3Schema']) as Schema;
  const kind = {
    apiVersion: 'muster.dev/v1alpha1',
    kind: String(valueAt(crd, ['spec', 'names', 'kind'])),
    schema: { ...schema, properties: { ...schema.properties, metadata: {} } },
    form: forms[name] as LxdForm<object>,
  };
  const notes: string[] = [];
  const site = { ...known, ...more, note: (note: string) => void notes.push(note) };
  return { ...readDocument(parseDocument(text, 'f'), kind, { stored, site, whenBoth: 'lxd' }), notes };
}

const nic = (network: string, more = {}) => ({ type: 'nic', nic: { network, ...more } });

describe('lxd/forms', () => {
  it('names a misspelt or missing type of a device', () => {
    const text = 'devices:\n  eth0:\n    network: br\n';
    assert.throws(() => read('profile', `${text}    tpye: nic`), /f:4: .*"tpye"; did you mean "type"/);
    assert.throws(() => read('profile', text), /f:2: device eth0: type is missing/);
  });

  it('notes an unknown key that is empty, and cloud-init data that is overridden', () => {
    const text =
      'config: {limits.memroy: , limits.cpu: , user.a: , user.user-data: a, cloud-init.user-data: b}';
    assert.deepEqual(read('profile', text).notes, [
      'the unknown key "limits.memroy" is empty, and is left out; did you mean limits.memory?',
      'user.user-data is left out, because cloud-init.user-data takes precedence',
    ]);
  });

  const whole =
    'apiVersion: muster.dev/v1alpha1\nkind: Profile\nmetadata: {name: p}\nspec: {resources: {cpus: 2}}';
  const readiness = { command: ['true'] };
  const taken: readonly (readonly [keyof typeof forms, string, object, object])[] = [
    ['profile', 'resources: {cpus: 2}', { readiness }, { resources: { cpus: 2 } }],
    ['profile', `${whole}\nstatus: {newer: 1}`, { readiness }, { resources: { cpus: 2 } }],
    ['profile', `kind: List\nitems:\n- ${whole.replaceAll('\n', '\n  ')}`, {}, { resources: { cpus: 2 } }],
    ['profile', '{}', { readiness }, {}],
    [
      'profile',
      'description: both',
      { readiness, resources: { cpus: 1 } },
      { readiness, description: 'both' },
    ],
    [
      'profile',
      'config: {limits.memory: 2GB, user.user-data: old, user.v: 1.10, environment.X: "", security.nesting: yes}\nname: p\nused_by: [x]\nproject: default',
      {
        resources: { cpuSet: '0-1', softMemory: '1Gi' },
        config: { 'user.gone': 'x' },
        devices: { a: nic('br') },
      },
      {
        resources: { memory: '2G', softMemory: '1Gi' },
        cloudInit: { userData: 'old' },
        config: { 'user.v': '1.10' },
        security: { nesting: true },
      },
    ],
    [
      'profile',
      `devices:
  a: {type: nic, nictype: bridged, parent: br, hwaddr: "00:16:3E:00:00:0A"}
  b: {type: nic, nictype: macvlan, parent: eno1, vlan: 7}
  kvm: {type: unix-char, path: /dev/kvm}
  agent: {type: disk, source: "agent:config"}
  data: {type: disk, pool: local, source: My_Data, path: /d}`,
      {},
      {
        devices: {
          a: nic('br', { hwaddr: '00:16:3e:00:00:0a' }),
          b: nic('lan'),
          kvm: { type: 'unix-char', unixDevice: { source: '/dev/kvm', path: '/dev/kvm' } },
          data: { type: 'disk', disk: { path: '/d', volume: 'my-data' } },
        },
      },
    ],
    [
      'instance',
      'config: {image.os: Debian, volatile.uuid: x, limits.cpu: "1"}\ndevices: {}\nephemeral: false\nprofiles: [default]\nstateful: false',
      {
        image: 'i',
        running: false,
        placement: { member: 'n1' },
        application: { command: ['a'] },
        security: { nesting: true },
      },
      {
        image: 'i',
        running: false,
        placement: { member: 'n1' },
        application: { command: ['a'] },
        resources: { cpus: 1 },
        profiles: ['default'],
      },
    ],
    [
      'cluster',
      'config: {images.auto_update_interval: "6", core.https_address: ":8443", core.trust_password: true}',
      { hostAccess: [{ instances: ['*'] }], maxVoters: 5 },
      { hostAccess: [{ instances: ['*'] }], imagesAutoUpdateHours: 6 },
    ],
    [
      'member',
      'server_name: n1\nroles: [database-leader, event-hub]\nfailure_domain: a\nconfig: {scheduler.instance: manual}',
      { address: 'a:1', groups: ['g'] },
      { address: 'a:1', groups: ['g'], roles: ['event-hub'], failureDomain: 'a', scheduling: 'manual' },
    ],
    [
      'cluster-link',
      'name: l\nconfig: {user.a: b}',
      { groups: ['g'] },
      { groups: ['g'], config: { 'user.a': 'b' } },
    ],
    [
      'replicator',
      'config: {schedule: "@daily"}',
      { cluster: 'b', pool: 'p' },
      { cluster: 'b', pool: 'p', schedule: '@daily' },
    ],
    [
      'network',
      'config: {ipv4.address: 10.1.0.1/24}\nmanaged: true\ntype: bridge',
      {
        type: 'bridge',
        bridge: { mode: 'vxlan', mtu: 1400 },
        peers: ['x'],
        members: [{ name: 'n1', tunnelAddress: 't' }],
      },
      {
        type: 'bridge',
        bridge: { mode: 'vxlan' },
        peers: ['x'],
        members: [{ name: 'n1', tunnelAddress: 't' }],
        ipv4: { address: '10.1.0.1/24', nat: false },
      },
    ],
    [
      'network-acl',
      'ingress: [{action: allow, source: "", state: enabled}, {action: drop, protocol: udp}, {action: drop, state: disabled}]\negress: []',
      { priority: 1, instanceSelector: {}, egress: { defaultAction: 'Allow', rules: [{ action: 'Drop' }] } },
      {
        priority: 1,
        instanceSelector: {},
        egress: { defaultAction: 'Allow' },
        ingress: {
          rules: [
            { action: 'Drop', ports: [{ protocol: 'UDP' }] },
            { action: 'Drop', disabled: true },
            { action: 'Allow' },
          ],
        },
      },
    ],
    [
      'storage-pool',
      'config: {size: 9GiB}\nstatus: Created',
      { driver: 'lvm', takeOver: true },
      { driver: 'lvm', takeOver: true, size: '9GiB' },
    ],
    [
      'storage-volume',
      'config: {size: 1GB}\ntype: custom\ncontent_type: filesystem',
      { pool: 'p', member: 'n1' },
      { pool: 'p', member: 'n1', size: '1GB' },
    ],
  ];
  for (const [name, text, stored, want] of taken)
    it(`reads the ${name} ${JSON.stringify(text.slice(0, 70))}`, () =>
      assert.deepEqual(read(name, text, stored).spec, want));

  const refused: readonly (readonly [keyof typeof forms, string, RegExp])[] = [
    [
      'profile',
      'description: x\nresources: {memroy: 2Gi}',
      /f:2: unknown key "memroy" in resources; did you mean "memory"/,
    ],
    ['instance', 'description: x\nresorces: {}', /f:2: unknown key "resorces"; did you mean "resources"/],
    ['profile', 'name: p\ndevics: {}', /f:2: unknown key "devics"; did you mean "devices"/],
    [
      'profile',
      'config:\n  limits.cpu: 1\n  limits.memroy: 1GB',
      /f:3: a profile has no setting .*did you mean limits.memory/,
    ],
    [
      'profile',
      'devices:\n  a:\n    type: nic\n    network: br\n    mut: 1',
      /f:5: device a: the key "mut" .*did you mean mtu/,
    ],
    [
      'profile',
      'devices:\n  a: {type: nic, network: br, parent: x}',
      /f:2: device a: network cannot be combined/,
    ],
    [
      'profile',
      'devices:\n  a: {type: disk, source: "ceph:a/b", path: /a}',
      /f:2: device a: a disk needs a pool/,
    ],
    ['profile', 'config: {limits.cpu: [1]}', /f:1: config.limits.cpu must be a string/],
    ['profile', whole.replace('Profile', 'Instance'), /f:2: kind must be Profile/],
    ['profile', whole.replace('spec', 'spce'), /f:4: unknown key "spce"; did you mean "spec"/],
    ['profile', '- a', /f:1: expected a map/],
    ['cluster', 'config:\n  core.https_address: 10.0.0.1:1', /f:2: core.https_address is member-specific/],
    ['cluster', 'config:\n  core.proxy_http: a:b@squid:1', /f:2: set a proxy that has a password with/],
    ['cluster-group', 'members: [n1]', /f:1: members are stored in each Member/],
    ['network', 'config:\n  bridge.external_interfaces: eth1', /f:2: .* is member-specific/],
    ['network-acl', 'ingress:\n- action: drop\n  source_port: 53', /f:2: source_port needs a protocol/],
  ];
  for (const [name, text, want] of refused)
    it(`refuses the ${name} ${JSON.stringify(text.slice(0, 70))}`, () =>
      assert.throws(() => read(name, text), want));

  it('notes a missing network, and refuses it where instances would lose their NIC', () => {
    const text = 'devices: {a: {type: nic, nictype: macvlan, parent: e0}}';
    const hint = /"muster network create macvlan-e0 --type macvlan parent=e0"/;
    assert.match(read('profile', text).notes.join(), hint);
    assert.throws(() => read('profile', text, {}, { isInUse: true }), hint);
    read('profile', text, { devices: { a: nic('macvlan-e0') } }, { isInUse: true });
  });

  it('finds the key that a refused field came from', () => {
    const { locate } = read('profile', 'name: p\nconfig:\n  user.a: b\n  limits.cpu.priority: 99');
    assert.equal(locate('spec.resources.cpuPriority').line, 4);
  });
});
