import type { InstanceStatusHealed } from '../generated/instance.ts';

/** Describes the disk with which a healed instance continued. Completes "it is …". */
export function describeDiskAfterHealing({
  disk = 'Image',
  from,
  copiedAt = '',
}: InstanceStatusHealed): string {
  switch (disk) {
    case 'Image':
      return `recreated from its image; its disk on ${from} was abandoned`;
    case 'Shared':
      return `taken over from ${from} with its disk`;
    case 'Source':
      return `rolled back to the disk that it had before its move to ${from}`;
    case 'Standby':
      return `started from its standby copy of ${copiedAt}; later writes were left in a stray on ${from}`;
  }
}
