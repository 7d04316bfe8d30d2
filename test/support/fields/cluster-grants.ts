import assert from 'node:assert/strict';
import { formatTimestamp } from '../../../src/api/formats/timestamp.ts';
import type { InstanceDevice, InstanceSpec } from '../../../src/api/generated/instance.ts';
import { clusterGroups, clusters, instances, networks } from '../../../src/api/generated/resources.ts';
import { clusterName } from '../../../src/api/names.ts';
import { eventually } from '../eventually.ts';
import type { BadValue, FieldCase, Subject, World } from './field-case.ts';
import { ask, create, describeCondition, drawName, inDefault, remove, setCluster } from './world.ts';

/** No member has this much, so an instance that gets its grant touches no host. */
const memory = '4000Gi';
const granted = { before: /^NotAllowed/, after: /^Resolved/ };
const nested = { security: { nesting: true } };

const readResolved =
  (name: string) =>
  async ({ cluster }: World) =>
    describeCondition(await cluster.get(instances, name), 'Resolved');

const createAsking = (name: string, spec: InstanceSpec) => (world: World) =>
  create(world, instances, inDefault(name), {
    spec: {
      ...(spec.type === undefined && { image: 'busybox' }),
      ...spec,
      resources: { ...spec.resources, memory },
    },
  });

function grantCase(
  right: string,
  value: true | readonly string[],
  spec: InstanceSpec,
  bad: readonly BadValue<World>[] = [],
): FieldCase<World> {
  const name = right.toLowerCase();
  return {
    field: `hostAccess.*.${right}`,
    base: { hostAccess: [{ instances: ['default/*'] }] },
    arrange: createAsking(name, spec),
    good: { value, observe: readResolved(name), ...granted },
    bad,
  };
}

const withDevice = (device: InstanceDevice): InstanceSpec => ({ devices: { asked: device } });
const pci = '0000:7f:00.0';
const reversed = [{ value: ['2000-1000'], problem: /"2000-1000" is not an ID/ }];

const createRawNetwork = (name: string) => (world: World) =>
  create(
    world,
    networks,
    { name },
    { spec: { type: 'bridge', raw: { dnsmasq: 'dhcp-option=42,192.0.2.1' } } },
  );
const readReady =
  (name: string) =>
  async ({ cluster }: World) =>
    describeCondition(await cluster.get(networks, name), 'Ready');
const rawGranted = { before: /does not allow/, after: /created on 3/ };

export const grantFields: Subject<World> = {
  title: 'host access',
  kind: 'Cluster',
  name: 'cluster',
  async prepare(world) {
    await setCluster(world);
    return world;
  },
  cases: [
    grantCase(
      'paths',
      ['/srv/shared'],
      withDevice({ type: 'disk', disk: { source: '/srv/shared', path: '/mnt' } }),
    ),
    grantCase(
      'nodes',
      ['/dev/ttyUSB7'],
      withDevice({ type: 'unix-char', unixDevice: { source: '/dev/ttyUSB7' } }),
    ),
    {
      ...grantCase(
        'datasets',
        ['tank/blue'],
        withDevice({ type: 'unix-char', unixDevice: { source: '/dev/zfs', dataset: 'tank/blue' } }),
      ),
      base: { hostAccess: [{ instances: ['default/*'], nodes: ['/dev/zfs'] }] },
    },
    grantCase('gpus', [pci], withDevice({ type: 'gpu', gpu: { pci } })),
    grantCase('pci', [pci], {
      type: 'virtual-machine',
      ...withDevice({ type: 'pci', pci: { address: pci } }),
    }),
    grantCase('usb', ['1234:*'], withDevice({ type: 'usb', usb: { vendorId: '1234', productId: '5678' } })),
    grantCase(
      'tpm',
      true,
      withDevice({ type: 'tpm', tpm: { path: '/dev/tpm0', resourceManagerPath: '/dev/tpmrm0' } }),
    ),
    grantCase(
      'addresses',
      ['tcp:127.0.0.1:8000-8100'],
      withDevice({ type: 'proxy', proxy: { listen: 'tcp:127.0.0.1:8080', connect: 'tcp:127.0.0.1:80' } }),
      [{ value: ['127.0.0.1:8080'], problem: /is not an address such as tcp:/ }],
    ),
    grantCase('hugePages', true, { type: 'virtual-machine', resources: { hugePages: true } }),
    grantCase('nesting', true, nested),
    grantCase('privileged', true, { security: { privileged: true } }),
    grantCase('kernelModules', ['dummy'], { linux: { kernelModules: ['dummy'] } }),
    grantCase('sysctls', ['vm.max_map_count'], { linux: { sysctl: { 'vm.max_map_count': '65530' } } }),
    grantCase('uids', ['1000-1999'], { raw: { idmap: 'uid 1000 1000' } }, reversed),
    grantCase('gids', ['1000-1999'], { raw: { idmap: 'gid 1000 1000' } }, reversed),
    grantCase('rawLxc', true, { raw: { lxc: 'lxc.signal.halt = SIGTERM' } }),
    {
      // A grant may precede its instance, so one for an absent instance is no problem.
      ...grantCase('instances', ['default/instances'], nested),
      base: { hostAccess: [{ instances: ['default/absent'], nesting: true }] },
    },
    {
      field: 'hostAccess.*.instanceUID',
      base: { hostAccess: [{ instances: ['default/later'], nesting: true }] },
      arrange: createAsking('later', nested),
      good: {
        value: 'that-of-an-earlier-one',
        observe: readResolved('later'),
        before: granted.after,
        after: granted.before,
      },
    },
    {
      field: 'hostAccess.*.networks',
      base: { hostAccess: [{ networks: ['absent'], rawDnsmasq: true }] },
      arrange: createRawNetwork('raw1'),
      good: { value: ['raw1'], observe: readReady('raw1'), ...rawGranted },
    },
    {
      field: 'hostAccess.*.rawDnsmasq',
      base: { hostAccess: [{ networks: ['raw2'], rawDnsmasq: false }] },
      arrange: createRawNetwork('raw2'),
      good: { value: true, observe: readReady('raw2'), ...rawGranted },
    },
  ],
};

/** Creates an instance that needs a grant through LXD's API. Returns the instances that have grants afterwards. */
async function createThroughLxd(world: World): Promise<string> {
  const name = drawName();
  const body = { name, source: { type: 'none' }, config: { 'security.nesting': 'true' } };
  const answer = await ask(world, '/1.0/instances', { method: 'POST', body });
  const { operation = '' } = JSON.parse(answer.body) as { operation?: string }; // LXD's format
  if (operation !== '') await ask(world, `${operation}/wait?timeout=8`);
  const { spec } = await world.cluster.get(clusters, clusterName);
  await remove(world, instances, inDefault(name));
  const named = (spec?.hostAccess ?? []).flatMap((grant) => grant.instances ?? []);
  return `${named.join().replace(name, 'new')} ${answer.body}`;
}

export const lxdApiFields: Subject<World> = {
  title: "LXD's API",
  kind: 'Cluster',
  name: 'cluster',
  async prepare(world) {
    // Takes over the list that the API has written, so that the last apply removes it.
    await setCluster(world);
    world.cleanUp.defer(() =>
      setCluster({ ...world, cleanUp: new AsyncDisposableStack() }, { hostAccess: [] }),
    );
    return world;
  },
  cases: [
    {
      field: 'lxdAPI.https',
      good: {
        value: true,
        observe: async (world) => (await ask(world, '/1.0')).status,
        before: /^40\d$/,
        after: /^200$/,
      },
    },
    {
      field: 'lxdAPI.grantIn',
      base: { lxdAPI: { https: true } },
      good: {
        value: ['default'],
        observe: createThroughLxd,
        before: /^(?!.*default\/new)/,
        after: /default\/new/,
      },
    },
    {
      field: 'hostAccess.*.automaticSince',
      base: {
        lxdAPI: { https: true, grantIn: ['default'] },
        hostAccess: [{ instances: ['default/gone'], nesting: true }],
      },
      good: {
        value: formatTimestamp(0),
        observe: createThroughLxd,
        before: /^default\/gone,default\/new /,
        after: /^default\/new /,
      },
    },
  ],
};

const cpuBaselines = [{ model: 'Westmere' }];
const needsRestart = {
  observe: async ({ cluster }: World) => describeCondition(await cluster.get(instances, 'vm'), 'Prepared'),
  before: /^Prepared/,
  after: /^RestartNeeded.*cpuBaselines/,
};

export const cpuFields: Subject<World> = {
  title: 'CPU baselines',
  kind: 'Cluster',
  name: 'cluster',
  base: { cpuBaselines },
  async prepare(world) {
    await create(world, clusterGroups, { name: 'empty' }, { spec: {} });
    await setCluster(world, { cpuBaselines });
    const spec = { type: 'virtual-machine', resources: { memory: '256Mi' }, boot: { stopSeconds: 1 } };
    await create(world, instances, inDefault('vm'), { spec });
    await eventually('a VM', 90_000, async () => {
      const { status } = await world.cluster.get(instances, 'vm');
      assert.equal(status?.state, 'Running', JSON.stringify(status));
    });
    return world;
  },
  cases: [
    {
      field: 'cpuBaselines.*.model',
      good: { value: 'Nehalem', ...needsRestart },
      bad: [{ value: 'Westmer', problem: /spec\.cpuBaselines: on n\d, QEMU has no .* Westmer;/ }],
    },
    {
      field: 'cpuBaselines.*.flags',
      good: { value: ['-aes', '+sse4.2'], ...needsRestart },
      bad: [{ value: ['+warp'], problem: /QEMU has no .* warp;/ }],
    },
    {
      field: 'cpuBaselines.*.clusterGroup',
      good: { value: 'empty', ...needsRestart },
      bad: [{ value: 'absent', problem: /cluster group "absent" does not exist/ }],
    },
  ],
};
