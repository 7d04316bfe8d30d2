import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import type { Instance, InstanceDeviceNic } from '../../../src/api/generated/instance.ts';
import type { Network } from '../../../src/api/generated/network.ts';
import { musterApiVersion as apiVersion } from '../../../src/api/meta.ts';
import { createNicDriver } from '../../../src/hostagent/device/nic-driver.ts';
import { isProblem } from '../../../src/hostagent/device/attach-device.ts';
import type { ResolvedNic } from '../../../src/hostagent/device/driver.ts';
import { resolveNic } from '../../../src/hostagent/device/nic.ts';
import type { Host } from '../../../src/hostagent/host/host.ts';
import type { VolumeImage } from '../../../src/hostagent/storage/driver.ts';
import { buildNetworkSpec } from '../../../src/hostagent/network/build-network-spec.ts';
import { planNicDhcpAndRules, planNetwork } from '../../../src/hostagent/network/plan.ts';
import { neverAborted as signal } from '../build-objects.ts';

export type ParentLab = Awaited<ReturnType<typeof openParentLab>>;

export function buildNetwork(name: string, spec: Network['spec']): Network {
  return { apiVersion, kind: 'Network', metadata: { name, uid: `uid-${name}` }, spec };
}

export function buildNic(
  owner: string,
  network: Network,
  nic: Partial<InstanceDeviceNic> = {},
  spec: Instance['spec'] = {},
): ResolvedNic {
  const metadata = { name: owner, namespace: 'default', uid: owner };
  const instance: Instance = { apiVersion, kind: 'Instance', metadata, spec };
  const nicInfo = resolveNic(
    instance,
    nic.name ?? 'eth0',
    { network: network.metadata.name, ...nic },
    network,
    undefined,
    'm1',
  );
  return 'reason' in nicInfo ? assert.fail(nicInfo.message) : nicInfo;
}

/** What the agents do with the real drivers, step by step. `run` is a shell in the host's network. */
export async function openParentLab(host: Host, image: VolumeImage, run: (script: string) => string) {
  const { instances, storage, places } = host;
  const pool = { name: 'lab', uid: 'lab', source: join(places.pools, 'lab') };
  await storage.dir.apply(pool, { action: 'createPool' }, signal);
  const nics = createNicDriver(host.networks, 'm1', () => Promise.resolve());
  const driverOf = ({ spec }: Network) => host.networks[spec.type] ?? assert.fail();
  const pidOf = async (name: string) => (await instances.observe(`default_${name}`, signal))?.pid ?? 0;
  async function attach(nic: ResolvedNic) {
    const answer = await nics.attach(nic, signal);
    return isProblem(answer) ? assert.fail(answer.message) : answer;
  }
  const plugAttached = (
    owner: string,
    { spec }: ResolvedNic,
    attachments: Awaited<ReturnType<typeof attach>>,
  ) => instances.apply({ action: 'plug', name: `default_${owner}`, device: spec, attachments }, signal);
  mkdirSync(places.networks, { recursive: true });
  return {
    run,
    pidOf,
    attach,
    /** One pass of the network's agent. */
    async keep(network: Network, ...nicInfos: readonly ResolvedNic[]): Promise<void> {
      const driver = driverOf(network);
      const spec = buildNetworkSpec(network, 'm1');
      const observed = await driver.observe(spec, signal);
      const hosts = nicInfos.map((nic) => nic.host);
      for (const step of [
        ...planNetwork(spec, driver.render(spec), observed),
        ...planNicDhcpAndRules(spec, hosts, observed),
      ])
        await driver.apply(spec, step, signal);
    },
    remove: (network: Network) =>
      driverOf(network).apply(buildNetworkSpec(network, 'm1'), { action: 'deleteNetwork' }, signal),
    async start(owner: string, ...nicInfos: readonly ResolvedNic[]): Promise<void> {
      const name = `default_${owner}`;
      const from = { kind: 'image', digest: `sha256:${'0'.repeat(64)}`, image } as const;
      await storage.dir.apply(pool, { action: 'createVolume', volume: { name, from } }, signal);
      const { rootfs = '' } =
        (await storage.dir.observe(pool, signal)).volumes.find((one) => one.name === name) ?? {};
      // Its NICs get their addresses by hand, which a DHCP client that starts a moment later would take away.
      execFileSync('sed', ['-i', '/udhcpc/d', join(rootfs, 'etc/inittab')]);
      const devices = nicInfos.map(({ spec }) => spec);
      const spec = {
        name,
        uid: owner,
        epoch: 1,
        hostname: owner,
        rootfs,
        environment: {},
        limits: {},
        devices,
      };
      await instances.apply({ action: 'define', spec }, signal);
      const attached = await Promise.all(
        nicInfos.map(async (nic) => [nic.spec.id, await attach(nic)] as const),
      );
      await instances.apply({ action: 'start', name, attachments: Object.fromEntries(attached) }, signal);
    },
    plugAttached,
    plug: async (owner: string, nic: ResolvedNic) => plugAttached(owner, nic, await attach(nic)),
    unplug: (owner: string, { spec }: ResolvedNic) =>
      instances.apply({ action: 'unplug', name: `default_${owner}`, device: spec }, signal),
    kill: (owner: string) => instances.apply({ action: 'kill', name: `default_${owner}` }, signal),
    /** With the host's programs, in the container's network. */
    inside: async (owner: string, script: string): Promise<string> =>
      execFileSync('nsenter', ['-t', `${await pidOf(owner)}`, '-n', 'sh', '-ec', script], {
        encoding: 'utf8',
      }),
    /** All that NICs and their networks could leave behind. */
    takeStock: (): readonly string[] => [
      ...run(
        `ip -o link | awk '{ sub(/@.*/, "", $2); print $2, $5 }' | sort
        ip -br link | awk '{ print $3 }' | sort; ip neigh show proxy; ip route show table all proto 179; nft list tables`,
      ).split('\n'),
      ...readdirSync(places.ports),
      ...readdirSync(places.networks),
    ],
  };
}

/** Prints `yes` or `no`. */
export function ping(to: string, options = ''): string {
  return `ping -c1 -W2 ${options} ${to} >/dev/null 2>&1 && echo -n yes || echo -n no`;
}
