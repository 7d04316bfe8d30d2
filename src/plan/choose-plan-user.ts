import { apiError } from '../api/api-error.ts';
import { serviceAccounts } from '../api/builtin.ts';
import { gitRepositories } from '../api/generated/resources.ts';
import { musterGroup } from '../api/meta.ts';
import { defaultNamespace } from '../api/names.ts';
import type { PlanSpec } from '../api/plan.ts';
import { viewStore } from '../apiserver/admission/store-view.ts';
import { userOfAccount, type User } from '../apiserver/authn/user.ts';
import { forbidden } from '../apiserver/authz/authorizer.ts';
import type { DispatchDeps } from '../apiserver/verbs/dispatch.ts';

export interface PlanUser {
  /** The user whose permissions the planned writes have. */
  readonly user: User;
  /** The caller borrows these permissions, so the plan must not depend on the value of any Secret. */
  readonly concealsSecrets: boolean;
}

/**
 * With the verb `plan` on a GitRepository, its plan runs as its ServiceAccount, as the sync would. Any other plan runs as
 * the caller. Throws if the caller may neither plan nor read the repository.
 */
export function choosePlanUser(
  { authorizer, store }: Pick<DispatchDeps, 'authorizer' | 'store'>,
  caller: User,
  { repository: name, namespace = defaultNamespace, changes = [] }: PlanSpec,
): PlanUser {
  const asCaller = { user: caller, concealsSecrets: false };
  if (name === undefined) return asCaller;
  const target = { group: musterGroup, resource: gitRepositories.plural, namespace, name };
  const may = (verb: string): boolean => authorizer.decide(caller, { ...target, verb }).isAllowed;
  // Single changes are not part of a commit, so they never get the account's permissions.
  if (!may('plan') || changes.length > 0) {
    if (may('get')) return asCaller;
    throw forbidden(caller, { ...target, verb: changes.length > 0 ? 'get' : 'plan' });
  }
  const view = viewStore(store);
  const account = view.get(gitRepositories, { namespace, name })?.spec.serviceAccountName;
  if (account === undefined) return asCaller;
  if (view.get(serviceAccounts, { namespace, name: account }) === undefined)
    throw apiError(
      'BadRequest',
      `ServiceAccount "${account}" of GitRepository "${name}" does not exist; create it`,
    );
  const token = { verb: 'create', group: '', resource: 'serviceaccounts', subresource: 'token' };
  return {
    user: userOfAccount(namespace, account),
    concealsSecrets: !authorizer.decide(caller, { ...token, namespace, name: account }).isAllowed,
  };
}
