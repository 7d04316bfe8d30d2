import { findHostAccess, type HostGrant } from '../../api/instance/host-access.ts';
import { suggestValidValues } from '../../base/suggest-valid-values.ts';
import type { ClusterConnection } from '../shared/cluster-connection.ts';
import { addHostGrants } from './shared/add-host-grants.ts';
import { UsageError } from '../../base/usage-error.ts';

interface GrantFlags {
  readonly network?: boolean;
}

export function grantHostAccess(
  connection: ClusterConnection,
  target: string,
  words: readonly string[],
  flags: GrantFlags,
): Promise<void> {
  return addHostGrants(connection, [parseGrant(target, words, flags)]);
}

/** Each word is `FIELD=VALUE`. A list field takes one word per entry, because a path may contain a comma. */
export function parseGrant(
  target: string,
  words: readonly string[],
  { network = false }: GrantFlags,
): HostGrant {
  if (!network && target !== '*' && !target.includes('/'))
    throw new UsageError(
      `"${target}" has no namespace; write NAMESPACE/${target}, or pass --network for a network`,
    );
  const fields = new Map(
    Object.entries(network ? { rawDnsmasq: false } : findHostAccess(undefined, { name: '' })),
  );
  const grant = new Map<string, readonly string[] | true>([[network ? 'networks' : 'instances', [target]]]);
  for (const word of words) {
    const [field = '', ...rest] = word.split('=');
    const value = rest.join('=');
    if (!fields.has(field))
      throw new UsageError(
        `a grant has no field "${field}"; ${suggestValidValues(field, [...fields.keys()])}`,
      );
    const isList = Array.isArray(fields.get(field));
    if (isList ? value === '' : value !== 'true')
      throw new UsageError(`"${word}" grants nothing; write ${field}=${isList ? 'VALUE' : 'true'}`);
    const before = grant.get(field);
    grant.set(field, isList ? [...new Set([...(before === true ? [] : (before ?? [])), value])] : true);
  }
  return Object.fromEntries(grant);
}
