import {
  type HostExpectation,
  type ExpectationGroup,
  expectLinkProperty,
} from '../../../drift/expectation.ts';
import type { Command, CommandRunner } from '../../../exec/command.ts';
import { HostError, isHostError } from '../../../exec/host-error.ts';
import { loadModule } from '../../../exec/load-module.ts';
import { expectOwnBridge } from '../expect-own-bridge.ts';

// Once loaded, br_netfilter filters all bridges of the host by default, including those that Muster does not manage.
const spareOthersScript =
  'for switch in /proc/sys/net/bridge/bridge-nf-call-*; do echo 0 >"$switch" || exit; done';

/** Makes br_netfilter pass the traffic within this bridge to the rules of the inet family. */
export async function enableBridgeNetfilter(
  commands: CommandRunner,
  bridge: string,
  signal: AbortSignal,
): Promise<void> {
  const state = await loadModule(commands, 'br_netfilter', signal);
  if (state === 'missing')
    throw new HostError(
      'NotSupported',
      `filtering within bridge ${bridge}: ACLs require the kernel module br_netfilter`,
    );
  if (state === 'loaded') await commands.run({ program: 'sh', args: ['-c', spareOthersScript] }, signal);
  await commands.run(setFiltering(bridge, '1'), signal);
}

export function disableBridgeNetfilter(
  commands: CommandRunner,
  bridge: string,
  signal: AbortSignal,
): Promise<void> {
  return ignoreFailure(commands.run(setFiltering(bridge, '0'), signal));
}

function setFiltering(bridge: string, value: '0' | '1'): Command {
  const switches = ['nf_call_iptables', value, 'nf_call_ip6tables', value];
  return { program: 'ip', args: ['link', 'set', 'dev', bridge, 'type', 'bridge', ...switches] };
}

/**
 * Enables hairpin mode. br_netfilter keeps a connection from an instance to a forward within the bridge, which by default
 * sends nothing back out of the incoming port. A port that does not exist now gets it when its instance is ready again.
 */
export async function allowHairpins(
  commands: CommandRunner,
  ports: readonly string[],
  signal: AbortSignal,
): Promise<void> {
  if (ports.length === 0) return;
  const text = ports.map((port) => `link set dev ${port} type bridge_slave hairpin on\n`).join('');
  await ignoreFailure(
    commands.run({ program: 'ip', args: ['-force', '-batch', '-'], input: { kind: 'text', text } }, signal),
  );
}

/** Returns what `enableBridgeNetfilter` and `allowHairpins` have set. */
export function expectNetfilterAndHairpin(
  bridge: string,
  isFiltered: boolean,
  hairpins: readonly string[],
): readonly ExpectationGroup[] {
  const filtering = ['nf_call_iptables', 'nf_call_ip6tables'].map((name) =>
    expectLinkProperty(
      bridge,
      `setting ${name}`,
      ({ linkinfo }) => linkinfo?.info_data?.[name] !== 0,
      `type bridge ${name} 1`,
    ),
  );
  const ports = hairpins.map((port): HostExpectation => ({
    what: `the hairpin mode of ${port}`,
    link: port,
    isMet: async (state) => (await state.links()).get(port)?.linkinfo?.info_slave_data?.['hairpin'] !== false,
    fix: `ip link set dev ${port} type bridge_slave hairpin on`,
  }));
  return [isFiltered ? [expectOwnBridge(bridge), ...filtering] : [], ports];
}

/**
 * A new target may have the address of a deleted instance, or may have moved. Without its neighbor entry, the first connection
 * resolves the address again, and the reply also updates the forwarding databases of the bridge and the tunnel.
 * Deleting an entry also drops the packets that wait for it.
 */
export async function flushNeighborEntries(
  commands: CommandRunner,
  bridge: string,
  addresses: readonly string[],
  signal: AbortSignal,
): Promise<void> {
  if (addresses.length === 0) return;
  const text = addresses.map((address) => `neigh del ${address} dev ${bridge}\n`).join('');
  // The command also fails if there is no entry.
  await ignoreFailure(
    commands.run({ program: 'ip', args: ['-force', '-batch', '-'], input: { kind: 'text', text } }, signal),
  );
}

/** A forward's mapping from a listen address to a target. */
export interface ForwardMapping {
  readonly listen: string;
  readonly target: string;
}

/**
 * Deletes stale conntrack entries. The kernel keeps a connection's first translation, and a UDP flow lasts while its client
 * sends. TCP connections to a removed target may continue, unless the listen address is no longer served.
 */
export async function deleteConntrackEntries(
  commands: CommandRunner,
  before: readonly ForwardMapping[],
  now: { readonly flows: readonly ForwardMapping[]; readonly listens: ReadonlySet<string> },
  signal: AbortSignal,
): Promise<void> {
  const kept = new Set(now.flows.map(({ listen, target }) => `${listen} ${target}`));
  const served = new Set(before.map(({ listen }) => listen));
  const gone = before.filter(({ listen, target }) => !kept.has(`${listen} ${target}`));
  // Flows that began before the forward existed were not translated at all.
  const untranslated = [...new Set(now.flows.map(({ listen }) => listen))].filter((one) => !served.has(one));
  for (const { listen, target } of [...gone, ...untranslated.map((one) => ({ listen: one, target: one }))]) {
    const which = [
      '--orig-dst',
      listen,
      '--reply-src',
      target,
      ...(now.listens.has(listen) ? ['-p', 'udp'] : []),
    ];
    // The command also fails if there is nothing to delete.
    await ignoreFailure(commands.run({ program: 'conntrack', args: ['-D', ...which] }, signal));
  }
}

async function ignoreFailure(run: Promise<unknown>): Promise<void> {
  await run.catch((error: unknown) => {
    if (!isHostError(error)) throw error;
  });
}
