import { musterGroup } from '../../../api/meta.ts';
import { resourceOfKind } from '../../../api/references/find-references.ts';
import type { PendingWrite, WriteDeps } from '../../admission/admission-rule.ts';
import { warnOfDependencies, type ReadPermissionCheck } from '../../admission/dependency-warnings.ts';
import { warnOfDetaching } from '../../admission/detach-warnings.ts';
import { warnOfPublishedPorts } from '../../admission/published-port-warnings.ts';
import type { User } from '../../authn/user.ts';
import { controllersGroup, membersGroup } from '../../../api/names.ts';

/** Returns Warnings about a user's write. Must run before the commit, because it compares the write with the stored state. */
export async function forecastWarnings(
  deps: WriteDeps,
  user: User,
  write: PendingWrite,
): Promise<readonly string[]> {
  const isSystem = user.groups.includes(controllersGroup) || user.groups.includes(membersGroup);
  if (isSystem) return [];
  const mayGet: ReadPermissionCheck = ({ kind, name, namespace }) => {
    const { apiVersion, plural: resource } = resourceOfKind(kind);
    const right = { verb: 'get', group: apiVersion === 'v1' ? '' : musterGroup, resource, name };
    return deps.authorizer.decide(user, { ...right, ...(namespace && { namespace }) }).isAllowed;
  };
  const dependencies = [
    ...warnOfDetaching(deps.store, write),
    ...warnOfPublishedPorts(write),
    ...warnOfDependencies(deps.store, write, mayGet),
  ];
  return [...((await deps.forecastWrite?.(deps, user, write)) ?? []), ...dependencies];
}
