import type { Member, MemberStatusStray } from '../../api/generated/member.ts';
import { findCondition, type ConditionText } from '../../api/conditions.ts';
import { straysCondition, straysNotReportedCondition, type Stray } from '../../api/healing/strays.ts';
import { formatKey, type ObjectName } from '../../api/resource.ts';

export const maxStrays = 100;
const namedMax = 5;
// The size of the manifests is limited, because a Member is sent to every member whenever it changes.
const manifestsBytesMax = 64 * 1024;

/** `found` begins with the member's last report, whose entries from the trash may be outdated. */
export function mergeStrays<T extends Stray>(found: readonly T[], inTrash: readonly T[] = []): T[] {
  const others = found.filter((one) => one.inTrash !== true && !inTrash.some(({ id }) => id === one.id));
  return [...others, ...inTrash.toSorted((a, b) => (a.id < b.id ? -1 : 1))];
}

/** Truncates the strays to what fits in a Member's status. The rest appear as the first ones are resolved. */
export function listStrays(strays: readonly MemberStatusStray[]): MemberStatusStray[] {
  const capacity = { bytes: manifestsBytesMax };
  return strays.slice(0, maxStrays).map(({ manifest, ...stray }) => {
    if (manifest === undefined || manifest.length > capacity.bytes) return stray;
    capacity.bytes -= manifest.length;
    return { ...stray, manifest };
  });
}

/** Returns undefined if there are no strays and the condition was never set. */
export function describeStrays(
  strays: readonly ObjectName[],
  { status }: Pick<Member, 'status'>,
  isComplete: boolean,
): ConditionText | undefined {
  const before = findCondition(status, straysCondition);
  // Placement waits for this condition, so it is set only when the status lists all strays.
  if (before?.status === 'Unknown' && !isComplete) return straysNotReportedCondition;
  if (strays.length === 0) {
    const message = 'The cluster knows every instance and volume of this host';
    return before && { status: 'False', reason: 'NoStrays', message };
  }
  const names = strays.slice(0, namedMax).map(formatKey);
  const more = strays.length > namedMax ? ` and ${strays.length - namedMax} more` : '';
  const message =
    'This host has instances or volumes that the cluster does not expect here: ' +
    `${names.join(', ')}${more}. They are kept until you adopt or discard them: see "muster stray ` +
    'list"';
  return { status: 'True', reason: 'StraysFound', message };
}
