import { findCondition } from '../api/conditions.ts';
import type { Instance } from '../api/generated/instance.ts';
import { describeDiskAfterHealing } from '../api/healing/describe-disk-after-healing.ts';
import { formatTable } from '../base/format-table.ts';
import type { ClusterConnection } from './shared/cluster-connection.ts';
import { getInstance } from './instance/shared/instance-access.ts';

export async function explainPlacement(connection: ClusterConnection, name: string): Promise<void> {
  console.log(formatPlacement(await getInstance(connection, name)));
}

/** Formats the scheduler's recorded decision, or its last attempt for an instance that is still pending. */
export function formatPlacement({ metadata: { name }, status = {} }: Instance): string {
  const { member, placement, healed, epoch } = status;
  if (member !== undefined && healed !== undefined && healed.epoch === epoch)
    return `${name} is on member ${member} because ${healed.from} failed: it was ${describeDiskAfterHealing(healed)}`;
  if (placement === undefined) {
    if (member !== undefined)
      return `${name} is on member ${member}; the scheduler made no choice, for example because the member was specified`;
    return `${name} is not placed: ${findCondition(status, 'Ready')?.message ?? 'it has no status yet'}`;
  }
  const { member: chosen, passedOver = [] } = placement;
  const rows = passedOver.toReversed().flatMap(({ reason, suitable, members, count }) => {
    const names = count > members.length ? [...members, `(${count - members.length} more)`] : members;
    return names.map((other) => [other, suitable ? 'suitable' : 'unsuitable', reason]);
  });
  if (chosen !== undefined) {
    const hadRivals = passedOver.some(({ suitable }) => suitable);
    rows.unshift([
      chosen,
      'chosen',
      hadRivals
        ? 'meets every requirement, and no other ranks higher'
        : 'is the only one that meets every requirement',
    ]);
  }
  const moved = chosen === member ? '' : `, where it was moved after this decision`;
  const headline =
    member === undefined
      ? `${name} is waiting for a suitable member`
      : `${name} is on member ${member}${moved}`;
  return `${headline}\n\n${formatTable(['MEMBER', 'VERDICT', 'REASON'], rows)}`;
}
