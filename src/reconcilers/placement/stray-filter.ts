import type { Instance } from '../../api/generated/instance.ts';
import type { MemberStatusStray } from '../../api/generated/member.ts';
import { formatKey, keyOf } from '../../api/resource.ts';
import type { AttachedVolume } from './capacity.ts';
import type { Filter } from './sieve.ts';

const remedy = 'see "muster stray list"';

/** Rejects a member whose host would refuse the move, because the disks would overwrite a stray. */
export function buildStrayFilter(instance: Instance, attached: readonly AttachedVolume[]): Filter {
  const key = keyOf(instance);
  const healed = attached.flatMap(({ volume }) => (volume.status?.healed === undefined ? [] : keyOf(volume)));
  return ({ name, member: { status } }) => {
    if (status?.strays?.some((one) => formatKey(one) === key && !mayBeSpare(one, name, instance)) === true)
      return `has a stray instance with this name; ${remedy}`;
    const volume = status?.strayVolumes?.find((one) => healed.includes(formatKey(one)));
    return volume && `has a stray of volume ${volume.name}; ${remedy}`;
  };
}

/**
 * Whether the stray may be the copy that the source kept after a move whose target never started the instance. A move
 * back may overwrite that copy.
 */
function mayBeSpare({ reason }: MemberStatusStray, member: string, { status = {} }: Instance): boolean {
  const { healed, lastMove } = status;
  return (
    reason === 'PlacedElsewhere' &&
    lastMove?.result === 'Failed' &&
    lastMove.to !== member &&
    healed?.from !== member
  );
}
