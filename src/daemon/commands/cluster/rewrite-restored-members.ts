import { setCondition } from '../../../api/conditions.ts';
import { members } from '../../../api/generated/resources.ts';
import type { Member } from '../../../api/generated/member.ts';
import { formatTimestamp } from '../../../api/formats/timestamp.ts';
import { straysCondition, straysNotReportedCondition } from '../../../api/healing/strays.ts';
import { assumeNoStraysAnnotation } from '../../../api/names.ts';
import { prefixOf } from '../../../apiserver/registry/storage-key.ts';
import type { Peer } from '../../../consensus/membership/membership.ts';
import type { StoredEntry, WriteOperation } from '../../../consensus/store/store.ts';

export const membersPrefix = prefixOf(members);

/**
 * Rewrites the Members of a backup for a restore. Only `self` is in the database, and its address may differ from that of
 * the member whose name it takes. The others are offline until a host joins under their name.
 */
export function rewriteRestoredMembers(
  entries: readonly StoredEntry[],
  self: Peer,
  nowMs: number,
): readonly WriteOperation[] {
  return markStraysUnreported(entries, nowMs, (member) =>
    member.metadata.name === self.name ? takeOver(member, self) : strike(member, nowMs),
  );
}

/** Lost writes may have created instances on any host, so each member must report its strays before new ones are placed. */
export function markStraysUnreported(
  entries: readonly StoredEntry[],
  nowMs: number,
  revise = (member: Member): Member => member,
): readonly WriteOperation[] {
  return entries
    .filter(({ key }) => key.startsWith(membersPrefix))
    .map(({ key, value }): WriteOperation => {
      const member = revise(JSON.parse(Buffer.from(value).toString()) as Member); // validated when it was stored
      setCondition((member.status ??= {}), { type: straysCondition, ...straysNotReportedCondition }, nowMs);
      // The removal may have been cancelled in a lost write, and would delete the member's Ceph disks.
      Reflect.deleteProperty(member.spec.evacuation ?? {}, 'remove');
      // The period of a held feature level starts again, because the other hosts may still have the previous release.
      Reflect.deleteProperty(member.status.featureLevels ?? {}, 'since');
      // The annotation applied to an earlier recovery.
      Reflect.deleteProperty(member.metadata.annotations ?? {}, assumeNoStraysAnnotation);
      return { kind: 'put', key, value: Buffer.from(JSON.stringify(member)) };
    });
}

function takeOver(member: Member, { address }: Peer): Member {
  return { ...member, spec: { ...member.spec, address }, status: { ...member.status, ceph: undefined } };
}

/**
 * Marks a member offline, because no controller checks a member without a host. `shutDownAt` marks the outage as planned, so
 * that nothing is healed and no host is powered off.
 */
function strike(member: Member, nowMs: number): Member {
  const { id: _id, databaseRole: _role, publicKeySha256: _key, ceph: _ceph, ...status } = member.status ?? {};
  const message = 'Not seen since the cluster was restored from a backup';
  setCondition(status, { type: 'Online', status: 'False', reason: 'NoHeartbeat', message }, nowMs);
  const shutDownAt = formatTimestamp(nowMs);
  return {
    ...member,
    status: { ...status, state: 'Offline', message, roles: [], shutDownAt, wireGuardKey: undefined },
  };
}
