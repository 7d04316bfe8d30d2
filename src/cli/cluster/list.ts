import { clusters, members } from '../../api/generated/resources.ts';
import { memberStateOf } from '../../api/cluster/member-state.ts';
import { clusterName } from '../../api/names.ts';
import type { ClusterConnection } from '../shared/cluster-connection.ts';
import { createListCommand } from '../shared/list-command.ts';
import { formatObject, type Column } from '../shared/output.ts';
import type { OutputFlags } from '../program/flags.ts';
import { getMember } from './shared/member-access.ts';
import { rotationCondition } from '../../api/cluster/authority.ts';
import { findCondition, isTrue } from '../../api/conditions.ts';
import { needsRebootCondition } from '../../api/cluster/upgrade.ts';
import type { Cluster } from '../../api/generated/cluster.ts';
import type { Member } from '../../api/generated/member.ts';
import { memberSettings } from '../../api/defaults.ts';
import { printFeatureLevelHold } from './upgrade-hold.ts';

/** Without a name, shows the cluster, mainly its conditions: what is missing, and what is in progress. */
export async function showMember(
  { clusterApi, signal }: ClusterConnection,
  name: string | undefined,
  { output }: OutputFlags,
): Promise<void> {
  if (name !== undefined) {
    const member = await getMember(clusterApi, name, signal);
    process.stdout.write(formatObject(member, memberColumns, output));
    return;
  }
  const cluster = await clusterApi.get(clusters, { name: clusterName }, signal);
  if (cluster === undefined) throw new Error('the cluster has no Cluster object yet; try again');
  process.stdout.write(formatObject(cluster, clusterColumns, output));
}

/** The columns of `lxc cluster list`, in the same order. */
export const memberColumns: readonly Column<Member>[] = [
  { title: 'NAME', cell: ({ metadata }) => metadata.name },
  { title: 'URL', cell: ({ spec, status }) => `https://${status?.address ?? spec.address}` },
  { title: 'ROLES', cell: ({ status }) => status?.roles?.join(',') },
  { title: 'ARCHITECTURE', cell: ({ status }) => status?.architecture },
  { title: 'FAILURE DOMAIN', cell: ({ spec }) => memberSettings(spec).failureDomain },
  { title: 'DESCRIPTION', cell: ({ spec }) => spec.description },
  { title: 'STATE', cell: (member) => memberStateOf(member).state },
  {
    title: 'MESSAGE',
    cell: ({ status }) =>
      `${memberStateOf({ status }).message}${isTrue(status, needsRebootCondition) ? '; needs a reboot' : ''}`,
  },
];

export async function listMembers(connection: ClusterConnection, flags: OutputFlags): Promise<void> {
  await createListCommand(members, memberColumns)(connection, flags);
  if (flags.output === 'table' || flags.output === 'wide') await printFeatureLevelHold(connection);
}

const clusterColumns: readonly Column<Cluster>[] = [
  { title: 'LEADER', cell: ({ status }) => status?.leader },
  { title: 'MEMBERS', cell: ({ status }) => status?.memberCount?.toString() },
  { title: 'VOTERS', cell: ({ status }) => status?.voterCount?.toString() },
  { title: 'AUTHORITY', cell: ({ status }) => findCondition(status, rotationCondition)?.reason },
];
