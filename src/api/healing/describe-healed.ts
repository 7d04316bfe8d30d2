import type { InstanceStatusHealed } from '../generated/instance.ts';

/** What a healed instance went on with; completes "it is …". */
export function describeHealed({ disk = 'Image', from, copiedAt = '' }: InstanceStatusHealed): string {
  switch (disk) {
    case 'Image':
      return `made anew from its image; its disk on ${from} was given up`;
    case 'Shared':
      return `taken over from ${from} with its disk`;
    case 'Source':
      return `back on the disk that it had before its move to ${from}`;
    case 'Standby':
      return `started from its copy of ${copiedAt}; what it wrote since is in a stray on ${from}`;
  }
}
