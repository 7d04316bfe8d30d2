import assert from 'node:assert/strict';
import { readdir, readFile } from 'node:fs/promises';
import path from 'node:path';
import { describeNetwork } from '../../../scripts/lab/spec.ts';
import { networkZones } from '../../../src/api/generated/resources.ts';
import { eventually } from '../eventually.ts';
import type { Subject, World } from './field-case.ts';
import { ask, create, listOpenPorts, runOn, setCluster } from './world.ts';

const zonePort = 8853;
const inUse = /spec\.wireGuardPort: on n\d/;

export const portFields: Subject<World> = {
  title: 'ports',
  kind: 'Cluster',
  name: 'cluster',
  async prepare(world) {
    const spec = { nameservers: ['ns.example.test'], peers: [{ name: 'ns', address: '127.0.0.1' }] };
    await create(world, networkZones, { name: 'example.test' }, { spec });
    await setCluster(world);
    await eventually('zone server', 30_000, async () =>
      assert.deepEqual(await listOpenPorts(world, 2, [zonePort]), [zonePort]),
    );
    return world;
  },
  cases: [
    {
      field: 'zonePort',
      good: {
        value: 8854,
        observe: (world) => listOpenPorts(world, 2, [zonePort, 8854]),
        before: /^\[8853]/,
        after: /^\[8854]/,
      },
      bad: [{ value: 8443, problem: /spec\.zonePort: on n\d.*8443/ }],
    },
    {
      field: 'tunnelEncryption',
      good: {
        value: 'wireguard',
        observe: (world) => listOpenPorts(world, 2, [51_821]),
        before: /^\[]/,
        after: /51821/,
      },
      bad: [{ value: 'wireguard', alongside: { wireGuardPort: zonePort }, problem: inUse }],
    },
    {
      field: 'wireGuardPort',
      base: { tunnelEncryption: 'wireguard' },
      good: {
        value: 51_822,
        observe: (world) => listOpenPorts(world, 2, [51_821, 51_822]),
        before: /^\[51821]/,
        after: /^\[51822]/,
      },
      bad: [{ value: zonePort, problem: inUse }],
    },
  ],
};

const inLab = ({ cluster }: World, host: number): string => `${describeNetwork(cluster.lab.spec)}.${host}`;

/** Returns the hosts and ports, out of those that the cases use, at which the API answers. */
async function listServed(world: World, candidates: readonly (readonly [number, number])[]): Promise<string> {
  const sockets = (await Promise.all([1, 2, 3].map((member) => runOn(world, member, 'ss -Hlnt')))).join('');
  const open = candidates.filter(([host, port]) => sockets.includes(`${inLab(world, host)}:${port} `));
  for (const [host, port] of open) {
    const { status } = await ask(world, '/livez', { server: `https://${inLab(world, host)}:${port}` });
    assert.equal(status, 200);
  }
  return open.map((one) => one.join(':')).join(' ');
}

async function readKeepalivedConfig({ cluster }: World): Promise<string> {
  const directory = path.join(cluster.lab.member(2).dataDirectory, 'virtual-address');
  const files = (await readdir(directory)).filter((file) => file.endsWith('.conf'));
  return (await Promise.all(files.map((file) => readFile(path.join(directory, file), 'utf8')))).join('');
}

export const virtualAddressFields: Subject<World> = {
  title: 'the virtual address',
  kind: 'Cluster',
  name: 'cluster',
  base: (world) => ({ virtualAddress: { address: inLab(world, 100) } }),
  async prepare(world) {
    for (const member of [1, 2, 3]) {
      await runOn(world, member, 'ip link add spare0 up type veth peer name spare1');
      await runOn(world, member, 'ip link set spare1 up');
      await runOn(world, member, 'ip link add down0 type veth peer name down1');
      await runOn(world, member, `ip address add 192.0.2.${member}/24 dev spare0`);
      world.cleanUp.defer(async () => {
        for (const link of ['spare0', 'down0']) await runOn(world, member, `ip link delete ${link}`);
      });
    }
    // The zone server occupies a port on every member.
    await portFields.prepare(world);
    return world;
  },
  cases: [
    {
      field: 'virtualAddress.address',
      good: {
        value: (world) => inLab(world, 101),
        observe: (world) =>
          listServed(world, [
            [100, 8443],
            [101, 8443],
          ]),
        before: /^100:8443$/,
        after: /^101:8443$/,
      },
      bad: [
        { value: 'abc', refused: /write an IPv4 or IPv6 address/ },
        { value: (world) => inLab(world, 12), refused: /address of member n2/ },
        { value: '198.51.100.7', problem: /no member can hold it.*subnet/ },
      ],
    },
    {
      field: 'virtualAddress.port',
      good: {
        value: 9443,
        observe: (world) =>
          listServed(world, [
            [100, 8443],
            [100, 9443],
          ]),
        before: /^100:8443$/,
        after: /^100:9443$/,
      },
      bad: [{ value: zonePort, problem: /spec\.virtualAddress\.port: .*in use/ }],
    },
    {
      field: 'virtualAddress.interface',
      good: {
        value: 'spare0',
        observe: readKeepalivedConfig,
        before: /interface "?eth0/,
        after: /interface "?spare0/,
      },
      bad: [
        { value: 'absent0', problem: /no member can hold it.*no interface absent0/ },
        { value: 'down0', problem: /no member has taken it/ },
      ],
    },
    {
      field: 'virtualAddress.routerID',
      good: {
        value: 77,
        observe: readKeepalivedConfig,
        before: /virtual_router_id 51/,
        after: /virtual_router_id 77/,
      },
    },
  ],
};
