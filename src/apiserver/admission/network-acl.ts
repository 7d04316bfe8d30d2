import { isIP } from 'node:net';
import { toLxdName } from '../../api/formats/lxd-name.ts';
import type { NetworkACL } from '../../api/generated/network-acl.ts';
import type { Network } from '../../api/generated/network.ts';
import { networkACLs, networkAddressSets, networks } from '../../api/generated/resources.ts';
import { musterGroup } from '../../api/meta.ts';
import { defaultNamespace } from '../../api/names.ts';
import { networkListsAcl, referencesAddressSet } from '../../api/policy/compile-policy.ts';
import { listRules } from '../../api/policy/compile-tier.ts';
import { formatKey, keyOf, parseKey } from '../../api/resource.ts';
import { subnetsOfSpan } from '../../base/net/address-ranges.ts';
import { forbiddenWrite } from '../registry/refusals.ts';
import { fieldCause, invalidObject } from '../schema/field-cause.ts';
import type { AdmissionRule } from './admission-rule.ts';
import { isCopyByCluster } from './devices.ts';
import { viewStore } from './store-view.ts';

/** Rejects what the schema cannot: ranges that hold no address, and a name that a rule would read as an address. */
export const admitAcl: AdmissionRule = (request) => {
  const { kind, object, place, stored, subresource } = request;
  if (kind.served.group !== musterGroup || kind.served.plural !== networkACLs.plural) return undefined;
  if (object === undefined || subresource !== undefined) return undefined;
  const acl = object as unknown as NetworkACL; // validated before admission
  const causes = (['ingress', 'egress'] as const).flatMap((direction) =>
    listRules(acl, direction).flatMap(({ localAddresses = [], peers = [] }, index) =>
      [...localAddresses, ...peers.flatMap(({ ipRange }) => ipRange ?? [])]
        .filter((span) => subnetsOfSpan(span) === undefined)
        .map((span) =>
          fieldCause.forbidden(
            `spec.${direction}.rules[${index}]`,
            `"${span}" is not an address, a subnet, or a rising range within one IP version`,
          ),
        ),
    ),
  );
  if (stored === undefined && isIP(toLxdName(place.name)) !== 0 && !isCopyByCluster(request))
    causes.push(fieldCause.forbidden('metadata.name', 'the name of an ACL cannot be an IP address'));
  if (causes.length > 0) throw invalidObject(kind.served, place.name, causes);
  return undefined;
};

/**
 * Changing an ACL of the default namespace that a Network lists, or one of its address sets, requires permission to edit that
 * Network, because the ACL filters the traffic of every tenant on it.
 */
export const admitSharedAcl: AdmissionRule = (
  { kind, operation, place, subresource, user },
  { authorizer, store },
) => {
  const { apiVersion, kind: setKind, plural: setPlural } = networkAddressSets;
  const { group, plural } = kind.served;
  if (group !== musterGroup || place.namespace !== defaultNamespace || subresource !== undefined)
    return undefined;
  if (plural !== networkACLs.plural && plural !== setPlural) return undefined;
  const view = viewStore(store);
  const set = { apiVersion, kind: setKind, metadata: { namespace: defaultNamespace, name: place.name } };
  const keys =
    plural === setPlural
      ? view
          .list(networkACLs, defaultNamespace)
          .filter((acl) => referencesAddressSet(acl, set))
          .map(keyOf)
      : [formatKey(set.metadata)];
  for (const network of view.list(networks).filter((one) => keys.some((key) => networkListsAcl(one, key)))) {
    const { name } = network.metadata;
    if (operation === 'delete' && plural === networkACLs.plural)
      throw forbiddenWrite(
        kind,
        place.name,
        `network ${name} lists it, and would drop all traffic; remove it there first`,
      );
    const may = (verb: string): boolean =>
      authorizer.decide(user, { verb, group, resource: networks.plural, name }).isAllowed;
    if (!may('patch') && !may('update'))
      throw forbiddenWrite(
        kind,
        place.name,
        `it applies to all of network ${name}, so only those who may edit that network can change it`,
      );
  }
  return undefined;
};

/** Refuses to list a tenant's ACL that has an owner: deleting the owner would delete the ACL, and bypass admission. */
export const admitListedAcls: AdmissionRule = ({ kind, object, place, stored }, { store }) => {
  if (kind.served.group !== musterGroup || kind.served.plural !== networks.plural) return undefined;
  const [now = [], before = []] = [object, stored].map((one) => (one as Network | undefined)?.spec.acls); // validated before admission
  for (const entry of now.filter((one) => one.includes('/') && !before.includes(one))) {
    const { deletionTimestamp, ownerReferences = [] } =
      viewStore(store).get(networkACLs, parseKey(entry))?.metadata ?? {};
    if (deletionTimestamp === undefined && ownerReferences.length === 0) continue;
    const problem = `NetworkACL ${entry} has an owner or is being deleted, and without it the network would drop all traffic`;
    throw invalidObject(kind.served, place.name, [fieldCause.forbidden('spec.acls', problem)]);
  }
  return undefined;
};
