// OVN's own tunnels carry only its logical networks. This bridge joins the members through the same Geneve port, under a
// key of its own, so that they can probe the path.
import { isAccessible } from '../../base/is-accessible.ts';
import { canonicalIp } from '../../base/net/canonical-ip.ts';
import { sha256Hex } from '../../base/sha256-hex.ts';
import { expectAddress, expectLink, expectSysctl, expectUp } from '../drift/expectation.ts';
import { enforcedHostStateOf } from '../drift/enforced-host-state.ts';
import type { CommandRunner } from '../exec/command.ts';
import type { Link } from '../system/list-links.ts';
import { runShellLines } from './host-network.ts';
import type { Switch } from './open-switch.ts';

export const probeBridge = 'muster_probes';
/** OVN adds an option of this size to each packet, which a probe has to make up for. */
export const geneveOptionBytes = 8;
/** The highest key. OVN allocates its own from the lowest. */
const key = 0xff_ff_ff;
const portMark = 'muster-probe';

interface DesiredProbes {
  readonly tunnelAddress: string;
  readonly tunnelAddresses: readonly string[];
  readonly largestMtu: number;
}

/** Returns this member's address on the bridge, or undefined if it has none, as on a host without IPv6. */
export async function ensureProbeBridge(
  {
    commands,
    vswitch,
    link,
  }: { readonly commands: CommandRunner; readonly vswitch: Switch; readonly link: Link | undefined },
  desired: DesiredProbes,
  signal: AbortSignal,
): Promise<string | undefined> {
  const kept = enforcedHostStateOf(commands);
  const mtu = desired.largestMtu + geneveOptionBytes;
  if (mtu < 1_280 || !(await isAccessible('/proc/sys/net/ipv6'))) return undefined;
  const address = canonicalIp(
    `fe80:${sha256Hex(desired.tunnelAddress).slice(0, 16).replaceAll(/.{4}/g, ':$&')}`,
  );
  const settings = [
    expectSysctl(probeBridge, 'ipv6', 'accept_ra', 0),
    expectSysctl(probeBridge, 'ipv6', 'disable_ipv6', 0),
    expectUp(probeBridge),
    expectAddress(probeBridge, `${address}/64`, 'nodad'),
  ];
  if (link?.mtu !== mtu || !kept.has(probeBridge, address)) {
    await kept.auditAndSuspend(probeBridge, signal);
    // The switch does not recreate an interface of its own that was deleted.
    if (link === undefined) await removeProbeBridge(vswitch, signal);
    const bridge = [
      ['--may-exist', 'add-br', probeBridge],
      ['set', 'Bridge', probeBridge, `datapath_type=${vswitch.datapathType}`],
      ['set', 'Interface', probeBridge, `mtu_request=${mtu}`],
    ];
    await vswitch.change(bridge, signal);
    await runShellLines(
      commands,
      settings.flatMap(({ fix }) => fix ?? []),
      signal,
    );
  }
  const owner = { kind: 'Member', name: 'ovn' } as const;
  kept.keep(probeBridge, { owner, groups: [[expectLink(probeBridge), ...settings]], version: address });
  const ports = (await vswitch.list('Port', signal)).filter(({ marks }) => marks.has(portMark));
  const changes = planPorts(desired, new Set(ports.map(({ name }) => name)));
  if (changes.length > 0) await vswitch.change(changes, signal);
  return address;
}

export async function removeProbeBridge(vswitch: Switch, signal: AbortSignal): Promise<void> {
  await vswitch.change([['--if-exists', 'del-br', probeBridge]], signal);
}

/** Protected ports do not forward to each other, so the full mesh has no loop. */
function planPorts(
  { tunnelAddress, tunnelAddresses }: DesiredProbes,
  present: ReadonlySet<string>,
): string[][] {
  const wanted = new Map(
    tunnelAddresses
      .filter((one) => one !== tunnelAddress)
      .map((one) => [`probe_${sha256Hex(one).slice(0, 9)}`, one]),
  );
  return [
    ...[...present.difference(wanted)].map((name) => ['del-port', name]),
    ...[...wanted]
      .filter(([name]) => !present.has(name))
      .flatMap(([name, remote]) => [
        ['add-port', probeBridge, name, 'protected=true', `external_ids:${portMark}=true`],
        ['set', 'Interface', name, 'type=geneve', `options:remote_ip="${remote}"`, `options:key=${key}`],
      ]),
  ];
}
