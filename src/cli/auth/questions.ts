import { permissions, type Permission, type Rule } from '../../api/access/permissions.ts';
import { isApiError } from '../../api/api-error.ts';
import { resourcePath } from '../../api/resource.ts';
import { formatTable } from '../../base/format-table.ts';
import { requestOnce } from '../../runtime/request.ts';
import { formatSubject, parseSubject } from './subjects.ts';
import { toRoleAliasAndScope, describeScope } from './predefined-roles.ts';
import type { ClusterConnection } from '../shared/cluster-connection.ts';
import { formatJsonOrYaml } from '../shared/output.ts';

interface QuestionFlags {
  readonly namespace?: string;
  readonly allNamespaces?: boolean;
  readonly group?: readonly string[];
  readonly output: 'json' | 'table' | 'wide' | 'yaml';
}

type Parameters = readonly (readonly [string, string])[];

const answerMs = 30_000;

/** `resource` is a kind, a subresource such as `instances/exec`, or a path. */
export async function printWhoCan(
  connection: ClusterConnection,
  verb: string,
  resource: string,
  name: string | undefined,
  flags: QuestionFlags,
): Promise<void> {
  const items = await ask(connection, flags.allNamespaces === true ? undefined : connection.namespace, [
    ['verb', verb],
    [resource.startsWith('/') ? 'path' : 'resource', resource],
    ...(name === undefined ? [] : [['name', name] as const]),
  ]);
  const rows = items.map((one) => [
    formatSubject(one.subject),
    ...describeRole(one),
    one.binding,
    one.logins?.join(',') ?? '',
  ]);
  print(items, flags, ['WHO', 'ROLE', 'OF', 'BINDING', 'LOGINS'], rows);
}

export async function printWhatCan(
  connection: ClusterConnection,
  who: string,
  flags: QuestionFlags,
): Promise<void> {
  const { kind, name, namespace = '' } = parseSubject(who);
  const parameters: Parameters = [
    kind === 'Group'
      ? ['group', name]
      : ['user', kind === 'User' ? name : `system:serviceaccount:${namespace}:${name}`],
    ...(flags.group ?? []).map((group) => ['group', group] as const),
  ];
  const items = await ask(connection, flags.namespace, parameters).catch(async (error: unknown) => {
    if (flags.namespace !== undefined || !isApiError(error, 'Forbidden')) throw error;
    const own = await ask(connection, connection.namespace, parameters);
    console.error(`Showing only namespace ${connection.namespace}: you may not query the others.`);
    return own;
  });
  const describe = (one: Permission): readonly string[] => [
    ...describeRole(one),
    formatSubject(one.subject),
    one.binding,
  ];
  const titles = ['ROLE', 'OF', 'AS', 'BINDING'];
  if (flags.output !== 'wide') {
    print(items, flags, titles, items.map(describe));
    return;
  }
  const rows = items.flatMap((one) =>
    (one.rules ?? []).map((rule) => [...describeRole(one), ...describeRule(rule)]),
  );
  print(items, flags, ['ROLE', 'OF', 'VERBS', 'ON'], rows);
}

async function ask(
  { endpoint, signal }: ClusterConnection,
  namespace: string | undefined,
  parameters: Parameters,
): Promise<readonly Permission[]> {
  const query = new URLSearchParams(parameters.map(([key, value]): [string, string] => [key, value]));
  const path = `${resourcePath(permissions, namespace === undefined ? {} : { namespace })}?${query.toString()}`;
  return (
    await requestOnce<{ items: readonly Permission[] }>(endpoint, { method: 'GET', path }, answerMs, signal)
  ).items;
}

function describeRole({ role, namespace }: Permission): readonly string[] {
  const { word, ...scope } = toRoleAliasAndScope(role, namespace);
  return [word, describeScope(scope)];
}

function describeRule({
  verbs,
  resources = [],
  resourceNames = [],
  nonResourceURLs = [],
}: Rule): readonly string[] {
  const named = resourceNames.length === 0 ? '' : ` named ${resourceNames.join(',')}`;
  return [verbs.join(','), [...resources, ...nonResourceURLs].join(',') + named];
}

/** `formatTable` sanitizes the cells, which matters here: tenants choose the names, and administrators read them. */
function print(
  items: readonly Permission[],
  { output }: QuestionFlags,
  titles: readonly string[],
  rows: readonly (readonly string[])[],
): void {
  if (output === 'table' || output === 'wide') console.log(formatTable(titles, rows));
  else process.stdout.write(formatJsonOrYaml({ items }, output));
}
