import { clusterRoleBindings, roleBindings } from '../../api/builtin.ts';
import { clusters, identities } from '../../api/generated/resources.ts';
import { clusterName } from '../../api/names.ts';
import { formatTable } from '../../base/format-table.ts';
import { toRoleAliasAndScope, describeScope } from './predefined-roles.ts';
import type { ClusterConnection } from '../shared/cluster-connection.ts';
import { UsageError } from '../../base/usage-error.ts';
import { requireIdentity } from './auth.ts';

/** A group is not an object: it exists as long as a login, a mapping or a binding names it. */
export async function listGroups({ clusterApi, signal }: ClusterConnection): Promise<void> {
  const [logins, cluster, ...bindings] = await Promise.all([
    clusterApi.list(identities, {}, signal),
    clusterApi.get(clusters, { name: clusterName }, signal),
    clusterApi.list(clusterRoleBindings, {}, signal),
    clusterApi.list(roleBindings, {}, signal),
  ]);
  const facts = [
    ...logins.items.flatMap(({ metadata, spec }) =>
      (spec.groups ?? []).map((group) => ({ group, column: 0, text: metadata.name })),
    ),
    ...(cluster?.spec?.oidc?.groupMappings ?? []).flatMap(({ providerGroup, groups }) =>
      groups.map((group) => ({ group, column: 1, text: providerGroup })),
    ),
    ...bindings
      .flatMap(({ items }) => items)
      .flatMap(({ metadata, roleRef, subjects = [] }) => {
        const { word, ...scope } = toRoleAliasAndScope(roleRef, metadata.namespace);
        const text = `${word} of ${describeScope(scope)}`;
        return subjects
          .filter(({ kind }) => kind === 'Group')
          .map(({ name }) => ({ group: name, column: 2, text }));
      }),
  ];
  const byGroup = Map.groupBy(facts, ({ group }) => group);
  const rows = [...byGroup.keys()].toSorted().map((group) => {
    const cellOf = (wanted: number): string =>
      (byGroup.get(group) ?? []).flatMap(({ column, text }) => (column === wanted ? [text] : [])).join(', ');
    return [group, ...[0, 1, 2].map(cellOf)];
  });
  console.log(formatTable(['NAME', 'LOGINS', 'PROVIDER GROUPS', 'ROLES'], rows));
}

export async function addToGroup(connection: ClusterConnection, group: string, login: string): Promise<void> {
  await changeLogin(connection, login, (groups) => including(groups, group));
  console.error(`${login} is in group ${group}.`);
}

export async function removeFromGroup(
  connection: ClusterConnection,
  group: string,
  login: string,
): Promise<void> {
  await changeLogin(connection, login, (groups) => without(groups, group, login));
  console.error(`${login} is no longer in group ${group}.`);
}

export async function mapGroup(
  connection: ClusterConnection,
  group: string,
  providerGroup: string,
): Promise<void> {
  await changeMapping(connection, providerGroup, (groups) => including(groups, group));
  console.error(`Members of the provider's group ${providerGroup} are now in group ${group}.`);
}

export async function unmapGroup(
  connection: ClusterConnection,
  group: string,
  providerGroup: string,
): Promise<void> {
  await changeMapping(connection, providerGroup, (groups) => without(groups, group, providerGroup));
  console.error(`The provider's group ${providerGroup} no longer maps to group ${group}.`);
}

type Change = (groups: readonly string[]) => string[];

function including(groups: readonly string[], group: string): string[] {
  return [...new Set([...groups, group])];
}

function without(groups: readonly string[], group: string, who: string): string[] {
  if (groups.includes(group)) return groups.filter((other) => other !== group);
  throw new UsageError(`${who} is not in group ${group}; its groups are: ${groups.join(', ') || 'none'}`);
}

async function changeLogin(connection: ClusterConnection, name: string, change: Change): Promise<void> {
  const login = await requireIdentity(connection, name);
  const spec = { ...login.spec, groups: change(login.spec.groups ?? []) };
  await connection.clusterApi.update(identities, { ...login, spec }, connection.signal);
}

async function changeMapping(
  { clusterApi, signal }: ClusterConnection,
  providerGroup: string,
  change: Change,
): Promise<void> {
  const { metadata, spec } = (await clusterApi.get(clusters, { name: clusterName }, signal)) ?? {};
  if (spec?.oidc?.groupsClaim === undefined)
    throw new UsageError(
      'no identity provider supplies groups: set spec.oidc.groupsClaim of the Cluster first',
    );
  const known = spec.oidc.groupMappings ?? [];
  const groups = change(known.find((one) => one.providerGroup === providerGroup)?.groups ?? []);
  const groupMappings = [
    ...known.filter((one) => one.providerGroup !== providerGroup),
    ...(groups.length === 0 ? [] : [{ providerGroup, groups }]),
  ];
  const patch = {
    metadata: { resourceVersion: metadata?.resourceVersion },
    spec: { oidc: { groupMappings } },
  };
  await clusterApi.mergePatch(clusters, { name: clusterName }, patch, {}, signal);
}
