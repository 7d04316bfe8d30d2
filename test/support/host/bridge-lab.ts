import { execFileSync, spawnSync } from 'node:child_process';
import { chmodSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Network } from '../../../src/api/generated/network.ts';
import { systemClock as clock } from '../../../src/base/clock.ts';
import type { CommandRunner } from '../../../src/hostagent/exec/command.ts';
import { createBridgeDriver } from '../../../src/hostagent/network/bridge/bridge-driver.ts';
import { buildNetworkSpec } from '../../../src/hostagent/network/build-network-spec.ts';
import type { NetworkHost } from '../../../src/hostagent/network/driver.ts';
import { planNetwork, planNetworkRemoval } from '../../../src/hostagent/network/plan.ts';
import { neverAborted as signal } from '../build-objects.ts';

export type BridgeLab = ReturnType<typeof openBridgeLab>;

/**
 * The real driver of bridges on hosts that are no more than namespaces: m1 has 192.0.2.1 and 2001:db8::1 on `eth0`, and so on.
 * A second wire, `lan0`, has no addresses.
 */
export function openBridgeLab(commands: CommandRunner, count: number) {
  const directory = mkdtempSync(join(tmpdir(), 'bridges-'));
  chmodSync(directory, 0o711);
  const spaceOf = (name: string): string => `mt-br${process.pid}-${name}`;
  const enter = (name: string): string => `--net=/run/netns/${spaceOf(name)}`;
  const run = (name: string, script: string): string =>
    execFileSync('nsenter', [enter(name), 'sh', '-ec', script], { encoding: 'utf8' });
  const spaces: string[] = [];
  const addSpace = (name: string): void => {
    execFileSync('ip', ['netns', 'add', spaceOf(name)]);
    spaces.push(name);
    run(name, 'ip link set lo up; echo 0 >/proc/sys/net/ipv6/conf/default/accept_dad');
  };
  addSpace('wires');
  run('wires', 'for wire in eth0 lan0; do ip link add $wire up type bridge; done');
  const hosts = Array.from({ length: count }, (_, index) => openHost(index + 1));

  function openHost(number: number) {
    const name = `m${number}`;
    addSpace(name);
    run(
      'wires',
      `for wire in eth0 lan0; do ip link add $wire${name} up master $wire type veth peer name $wire netns ${spaceOf(name)}; done`,
    );
    run(
      name,
      `ip addr add 192.0.2.${number}/24 dev eth0; ip addr add 2001:db8::${number}/64 dev eth0; ip link set eth0 up`,
    );
    const portsDirectory = join(directory, `${name}-ports`);
    const driver = createBridgeDriver({
      clock,
      portsDirectory,
      directory: join(directory, name),
      commands: {
        run: (command, given) =>
          commands.run(
            { ...command, program: 'nsenter', args: [enter(name), command.program, ...command.args] },
            given,
          ),
      },
    });
    const plan = async (network: Network) => {
      const spec = buildNetworkSpec(network, name);
      return planNetwork(spec, driver.render(spec), await driver.observe(spec, signal));
    };
    return {
      name,
      plan,
      listFiles: () => readdirSync(join(directory, name)),
      async keep(network: Network): Promise<void> {
        for (const step of await plan(network))
          await driver.apply(buildNetworkSpec(network, name), step, signal);
      },
      async remove(network: Network): Promise<void> {
        const spec = buildNetworkSpec(network, name);
        for (const step of planNetworkRemoval(await driver.observe(spec, signal), spec.uid))
          await driver.apply(spec, step, signal);
      },
      /** A namespace by the name of the NIC, whose `eth0` is up and has no IPv4 address yet. */
      async plug(network: Network, host: NetworkHost): Promise<void> {
        const spec = buildNetworkSpec(network, name);
        await driver.apply(spec, { action: 'putHost', host, network: spec }, signal);
        addSpace(host.id);
        run(
          name,
          `ip link add ${host.id} mtu ${spec.mtu} type veth peer name eth0 mtu ${spec.mtu} address ${host.hwaddr} netns ${spaceOf(host.id)}
          nft -f ${join(portsDirectory, host.id)}; ip link set ${host.id} master ${spec.interface} up`,
        );
        run(host.id, 'ip link set eth0 up');
      },
      unplug: (id: string) => run(name, `ip link delete ${id}`),
    };
  }

  return {
    hosts,
    run,
    succeeds: (name: string, script: string): boolean =>
      spawnSync('nsenter', [enter(name), 'sh', '-ec', script]).status === 0,
    [Symbol.dispose](): void {
      for (const name of spaces)
        spawnSync('sh', ['-c', 'ip netns pids "$0" | xargs -r kill -9; ip netns delete "$0"', spaceOf(name)]);
      rmSync(directory, { recursive: true, force: true });
    },
  };
}
