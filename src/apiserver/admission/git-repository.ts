import { isDeepStrictEqual } from 'node:util';
import type { GitRepository } from '../../api/generated/git-repository.ts';
import { gitRepositories } from '../../api/generated/resources.ts';
import { musterGroup } from '../../api/meta.ts';
import { forbiddenWrite } from '../registry/refusals.ts';
import type { JsonObject } from '../../base/json-object.ts';
import type { AdmissionRule } from './admission-rule.ts';

/**
 * Who says what a repository applies acts as its ServiceAccount, and has its Secret sent to a server of their choice. So it
 * takes the rights to make a token for the one, and to read the other. Suspending and resuming take neither.
 */
export const admitGitRepository: AdmissionRule = ({ kind, place, user, object, stored }, { authorizer }) => {
  const { group, plural } = kind.served;
  if (group !== musterGroup || plural !== gitRepositories.plural || object === undefined) return undefined;
  const orders = ordersOf(object);
  if (stored !== undefined && isDeepStrictEqual(orders, ordersOf(stored))) return undefined;
  const { serviceAccountName, secretName, webhookSecretName } = orders;
  const secrets = [secretName, webhookSecretName].filter((name) => name !== undefined);
  const rights = [
    { verb: 'create', resource: 'serviceaccounts', subresource: 'token', name: serviceAccountName },
    ...secrets.map((name) => ({ verb: 'get', resource: 'secrets', name })),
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
