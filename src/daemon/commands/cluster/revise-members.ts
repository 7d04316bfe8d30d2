import { setCondition } from '../../../api/conditions.ts';
import { members } from '../../../api/generated/resources.ts';
import type { Member } from '../../../api/generated/member.ts';
import { formatTimestamp } from '../../../api/formats/timestamp.ts';
import { straysCondition, straysNotReported } from '../../../api/healing/strays.ts';
import { assumeNoStraysAnnotation } from '../../../api/names.ts';
import { prefixOf } from '../../../apiserver/registry/storage-key.ts';
import type { Peer } from '../../../consensus/membership/membership.ts';
import type { StoredEntry, WriteOperation } from '../../../consensus/store/store.ts';

export const membersPrefix = prefixOf(members);

/**
 * The Members of a backup as they are after it is restored: nobody is in the database but `self`, which may have
 * another address than the member whose name it takes. The others are offline until a host joins under their name.
 */
export function reviseMembers(
  entries: readonly StoredEntry[],
  self: Peer,
  nowMs: number,
): readonly WriteOperation[] {
  return markUnreported(entries, nowMs, (member) =>
    member.metadata.name === self.name ? takeOver(member, self) : strike(member, nowMs),
  );
}

/** The writes that were lost may have created instances on any host, so each has to list what it has before new ones are placed. */
export function markUnreported(
  entries: readonly StoredEntry[],
  nowMs: number,
  revise = (member: Member): Member => member,
): readonly WriteOperation[] {
  return entries
    .filter(({ key }) => key.startsWith(membersPrefix))
    .map(({ key, value }): WriteOperation => {
      const member = revise(JSON.parse(Buffer.from(value).toString()) as Member); // validated when it was stored
      setCondition((member.status ??= {}), { type: straysCondition, ...straysNotReported }, nowMs);
      // The removal may have been cancelled in a lost write, and would delete the member's Ceph disks.
      Reflect.deleteProperty(member.spec.evacuation ?? {}, 'remove');
      // It was about an earlier recovery.
      Reflect.deleteProperty(member.metadata.annotations ?? {}, assumeNoStraysAnnotation);
      return { kind: 'put', key, value: Buffer.from(JSON.stringify(member)) };
    });
}

function takeOver(member: Member, { address }: Peer): Member {
  return { ...member, spec: { ...member.spec, address }, status: { ...member.status, ceph: undefined } };
}

/** No controller looks whether a member without a host is online. Nor has it failed: nothing is healed, and no host switched off. */
function strike(member: Member, nowMs: number): Member {
  const { id: _id, databaseRole: _role, publicKeySha256: _key, ceph: _ceph, ...status } = member.status ?? {};
  const message = 'Not seen since the cluster was restored from a backup';
  setCondition(status, { type: 'Online', status: 'False', reason: 'NoHeartbeat', message }, nowMs);
  const shutDownAt = formatTimestamp(nowMs);
  return { ...member, status: { ...status, state: 'Offline', message, roles: [], shutDownAt } };
}
