import { findCondition } from '../../../api/conditions.ts';
import type { ClusterLink } from '../../../api/generated/cluster-link.ts';
import { clusterLinks } from '../../../api/generated/resources.ts';
import { failoverCondition } from '../../../api/link/failover.ts';
import { acceptsInboundRequests, linkTypeOf, linkUserName } from '../../../api/link/link.ts';
import { formatTable } from '../../../base/format-table.ts';
import type { ClusterConnection } from '../../shared/cluster-connection.ts';
import { printValue } from '../../shared/sanitize-console.ts';
import { createListCommand } from '../../shared/list-command.ts';
import { formatObject, type Column } from '../../shared/output.ts';
import type { OutputFlags } from '../../program/flags.ts';
import { readKeyValues } from '../../../lxd/arguments/key-values.ts';
import { getLink } from './link-access.ts';
import { linkRules } from '../../../lxd/forms/cluster-forms.ts';
import { readSetting } from '../../../lxd/translate-config.ts';
import { deleteObjects } from '../../shared/delete-object.ts';

const columns: readonly Column<ClusterLink>[] = [
  { title: 'NAME', cell: ({ metadata }) => metadata.name },
  { title: 'TYPE', cell: linkTypeOf },
  { title: 'IDENTITY', cell: ({ status }) => status?.identityStatus },
  { title: 'STATE', cell: ({ status }) => findCondition(status, 'Ready')?.reason },
  { title: 'MEMBERS', cell: ({ status }) => status?.activeMembers },
  { title: 'ADDRESSES', cell: ({ status }) => status?.addresses?.join(',') },
  { title: 'GROUPS', cell: ({ spec }) => spec.groups?.join(','), isWide: true },
  { title: 'DESCRIPTION', cell: ({ spec }) => spec.description },
];

export const listLinks = createListCommand(clusterLinks, columns);

export async function showLink(
  connection: ClusterConnection,
  name: string,
  flags: OutputFlags,
): Promise<void> {
  process.stdout.write(formatObject(await getLink(connection, name), columns, flags.output));
}

export async function printLinkInfo(connection: ClusterConnection, name: string): Promise<void> {
  const link = await getLink(connection, name);
  const { spec, status = {} } = link;
  const { reason = 'Unknown', message = 'it has no status yet' } = findCondition(status, 'Ready') ?? {};
  console.log(`Type: ${linkTypeOf(link)}\nState: ${reason} (${message})`);
  const failover = findCondition(status, failoverCondition);
  if (failover !== undefined) console.log(`Failover: ${failover.reason} (${failover.message})`);
  if (status.fingerprint !== undefined) console.log(`Fingerprint: ${status.fingerprint}`);
  if (acceptsInboundRequests(link))
    console.log(`Local user name: ${[linkUserName(name), ...(spec.groups ?? [])].join(', in group ')}`);
  const rows = (status.members ?? []).map((one) => [
    one.address,
    one.name ?? '',
    one.state,
    one.message ?? '',
  ]);
  if (rows.length > 0) console.log(`\n${formatTable(['ADDRESS', 'NAME', 'STATE', 'MESSAGE'], rows)}`);
}

export async function getLinkKey(connection: ClusterConnection, name: string, key: string): Promise<void> {
  readSetting(linkRules, [key, undefined]);
  const { config = {} } = (await getLink(connection, name)).spec;
  printValue(Object.hasOwn(config, key) ? (config[key] ?? '') : '');
}

export function setLinkKeys(
  connection: ClusterConnection,
  name: string,
  words: readonly string[],
): Promise<void> {
  return patchConfig(connection, name, Object.fromEntries(readKeyValues(words)));
}

export function unsetLinkKey(connection: ClusterConnection, name: string, key: string): Promise<void> {
  return patchConfig(connection, name, { [key]: null });
}

async function patchConfig(
  { clusterApi, signal }: ClusterConnection,
  name: string,
  config: object,
): Promise<void> {
  await clusterApi.mergePatch(clusterLinks, { name }, { spec: { config } }, {}, signal);
}

export async function deleteLink(connection: ClusterConnection, name: string): Promise<void> {
  await deleteObjects(connection, clusterLinks, [await getLink(connection, name)], {
    done: `Link ${name} deleted. The other cluster's credentials no longer work here.`,
  });
}
