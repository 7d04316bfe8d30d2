import assert from 'node:assert/strict';
import type { HostDisk } from '../../../../src/api/cluster/host-resources.ts';
import { validateSetup } from '../../../../src/cli/cloud/validate-setup.ts';
import { promptForSetup } from '../../../../src/cli/cloud/prompt-for-setup.ts';
import { formatPlan, planCloud } from '../../../../src/cli/cloud/plan.ts';
import { parseCloudPreseed } from '../../../../src/cli/cloud/preseed.ts';
import type { CloudHost, CloudInventory } from '../../../../src/cli/cloud/survey.ts';
import { setupFromPreseed } from '../../../../src/cli/cloud/setup-from-preseed.ts';
import type { CloudSetup } from '../../../../src/cli/cloud/setup.ts';
import type { Prompter } from '../../../../src/cli/init/prompter.ts';
import {
  buildCeph,
  buildCephDisk,
  buildNetwork,
  buildPool,
  buildProfile,
} from '../../../support/build-objects.ts';

function disk(name: string, gibibytes: number, differences: Partial<HostDisk> = {}): HostDisk {
  const path = `/dev/disk/by-id/${name}`;
  const marks = { type: 'sata', model: '', serial: '', isRemovable: false, isWhole: true };
  return { path, names: [`/dev/${name}`, path], sizeBytes: gibibytes * 1024 ** 3, ...marks, ...differences };
}

function host(name: string, differences: Partial<CloudHost> = {}): CloudHost {
  return {
    name,
    disks: [
      ...[
        disk('sda', 50, { inUse: 'it is mounted' }),
        disk('sdb', 900),
        disk('sdc', 200),
        disk('sdd', 900, { content: 'gpt' }),
      ],
      ...[
        disk('sdd1', 800, { isWhole: false, partOf: '/dev/sdd' }),
        disk('sde', 30, { type: 'usb' }),
        disk('sdf', 1),
      ],
    ],
    interfaces: [
      { name: 'eth0', isBridge: false, addresses: ['10.250.250.5/24'] },
      { name: 'eth1', isBridge: false, addresses: [] },
    ],
    programs: {
      btrfs: '6.2',
      ceph: '18.2.7',
      cephfs: '18.2.7',
      rbd: '18.2.7',
      ovn: '25.03.0',
      'ovn-central': '25.03.0',
    },
    ...differences,
  };
}

function surveyOf(differences: Partial<CloudInventory> = {}): CloudInventory {
  const devices = {
    root: { type: 'disk', disk: { path: '/', pool: 'local' } },
    eth0: { type: 'nic', nic: { network: 'musterbr0' } },
  } as const;
  const freeProfile = buildProfile('default', { spec: { devices } });
  return {
    members: [],
    ceph: undefined,
    cephDisks: [],
    pools: [],
    networks: [],
    hosts: [host('a')],
    freeProfile,
    ...differences,
  };
}

/** The plan, or what is wrong. */
function evaluate(desired: CloudSetup, survey: CloudInventory): string {
  return (
    validateSetup(desired, survey).join('\n') ||
    formatPlan(planCloud(desired, survey)).replaceAll(/^ +/gm, '')
  );
}

/** Takes the default where it is told nothing. */
function answering(answers: Readonly<Record<string, string>>, asked: string[] = []): Prompter {
  const find = (question: string): string | undefined => {
    asked.push(question);
    return Object.entries(answers).find(([start]) => question.startsWith(start))?.[1];
  };
  return {
    async text(question, { byDefault, check } = {}) {
      const answer = find(question) ?? byDefault ?? assert.fail(question);
      assert.equal(await check?.(answer), undefined);
      return answer;
    },
    yesNo: (question, byDefault) => Promise.resolve((find(question) ?? (byDefault ? 'yes' : 'no')) === 'yes'),
    secret: () => assert.fail(),
    report: () => undefined,
  };
}

describe('cli/cloud: the setup prompts', () => {
  it('suggest the empty, unpartitioned internal disks, and the unused interface', async () => {
    const survey = surveyOf();
    const desired = await promptForSetup(
      answering({ 'IPv4 gateway': '192.0.2.1/24', 'Free uplink addresses': '192.0.2.9-192.0.2.20' }),
      survey,
      true,
    );
    assert.deepEqual(evaluate(desired, survey).trimEnd().split('\n'), [
      'format /dev/disk/by-id/sdc of a (200.0GiB) for pool local-disk (btrfs)',
      'format /dev/disk/by-id/sdb of a (900.0GiB) for Ceph',
      'create StoragePool local-disk: btrfs on a',
      'create CephCluster ceph: it does NOT survive the loss of its disk until three members have disks',
      'create StoragePool remote: ceph',
      'create StoragePool remote-fs: cephfs',
      'create Network uplink: eth1 of a',
      'create Network default: OVN, with the uplink uplink',
      'change Profile default: a root disk in the pool "remote" and a NIC on "default"',
    ]);
  });

  it('use a bridge as the uplink if no interface is named, in a subnet that no member has', async () => {
    const survey = surveyOf();
    const { changes } = planCloud(
      await promptForSetup(answering({ 'Uplink interface': 'none' }), survey, true),
      survey,
    );
    assert.match(
      JSON.stringify(changes.find(({ name }) => name === 'uplink')?.spec),
      /"bridge".*10\.250\.251\.1\/24/,
    );
  });

  it('ask only about a newly added member', async () => {
    const asked: string[] = [];
    const survey = surveyOf({
      hosts: [host('a'), host('b')],
      ceph: buildCeph(),
      cephDisks: [buildCephDisk('a1')],
      freeProfile: undefined,
      pools: [
        buildPool('local-disk', { spec: { driver: 'btrfs', members: [{ name: 'a' }] } }),
        buildPool('remote', { spec: { driver: 'ceph', ceph: { managed: true } } }),
      ],
      networks: [
        buildNetwork('uplink', { spec: { type: 'physical', members: [{ name: 'a', parent: 'eth1' }] } }),
        buildNetwork('default', { spec: { type: 'ovn' } }),
      ],
    });
    const plan = evaluate(await promptForSetup(answering({}, asked), survey, false), survey);
    assert.deepEqual(
      asked.map((question) => / of b\b/.test(question)),
      [true, true, true],
    );
    assert.match(
      plan,
      /^format \S*sdc of b.*\nformat \S*sdb of b.*\nchange StoragePool local-disk: btrfs on b\nchange Network uplink: eth1 of b\n$/,
    );
  });
});

describe('cli/cloud: a preseed', () => {
  const run = (text: string, survey = surveyOf()): string => {
    try {
      return evaluate(setupFromPreseed(parseCloudPreseed(text), survey), survey);
    } catch (error) {
      return String(error);
    }
  };
  const ofA = (system: string, rest = ''): string => `systems: [{ name: a, ${system} }]\n${rest}`;
  const forCeph = (...disks: readonly string[]): string =>
    ofA(`storage: { ceph: [${disks.map((one) => `{ path: ${one} }`).join()}] }`);
  const uplink = (ovn: string): string => ofA('ovn_uplink_interface: eth1', `ovn: { ${ovn} }`);
  const older = (programs: object) =>
    surveyOf({ hosts: [host('a'), host('b', { programs: { ...host('').programs, ...programs } })] });

  const cases: readonly (readonly [string, RegExp, CloudInventory?])[] = [
    ['{}', /systems is missing/],
    ['systems: [{ name: a }, { name: a }]', /names a twice/],
    ['systems: [{ name: z }]', /z in the preseed is not an/],
    [ofA('storge: {}'), /unknown key "storge" in systems\[0\]; did you mean "storage"/],
    [ofA('', 'session_passphrase: foo'), /16 characters/],
    ['session_passphrase: hunter2hunter2hunter2\n x: [', /^(?![^]*hunter2)[^]*invalid YAML/],
    [forCeph('/dev/sdx'), /a has no disk \/dev\/sdx/],
    [forCeph('/dev/sda, wipe: true'), /is not available: it is mounted/],
    [forCeph('/dev/sdd'), /contains gpt/],
    [forCeph('/dev/sdd, wipe: true'), /^WIPE the gpt on/],
    [forCeph('/dev/sdd, wipe: true', '/dev/sdd1'), /together with one of its partitions/],
    [forCeph('/dev/sdb', '/dev/disk/by-id/sdb'), /listed twice/],
    [
      'systems: [{ name: a }, { name: b }]\nstorage: { ceph: [{ find: type == sata }] }',
      /of b is the same disk that a sees/,
      surveyOf({ hosts: ['a', 'b'].map((name) => host(name, { disks: [disk('wwn-0x1', 9)] })) }),
    ],
    [forCeph('/dev/sdf'), /2 GiB are required/],
    [forCeph('/dev/sdb, encrypt: true'), /does not encrypt/],
    [forCeph('/dev/sdb'), /b has rbd 15.2.1, but 16.2/, older({ rbd: '15.2.1' })],
    [
      forCeph('/dev/sdb'),
      /same release of Ceph, and a has 18.2.7, b has 16.2.15/,
      older({ ceph: '16.2.15' }),
    ],
    [ofA('', 'ovn: {}'), /b lacks ovn: install muster-cloud/, older({ ovn: undefined })],
    [forCeph('/dev/sdb'), /the pool remote already exists/, surveyOf({ pools: [buildPool('remote')] })],
    [`${forCeph('/dev/sdb')}ceph: { public_network: 10.9.0.0/24 }`, /a has no address in 10.9.0.0\/24/],
    [
      ofA('', 'storage: { ceph: [{ find: size > 100GiB && type == sata }] }'),
      /^format \S*sdc.*\nformat \S*sdb.*\ncreate/,
    ],
    [
      ofA(
        '',
        'storage: { local: [{ find: type != usb && size > 2GiB }], ceph: [{ find: id == sdb || id == sdc }] }',
      ),
      /sdc.*local-disk.*\n.*sdb.*Ceph\ncreate/,
    ],
    [ofA('', 'storage: { ceph: [{ find: type == nvme }] }'), /finds 0 empty disks on a/],
    [ofA('', 'storage: { ceph: [{ find: colour == red }] }'), /"colour == red" is invalid/],
    [
      ofA('', 'storage: { ceph: [{ find: size > 100GiB, find_max: 1 }] }'),
      /^create StoragePool remote/,
      surveyOf({ ceph: buildCeph(), cephDisks: [buildCephDisk('asdc')] }),
    ],
    [uplink(''), /needs an IPv4 or an IPv6 gateway/],
    [uplink('ipv4_gateway: 192.0.2.1'), /not an address with a prefix/],
    [uplink('ipv4_gateway: 192.0.2.1/24, ipv4_range: 192.0.3.1-192.0.3.9'), /not within the subnet/],
    [uplink('ipv4_gateway: 192.0.2.1/24, ipv4_range: 192.0.2.1-192.0.2.9'), /includes 192.0.2.1/],
    [
      ofA('ovn_uplink_interface: eth0', 'ovn: { ipv6_gateway: "2001:db8::1/64" }'),
      /eth0 of a has an address/,
    ],
  ];
  for (const [text, want, survey] of cases) it(want.source, () => assert.match(run(text, survey), want));
});
