import assert from 'node:assert/strict';
import { encodeJoinToken } from '../../../../src/api/formats/join-token.ts';
import type { Prompter } from '../../../../src/cli/init/prompter.ts';
import { formatPreseed } from '../../../../src/cli/init/format-preseed.ts';
import { promptForPlan, type JoinQuestion } from '../../../../src/cli/init/prompt-for-plan.ts';
import type { JoinLookups } from '../../../../src/cli/init/join-lookups.ts';
import { parsePreseed } from '../../../../src/cli/init/parse-preseed.ts';
import { planInit } from '../../../../src/cli/init/plan.ts';
import type { HostSurvey } from '../../../../src/cli/init/survey-host.ts';

type Answers = Readonly<Record<string, string>>;

const host = { name: 'here', address: '192.0.2.9', addresses: ['10.20.3.7'] };
const bareHost: HostSurvey = {
  drivers: ['dir'],
  btrfsDirectory: undefined,
  hasRootZpool: false,
  hasZfsAcls: true,
  hasThinTools: true,
  hasFanKernel: false,
  freeBytes: 60 * 1024 ** 3,
  interfaces: new Map([
    ['br0', 'bridge'],
    ['eth0', 'other'],
  ]),
  isBlockDevice: (file) => file === '/dev/sdb',
};
const allDrivers = { drivers: ['btrfs', 'ceph', 'cephfs', 'dir', 'lvm', 'zfs'] };
const token = encodeJoinToken({
  serverName: 'n2',
  fingerprint: 'ab'.repeat(32),
  addresses: ['192.0.2.1:8443'],
  secret: 'cd'.repeat(32),
  expiresAt: '2030-01-01T00:00:00Z',
});

/** Answers by the first word of the script that the question contains; an unanswered one takes its default. */
function scriptedAsker(answers: Readonly<Record<string, string>>) {
  const problems: string[] = [];
  const told: string[] = [];
  const find = (question: string): string | undefined =>
    Object.entries(answers).find(([part]) => question.includes(part))?.[1];
  const asker: Prompter = {
    async text(question, { byDefault = '', check } = {}) {
      const answer = find(question) ?? byDefault;
      const problem = await check?.(answer);
      if (problem !== undefined) problems.push(problem);
      return answer;
    },
    yesNo: (question, byDefault) => Promise.resolve((find(question) ?? (byDefault ? 'yes' : 'no')) === 'yes'),
    secret: (question) => Promise.resolve(find(question) ?? ''),
    report: (line) => told.push(line),
  };
  return { asker, problems, told };
}

const fingerprint = 'ab'.repeat(32);
const noWays: JoinLookups = {
  fetchFingerprint: () => Promise.resolve(fingerprint),
  fetchToken: () => Promise.reject(new Error('not expected')),
  discoverToken: () => Promise.reject(new Error('not expected')),
};

async function ask(
  answers: Readonly<Record<string, string>>,
  questions: readonly JoinQuestion[] = [],
  ways: Partial<JoinLookups> = {},
  survey: Partial<HostSurvey> = {},
) {
  const { asker, problems, told } = scriptedAsker(answers);
  const lookUpQuestions = () => Promise.resolve(questions);
  const findListeningProblem = (address: string) =>
    Promise.resolve(address === '192.0.2.9:8443' ? undefined : `this host has no address ${address}`);
  const preseed = await promptForPlan({
    asker,
    host,
    lookUpQuestions,
    findListeningProblem,
    survey: { ...bareHost, ...survey },
    ways: { ...noWays, ...ways },
  });
  return { preseed, problems, told };
}

describe('cli/init/prompt-for-plan', () => {
  it('bootstraps a cluster when every default is accepted', async () => {
    const { preseed, problems } = await ask({});
    assert.deepEqual(problems, []);
    assert.deepEqual(preseed.cluster, { enabled: true, serverName: 'here', memberConfig: [] });
    assert.deepEqual(preseed.config, { 'cluster.https_address': '192.0.2.9:8443' });
    assert.deepEqual(preseed.storagePools, [{ name: 'local', driver: 'dir', config: {} }]);
    assert.deepEqual(preseed.networks, [
      { name: 'musterbr0', type: 'bridge', config: { 'ipv4.address': 'auto' } },
    ]);
  });

  it('asks a joining host for its token, and for the per-member settings that the cluster needs', async () => {
    const question = { entity: 'storage-pool', name: 'local', key: 'source', value: '/a' };
    const description = '"source" property for storage pool "local"';
    const answers = { joining: 'yes', 'join token': token, 'Choose "source"': '/b' };
    const { preseed, problems } = await ask(answers, [{ ...question, description }]);
    assert.deepEqual(problems, []);
    assert.deepEqual(preseed.cluster, {
      enabled: true,
      serverAddress: '192.0.2.9:8443',
      clusterToken: token,
      memberConfig: [{ ...question, value: '/b' }],
    });
  });

  it('defaults to the parent interface of another member on a joining host, but not to its disk', async () => {
    const source = { entity: 'storage-pool', name: 'local', key: 'source', value: '/dev/sdb' };
    const parent = { entity: 'network', name: 'lan', key: 'parent', value: 'br0' };
    const questions = [source, parent].map((entry) => ({ ...entry, description: entry.key }));
    const { preseed } = await ask({ joining: 'yes', 'join token': token }, questions);
    assert.deepEqual(preseed.cluster?.memberConfig, [parent]);
  });

  const withMaas = { 'connect to a MAAS': 'yes', 'URL of': 'https://maas.example/MAAS', 'API key': 'a:b:c' };
  const local = (spec: object) => ({ 'StoragePool local': spec });
  const on = (source: string) => ({ members: [{ name: 'here', source }] });
  const profile = (devices: object) => ({
    'Profile default': { description: 'A root disk and a NIC', devices },
  });
  const nic = (network: string) => profile({ eth0: { type: 'nic', nic: { name: 'eth0', network } } });
  const remote = { 'local storage': 'no', 'remote storage': 'yes' };
  const configFile = '/etc/ceph/ceph.conf';
  const fan = { type: 'bridge', bridge: { mode: 'fan' } };
  const outcomes: readonly [
    string,
    Partial<HostSurvey>,
    Answers,
    Readonly<Record<string, object | undefined>>,
  ][] = [
    ['a ZFS pool in a fifth of the free space', allDrivers, {}, local({ driver: 'zfs', size: '12GiB' })],
    [
      'btrfs without zfs, of 5 GiB at least',
      { drivers: ['btrfs', 'dir', 'lvm'], freeBytes: 1 },
      {},
      local({ driver: 'btrfs', size: '5GiB' }),
    ],
    ['30 GiB at most', { ...allDrivers, freeBytes: 2 ** 50 }, {}, local({ driver: 'zfs', size: '30GiB' })],
    [
      'a subvolume on btrfs',
      { ...allDrivers, btrfsDirectory: '/srv/m' },
      {},
      local({ driver: 'btrfs', ...on('/srv/m') }),
    ],
    [
      'a dataset of rpool',
      { ...allDrivers, hasRootZpool: true },
      {},
      local({ driver: 'zfs', takeOver: true, ...on('rpool') }),
    ],
    [
      'a disk',
      allDrivers,
      { 'empty block': 'yes', 'Path to': '/dev/sdb' },
      local({ driver: 'zfs', ...on('/dev/sdb') }),
    ],
    [
      'a volume group that is there',
      allDrivers,
      { backend: 'lvm', 'Create a new': 'no', 'existing LVM': 'vg0' },
      local({ driver: 'lvm', takeOver: true, ...on('vg0') }),
    ],
    [
      'thick LVM without the tools',
      { ...allDrivers, hasThinTools: false },
      { backend: 'lvm', 'Size in': '8' },
      local({ driver: 'lvm', size: '8GiB', lvm: { provisioning: 'Thick' } }),
    ],
    [
      'root disks in Ceph where that is the only pool',
      allDrivers,
      remote,
      {
        'StoragePool local': undefined,
        'StoragePool remote': {
          driver: 'ceph',
          ceph: { configFile, osdPool: 'muster', placementGroups: 32 },
        },
        ...profile({ root: { type: 'disk', disk: { path: '/', pool: 'remote' } } }),
      },
    ],
    [
      'an OSD pool that is there',
      allDrivers,
      { ...remote, 'Create a new CEPH': 'no', 'existing OSD': 'rbd' },
      { 'StoragePool remote': { driver: 'ceph', takeOver: true, ceph: { configFile, osdPool: 'rbd' } } },
    ],
    [
      'CephFS, without root disks',
      allDrivers,
      { ...remote, backend: 'cephfs', 'CEPHFS volume': 'fs/lab' },
      {
        'StoragePool remote': { driver: 'cephfs', cephfs: { configFile, fileSystem: 'fs', path: '/lab' } },
        'Profile default': undefined,
      },
    ],
    ['no remote pool without its tools', {}, remote, { 'StoragePool remote': undefined }],
    [
      'cards on a bridge',
      {},
      { 'use an existing bridge': 'yes', 'Name of the existing bridge': 'br0' },
      { 'Network bridged-br0': { type: 'host-bridge', parent: 'br0' }, ...nic('bridged-br0') },
    ],
    [
      'macvlan NICs on an interface that is not a bridge',
      {},
      { 'use an existing bridge': 'yes', 'Name of the existing bridge': 'eth0' },
      { 'Network macvlan-eth0': { type: 'macvlan', parent: 'eth0' }, ...nic('macvlan-eth0') },
    ],
    [
      'a fan on a kernel of Ubuntu',
      { hasFanKernel: true },
      {},
      { 'Network musterfan0': fan, ...nic('musterfan0') },
    ],
    [
      'a fan over a second network',
      {},
      { 'Fan overlay': 'yes', underlay: '10.20.0.0/16' },
      { 'Network musterfan0': { ...fan, members: [{ name: 'here', tunnelAddress: '10.20.3.7' }] } },
    ],
    [
      'no updates of images',
      {},
      { 'cached images': 'no' },
      { 'Cluster cluster': { imagesAutoUpdateHours: 0 } },
    ],
  ];
  for (const [title, survey, answers, wanted] of outcomes) {
    it(`plans ${title}, from the answers printed as a preseed`, async () => {
      const { preseed, problems } = await ask(answers, [], {}, survey);
      assert.deepEqual(problems, []);
      const plan = planInit(parsePreseed(formatPreseed(preseed)), host);
      assert(plan.kind === 'bootstrap');
      const specs = new Map(
        plan.objects.map((one) => [`${one.kind} ${one.metadata.name}`, 'spec' in one && one.spec]),
      );
      for (const [name, spec] of Object.entries(wanted)) assert.deepEqual(specs.get(name), spec, name);
    });
  }

  it('keeps the key of MAAS and the trust password out of every object', async () => {
    const password = {
      'password authentication': 'yes',
      'Trust password': 'open sesame',
      Again: 'open sesame',
    };
    const plan = planInit((await ask({ ...withMaas, ...password })).preseed, host);
    assert(plan.kind === 'bootstrap');
    assert.deepEqual(
      [plan.maasServer, plan.maasMachine, plan.trustPassword],
      [{ url: 'https://maas.example/MAAS', key: 'a:b:c' }, 'here', 'open sesame'],
    );
    assert.doesNotMatch(JSON.stringify(plan.objects), /a:b:c|sesame/);
  });

  it('aborts if an answer makes it impossible to continue', async () => {
    await assert.rejects(ask({ ...withMaas, 'API key': 'half' }), /no valid answer after 3 attempts/);
    const thin = ask(
      { backend: 'lvm', 'without thin': 'no' },
      [],
      {},
      { ...allDrivers, hasThinTools: false },
    );
    await assert.rejects(thin, /install thin-provisioning-tools/);
  });

  const withPassword = {
    joining: 'yes',
    'join token': 'password',
    'member name': 'n2',
    'existing cluster member': '192.0.2.1',
    'correct fingerprint': 'AB:'.repeat(31) + 'AB',
    'trust password': 'open sesame',
  };

  it('lets a host join with the trust password, which is not sent before the fingerprint is confirmed', async () => {
    const sent: object[] = [];
    const fetchToken: JoinLookups['fetchToken'] = (request) => {
      sent.push(request);
      return sent.length < 3
        ? Promise.reject(new Error('the cluster rejected this password'))
        : Promise.resolve(token);
    };
    const { preseed, told } = await ask(withPassword, [], { fetchToken });
    assert.equal(preseed.cluster?.clusterToken, token);
    const request = { name: 'n2', addressOfMember: '192.0.2.1:8443', fingerprint, password: 'open sesame' };
    assert.deepEqual(sent, [request, request, request]);
    const refusals = told.filter((line) => line === 'That failed: the cluster rejected this password');
    assert.equal(refusals.length, 2);
    assert(told.includes(`Cluster fingerprint: ${fingerprint}`));
    const { 'correct fingerprint': _not, ...unconfirmed } = withPassword;
    await assert.rejects(ask(unconfirmed), /the fingerprint was not confirmed; nothing was sent/);
  });

  it('prompts three times for the address of a reachable member, and then gives up', async () => {
    let asked = 0;
    const fetchFingerprint = (): Promise<string> => {
      asked += 1;
      return Promise.reject(new Error('cannot connect to 192.0.2.1:8443'));
    };
    await assert.rejects(ask(withPassword, [], { fetchFingerprint }), /cannot connect/);
    assert.equal(asked, 3);
  });

  it('looks for another host on the network', async () => {
    const discoverToken = (...found: readonly string[]): Promise<string> => {
      assert.deepEqual(found, ['here', '192.0.2.9:8443']);
      return Promise.resolve(token);
    };
    const answers = { joining: 'yes', 'join token': 'discover' };
    const { preseed } = await ask(answers, [], { discoverToken });
    assert.equal(preseed.cluster?.clusterToken, token);
  });

  const wrong: readonly [Readonly<Record<string, string>>, RegExp][] = [
    [{ 'IP address': '0.0.0.0' }, /other members cannot connect to a wildcard address/],
    [{ 'IP address': '192.0.2.8' }, /this host has no address 192\.0\.2\.8:8443/],
    [{ 'member name': 'Not_a_name' }, /is not a valid member/],
    [{ backend: 'tape' }, /choose one of btrfs, dir, lvm, zfs;/],
    [{ 'empty block': 'yes', 'Path to': '/dev/sdz' }, /\/dev\/sdz is not a block device/],
    [{ 'Size in': '0.5' }, /write something like 20GiB/],
    [{ backend: 'btrfs', 'Create a new': 'no', 'existing BTRFS': 'tank' }, /write an absolute path/],
    [
      { 'use an existing bridge': 'yes', 'Name of the existing bridge': 'br9' },
      /has no br9; it has br0, eth0/,
    ],
    [{ 'Fan overlay': 'yes', underlay: '10.20.0.0/20' }, /a \/16 or \/24/],
    [{ 'Fan overlay': 'yes', underlay: '10.21.0.0/16' }, /no address in 10\.21\.0\.0/],
    [{ ...withMaas, 'URL of': 'maas.example' }, /the URL of a MAAS server looks like/],
    [{ backend: 'dir', Directory: 'relative' }, /write an absolute path/],
    [{ subnet: 'big' }, /write a gateway address/],
    [{ subnet: '10.20.30.1/33' }, /write a gateway address in CIDR notation from \/8 to \/30/],
    [{ joining: 'yes', 'join token': 'rubbish' }, /this is not a join token; .* "muster cluster add NAME"/],
    [{ ...withPassword, 'existing cluster member': '[::]' }, /other members cannot connect to a wildcard/],
    [{ ...withPassword, 'correct fingerprint': 'perhaps' }, /answer yes, no, or with the fingerprint/],
    [{ ...withPassword, 'correct fingerprint': 'cd'.repeat(32) }, /the connection is being intercepted/],
  ];
  for (const [answers, message] of wrong) {
    it(`explains ${JSON.stringify(answers)}`, async () => {
      const { problems } = await ask(answers, [], { fetchToken: () => Promise.resolve(token) }, allDrivers);
      assert.match(problems.join(), message);
    });
  }

  it('prints the answers in a form that is read back unchanged', async () => {
    const { preseed } = await ask({});
    const { source: _source, ...read } = parsePreseed(formatPreseed(preseed));
    assert.deepEqual(read, { ...preseed, clusterGroups: [], storageVolumes: [] });
  });
});
