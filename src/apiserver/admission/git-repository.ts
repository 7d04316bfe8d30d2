import { isDeepStrictEqual } from 'node:util';
import { listRepositorySecrets } from '../../api/cluster/repository-secrets.ts';
import type { GitRepository } from '../../api/generated/git-repository.ts';
import { gitRepositories } from '../../api/generated/resources.ts';
import { musterGroup } from '../../api/meta.ts';
import { forbiddenWrite } from '../registry/refusals.ts';
import type { JsonObject } from '../../base/json-object.ts';
import type { AdmissionRule } from './admission-rule.ts';

/**
 * A user who controls what a repository applies acts as its ServiceAccount, can have its Secret sent to any server, and
 * can have any file decrypted with its key. So this requires permission to create a token for the account and to read the
 * Secrets. Suspending and resuming require neither.
 */
export const admitGitRepository: AdmissionRule = ({ kind, place, user, object, stored }, { authorizer }) => {
  const { group, plural } = kind.served;
  if (group !== musterGroup || plural !== gitRepositories.plural || object === undefined) return undefined;
  const orders = ordersOf(object);
  if (stored !== undefined && isDeepStrictEqual(orders, ordersOf(stored))) return undefined;
  const rights = [
    { verb: 'create', resource: 'serviceaccounts', subresource: 'token', name: orders.serviceAccountName },
    ...listRepositorySecrets(orders).map((name) => ({ verb: 'get', resource: 'secrets', name })),
  ];
  const { namespace = '' } = place;
  const lacking = rights.find(
    (right) => !authorizer.decide(user, { ...right, group: '', namespace }).isAllowed,
  );
  if (lacking === undefined) return undefined;
  const what = lacking.verb === 'get' ? 'read the Secret' : 'create a token for the ServiceAccount';
  throw forbiddenWrite(
    kind,
    place.name,
    `its spec requires permission to ${what} "${lacking.name}", which user "${user.name}" lacks`,
  );
};

function ordersOf(object: JsonObject): GitRepository['spec'] {
  const { suspend: _suspend, ...orders } = (object as unknown as GitRepository).spec; // the schema has checked it
  return orders;
}
