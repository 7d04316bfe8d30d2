import type { ClusterLink } from '../../api/generated/cluster-link.ts';
import { isAnswering, linkUserName } from '../../api/link/link.ts';
import { systemNamespace } from '../../api/names.ts';
import { groupsOf } from '../authn/identities.ts';
import { checkMayActAs } from '../authn/impersonation.ts';
import { checkRight } from '../authz/authorizer.ts';
import { forbiddenWrite } from '../registry/refusals.ts';
import { accountNameOf } from '../schema/builtin/secret.ts';
import type { AdmissionRule } from './admission-rule.ts';

/** Who makes a login can use it. So it takes the right to act as that user, and as each of the groups. */
export const admitIdentity: AdmissionRule = ({ kind, place, user, object, stored }, deps) => {
  const { group, plural } = kind.served;
  if (group !== 'muster.dev' || plural !== 'identities' || object === undefined) return undefined;
  const before = stored === undefined ? [] : groupsOf(stored);
  const added = groupsOf(object).filter((name) => !before.includes(name));
  if (stored === undefined || added.length > 0) {
    checkMayActAs(user, { name: place.name, groups: added }, deps.authorizer);
  }
  return undefined;
};

/** The same for a link by which somebody logs in here. And the token that a link takes has to be one that its maker may read. */
export const admitLink: AdmissionRule = ({ kind, place, user, object, stored }, { authorizer }) => {
  const { group, plural } = kind.served;
  if (group !== 'muster.dev' || plural !== 'clusterlinks' || object === undefined) return undefined;
  const link = object as unknown as ClusterLink; // the schema has checked it
  const { tokenSecret: name, tokenExpiry } = link.spec;
  const before = stored === undefined ? [] : groupsOf(stored);
  // A longer life may bring back a token that has expired, and with it every group.
  const isOffered = (stored as ClusterLink | undefined)?.spec.tokenExpiry !== tokenExpiry;
  const added = groupsOf(object).filter((one) => isOffered || !before.includes(one));
  if (isAnswering(link) && (stored === undefined || isOffered || added.length > 0)) {
    checkMayActAs(user, { name: linkUserName(place.name), groups: added }, authorizer);
  }
  if (stored === undefined && name !== undefined) {
    checkRight(authorizer, user, {
      verb: 'get',
      group: '',
      resource: 'secrets',
      namespace: systemNamespace,
      name,
    });
  }
  return undefined;
};

/** Whoever could write one could bring back a session that was ended. */
export const admitSession: AdmissionRule = ({ kind, place, operation }) => {
  const { group, plural } = kind.served;
  if (group !== 'muster.dev' || plural !== 'sessions' || operation === 'delete') return undefined;
  throw forbiddenWrite(kind, place.name, 'a Session is created by signing in, and can only be deleted');
};

/** A Secret that asks for a token gets one: so it takes the right that `kubectl create token` takes. */
export const admitTokenSecret: AdmissionRule = ({ kind, place, user, object, stored }, deps) => {
  const { group, plural } = kind.served;
  if (group !== '' || plural !== 'secrets' || object === undefined) return undefined;
  const name = accountNameOf(object);
  if (name === undefined || (stored !== undefined && accountNameOf(stored) === name)) return undefined;
  const { namespace = '' } = place;
  const account = { group: '', resource: 'serviceaccounts', subresource: 'token', namespace, name };
  checkRight(deps.authorizer, user, { verb: 'create', ...account });
  return undefined;
};
