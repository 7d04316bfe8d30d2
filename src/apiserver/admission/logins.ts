import { isDeepStrictEqual } from 'node:util';
import type { Identity } from '../../api/generated/identity.ts';
import { identities } from '../../api/generated/resources.ts';
import { listFingerprints, parseCertificate } from '../../api/access/trusted-certificate.ts';
import type { StoreReader } from '../../consensus/store/store.ts';
import type { ClusterLink } from '../../api/generated/cluster-link.ts';
import { acceptsInboundRequests, linkUserName } from '../../api/link/link.ts';
import { systemNamespace } from '../../api/names.ts';
import { groupsOf } from '../authn/identities.ts';
import { checkMayActAs } from '../authn/impersonation.ts';
import { requirePermission } from '../authz/authorizer.ts';
import { forbiddenWrite } from '../registry/refusals.ts';
import { accountNameOf } from '../schema/builtin/secret.ts';
import type { AdmissionRule } from './admission-rule.ts';
import { viewStore } from './store-view.ts';

/** The creator of an Identity can use it, so this requires permission to impersonate that user and each of its groups. */
export const admitIdentity: AdmissionRule = ({ kind, place, user, object, stored }, deps) => {
  const { group, plural } = kind.served;
  if (group !== 'muster.dev' || plural !== 'identities' || object === undefined) return undefined;
  const identity = object as unknown as Identity; // the schema has checked them
  const old = stored as Identity | undefined; // the schema has checked them
  const known = listFingerprints(old);
  const fresh = listFingerprints(identity).filter((one) => !known.includes(one));
  const { trustToken } = identity.spec;
  const hasNewToken = trustToken !== undefined && !isDeepStrictEqual(trustToken, old?.spec.trustToken);
  // A new credential gives its holder every group, including those that the Identity already had.
  const hasNewCredential = stored === undefined || fresh.length > 0 || hasNewToken;
  const before = hasNewCredential ? [] : groupsOf(stored);
  const added = groupsOf(object).filter((name) => !before.includes(name));
  if (hasNewCredential || added.length > 0) {
    checkMayActAs(user, { name: place.name, groups: added }, deps.authorizer);
  }
  const problem = findCertificateProblem(identity, fresh, deps.store);
  if (problem !== undefined) throw forbiddenWrite(kind, place.name, problem);
  return undefined;
};

function findCertificateProblem(
  { spec }: Identity,
  fresh: readonly string[],
  store: StoreReader,
): string | undefined {
  const index = (spec.certificates ?? []).findIndex(({ certificate }) => !parseCertificate(certificate));
  if (index >= 0) return `spec.certificates[${index}].certificate must be one X.509 certificate in PEM`;
  if (fresh.length === 0) return undefined;
  const holder = viewStore(store)
    .list(identities)
    .find((other) => listFingerprints(other).some((one) => fresh.includes(one)));
  return holder && `the certificate already belongs to Identity ${holder.metadata.name}`;
}

/**
 * The same check for a link through which another cluster logs in here. Its creator must also be allowed to read the Secret
 * with its token or its pre-shared key.
 */
export const admitLink: AdmissionRule = ({ kind, place, user, object, stored }, { authorizer }) => {
  const { group, plural } = kind.served;
  if (group !== 'muster.dev' || plural !== 'clusterlinks' || object === undefined) return undefined;
  const link = object as unknown as ClusterLink; // the schema has checked it
  const { tokenSecret, tokenExpiry, preSharedKeySecret } = link.spec;
  const old = (stored as ClusterLink | undefined)?.spec; // the schema has checked it
  const hasNewKey = preSharedKeySecret !== old?.preSharedKeySecret;
  const before = stored === undefined ? [] : groupsOf(stored);
  // A longer expiry can revive an expired token, and a new key can admit a new peer. Either gets all of the link's groups.
  const isOffered = old?.tokenExpiry !== tokenExpiry || hasNewKey;
  const added = groupsOf(object).filter((one) => isOffered || !before.includes(one));
  if (acceptsInboundRequests(link) && (stored === undefined || isOffered || added.length > 0)) {
    checkMayActAs(user, { name: linkUserName(place.name), groups: added }, authorizer);
  }
  const name = tokenSecret ?? preSharedKeySecret;
  if ((stored === undefined || hasNewKey) && name !== undefined) {
    requirePermission(authorizer, user, {
      verb: 'get',
      group: '',
      resource: 'secrets',
      namespace: systemNamespace,
      name,
    });
  }
  return undefined;
};

/** A user who could write a Session could revive one that was ended. */
export const admitSession: AdmissionRule = ({ kind, place, operation }) => {
  const { group, plural } = kind.served;
  if (group !== 'muster.dev' || plural !== 'sessions' || operation === 'delete') return undefined;
  throw forbiddenWrite(kind, place.name, 'a Session is created by signing in, and can only be deleted');
};

/** A Secret that requests a token gets one, so it requires the same permission as `kubectl create token`. */
export const admitTokenSecret: AdmissionRule = ({ kind, place, user, object, stored }, deps) => {
  const { group, plural } = kind.served;
  if (group !== '' || plural !== 'secrets' || object === undefined) return undefined;
  const name = accountNameOf(object);
  if (name === undefined || (stored !== undefined && accountNameOf(stored) === name)) return undefined;
  const { namespace = '' } = place;
  const account = { group: '', resource: 'serviceaccounts', subresource: 'token', namespace, name };
  requirePermission(deps.authorizer, user, { verb: 'create', ...account });
  return undefined;
};
