import { memberAddressOf } from '../../api/cluster/client-address.ts';
import { findMemberAddressProblem } from '../../api/cluster/member-address.ts';
import { listJoinedMembers } from '../../api/cluster/member-state.ts';
import { virtualAddressOf } from '../../api/cluster/virtual-address-of.ts';
import type { Member } from '../../api/generated/member.ts';
import { clusters, members } from '../../api/generated/resources.ts';
import { clusterName, controllersGroup } from '../../api/names.ts';
import { forbiddenWrite } from '../registry/refusals.ts';
import { prefixOf } from '../registry/storage-key.ts';
import type { AdmissionRule } from './admission-rule.ts';
import { viewStore } from './store-view.ts';

/** Rejects a new `spec.address` that cannot work. Muster's own writes are exempt, because they record an address in use. */
export const admitMemberAddress: AdmissionRule = ({ kind, object, place, stored, user }, { store }) => {
  if (kind.prefix !== prefixOf(members) || object === undefined || user.groups.includes(controllersGroup))
    return undefined;
  const before = stored as Member | undefined; // validated when it was stored
  const { address } = (object as unknown as Member).spec; // validated before admission
  if (before !== undefined && [before.spec.address, memberAddressOf(before)].includes(address))
    return undefined;
  const view = viewStore(store);
  const problem = findMemberAddressProblem(address, {
    others: listJoinedMembers(view.list(members))
      .filter(({ metadata }) => metadata.name !== place.name && metadata.deletionTimestamp === undefined)
      .map((member) => ({ name: member.metadata.name, address: memberAddressOf(member) })),
    virtualAddress: virtualAddressOf(view.get(clusters, { name: clusterName })),
  });
  if (problem !== undefined) throw forbiddenWrite(kind, place.name, `spec.address: ${problem}`);
  return undefined;
};
