import { apiError } from '../api/api-error.ts';
import { secrets, serviceAccounts } from '../api/builtin.ts';
import { gitRepositories } from '../api/generated/resources.ts';
import { musterGroup } from '../api/meta.ts';
import { defaultNamespace } from '../api/names.ts';
import type { PlanSpec } from '../api/plan.ts';
import { viewStore } from '../apiserver/admission/store-view.ts';
import { userOfAccount, type User } from '../apiserver/authn/user.ts';
import { forbidden } from '../apiserver/authz/authorizer.ts';
import type { DispatchDeps } from '../apiserver/verbs/dispatch.ts';
import type { DecryptionKeys } from '../manifests/decrypt-manifest.ts';
import { readDecryptionKeys } from '../manifests/git/read-decryption-keys.ts';

export interface PlanUser {
  /** The user whose permissions the planned writes have. */
  readonly user: User;
  /** The caller borrows these permissions, so the plan must not depend on the value of any Secret. */
  readonly concealsSecrets: boolean;
  /** The repository's keys, which its sync uses without any permission of the account. */
  readonly lentKeys?: DecryptionKeys;
}

/**
 * With the verb `plan` on a GitRepository, its plan runs as its ServiceAccount, as the sync would. Any other plan runs as
 * the caller. Throws if the caller may neither plan nor read the repository.
 */
export async function choosePlanUser(
  { authorizer, store }: Pick<DispatchDeps, 'authorizer' | 'store'>,
  caller: User,
  { repository: name, namespace = defaultNamespace, changes = [] }: PlanSpec,
): Promise<PlanUser> {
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
  const repository = view.get(gitRepositories, { namespace, name });
  if (repository === undefined)
    throw apiError('NotFound', `GitRepository "${name}" not found in namespace ${namespace}`, {
      kind: 'GitRepository',
    });
  const { serviceAccountName: account, decryptionSecretName: keyName } = repository.spec;
  if (view.get(serviceAccounts, { namespace, name: account }) === undefined) {
    if (may('get')) return asCaller;
    throw apiError(
      'BadRequest',
      `ServiceAccount "${account}" of GitRepository "${name}" does not exist; create it`,
    );
  }
  const ownerRights = [
    { verb: 'create', resource: serviceAccounts.plural, subresource: 'token', name: account },
    ...(keyName === undefined ? [] : [{ verb: 'get', resource: secrets.plural, name: keyName }]),
  ];
  const keySecret = keyName === undefined ? undefined : view.get(secrets, { namespace, name: keyName });
  return {
    user: userOfAccount(namespace, account),
    concealsSecrets: ownerRights.some(
      (right) => !authorizer.decide(caller, { ...right, group: '', namespace }).isAllowed,
    ),
    lentKeys: await readDecryptionKeys(keyName, keySecret),
  };
}
