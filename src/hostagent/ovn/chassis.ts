import { randomBytes } from 'node:crypto';
import { physicalNetworkName } from '../../api/network/ovn.ts';
import { HostError } from '../exec/host-error.ts';
import { expectExit } from '../exec/service.ts';
import type { TlsFiles } from './credentials.ts';
import {
  sendControlCommand,
  findDaemon,
  ensureDaemon,
  stopDaemon,
  type OvnTools,
  serviceOf,
} from './daemons.ts';
import { findHostDaemon, formatExternalIds, integrationBridge, type Switch } from './open-switch.ts';

export interface DesiredChassis {
  readonly memberName: string;
  /** The ID of the databases that Muster runs. Absent for external ones. */
  readonly id?: string | undefined;
  readonly southbound: readonly string[];
  readonly tunnelAddress: string;
  readonly mappings: readonly string[];
  readonly tls?: TlsFiles | undefined;
}

const hostsController = '/run/ovn/ovn-controller.pid';
/** Marks the OVN settings as Muster's, and records which databases and credentials they were made for. */
const ownMark = 'muster';
const mappingsMark = 'ovn-bridge-mappings';
const settingMarks = ['ovn-remote', 'ovn-encap-type', 'ovn-encap-ip', 'ovn-bridge-datapath-type', ownMark];

/**
 * Makes the switch an OVN chassis, and returns the chassis name. A chassis that the host has configured keeps its settings.
 */
export async function reconcileChassis(
  tools: OvnTools,
  vswitch: Switch,
  desired: DesiredChassis,
  signal: AbortSignal,
): Promise<string> {
  const { tls, id } = desired;
  const marks = await readMarks(vswitch, signal);
  const isForeign = marks.has('ovn-remote') && !marks.has(ownMark);
  if (isForeign && id !== undefined) {
    const remedy = 'set its databases in spec.ovn of the Cluster, or unset ovn-remote';
    throw new HostError('InUse', `Open vSwitch on this host belongs to another OVN deployment; ${remedy}`);
  }
  const name = marks.get('system-id') ?? `${desired.memberName}-${randomBytes(4).toString('hex')}`;
  const revision = `${id ?? 'external'} ${tls?.digest ?? ''}`;
  const settings = {
    'system-id': name,
    'ovn-remote': desired.southbound.join(),
    'ovn-encap-type': 'geneve',
    'ovn-encap-ip': desired.tunnelAddress,
    'ovn-bridge-datapath-type': vswitch.datapathType,
    [ownMark]: revision,
  };
  const wanted = { ...(isForeign ? {} : settings), [mappingsMark]: mergeMappings(marks, desired.mappings) };
  const hostsPid = vswitch.isHosts ? await findHostDaemon(hostsController) : undefined;
  if (Object.entries(wanted).some(([key, value]) => marks.get(key) !== value)) {
    const own = [
      tls === undefined ? ['del-ssl'] : ['set-ssl', ...tls.paths],
      ['--may-exist', 'add-br', integrationBridge],
      [
        'set',
        'Bridge',
        integrationBridge,
        'fail_mode=secure',
        'other_config:disable-in-band=true',
        `datapath_type=${vswitch.datapathType}`,
      ],
    ];
    await vswitch.change(
      [...(isForeign ? [] : own), ['set', 'Open_vSwitch', '.', ...formatExternalIds(wanted)]],
      signal,
    );
    // Resets the host's ovn-controller, which would otherwise mistake recreated databases for stale copies of the old ones.
    if (hostsPid !== undefined && !isForeign && marks.get(ownMark) !== revision) {
      const args = [
        '--timeout=10',
        `--target=/run/ovn/ovn-controller.${hostsPid}.ctl`,
        'sb-cluster-state-reset',
      ];
      await tools.commands.run({ program: 'ovs-appctl', args }, signal);
    }
  }
  if (hostsPid !== undefined) await stopDaemon(tools, 'controller', signal);
  else if (!isForeign) {
    const { runDirectory: switchDirectory } = vswitch;
    const args = [`unix:${switchDirectory}/db.sock`];
    await ensureDaemon(
      tools,
      { name: 'controller', program: 'ovn-controller', args, revision, switchDirectory },
      signal,
    );
  }
  return name;
}

export async function removeChassis(tools: OvnTools, vswitch: Switch, signal: AbortSignal): Promise<void> {
  // On `exit`, ovn-controller removes its chassis from the database. That may be unreachable, so the wait is short.
  if ((await findDaemon(tools, 'controller')) !== undefined) {
    await expectExit(serviceOf(tools, 'controller'));
    await sendControlCommand(tools, 'controller', ['exit'], signal).catch(() => signal.throwIfAborted());
    for (let left = 10; left > 0 && (await findDaemon(tools, 'controller')) !== undefined; left -= 1)
      await tools.clock.sleep(100, signal);
  }
  await stopDaemon(tools, 'controller', signal);
  const marks = await readMarks(vswitch, signal);
  const mappings = [
    'set',
    'Open_vSwitch',
    '.',
    ...formatExternalIds({ [mappingsMark]: mergeMappings(marks, []) }),
  ];
  const own = [
    ['del-ssl'],
    ...(vswitch.isHosts
      ? await listPortRemovals(vswitch, signal)
      : [['--if-exists', 'del-br', integrationBridge]]),
    ['remove', 'Open_vSwitch', '.', 'external_ids', ...settingMarks],
  ];
  await vswitch.change([mappings, ...(marks.has(ownMark) ? own : [])], signal);
}

/**
 * Returns the commands that remove OVN's ports from a switch that the host runs. The host owns that bridge, and its
 * ovn-controller removes no tunnels once it has no database.
 */
async function listPortRemovals(vswitch: Switch, signal: AbortSignal): Promise<readonly string[][]> {
  const made = (await vswitch.list('Port', signal)).filter(
    ({ marks }) => marks.has('ovn-chassis-id') || marks.has('ovn-localnet-port'),
  );
  return made.map(({ name }) => ['--if-exists', 'del-port', name]);
}

async function readMarks(vswitch: Switch, signal: AbortSignal): Promise<ReadonlyMap<string, string>> {
  return (await vswitch.list('Open_vSwitch', signal))[0]?.marks ?? new Map();
}

function mergeMappings(marks: ReadonlyMap<string, string>, own: readonly string[]): string {
  const others = (marks.get(mappingsMark) ?? '')
    .split(',')
    .filter((one) => one !== '' && !one.startsWith(physicalNetworkName('')));
  return [...others, ...own].join();
}
