import { isWithin, normalizePath } from '../../../api/instance/device-paths.ts';
import type { Attachment, Attachments } from '../../device/driver.ts';

/** Returns the normalized paths at which an attachment is mounted in the container. */
export function listMountPoints(attachment: Attachment): readonly string[] {
  if (attachment.kind === 'tpm') return [attachment.path, attachment.resourceManagerPath].map(normalizePath);
  return 'target' in attachment ? [normalizePath(attachment.target)] : [];
}

/** Returns the path of the socket file that a proxy creates in the container. */
function findSocketFile(attachment: Attachment): string | undefined {
  if (attachment.kind !== 'proxy' || attachment.side !== 'instance') return undefined;
  return attachment.listen.startsWith('unix:/') ? normalizePath(attachment.listen.slice(5)) : undefined;
}

/** Whether the attachment is a socket file at or below one of the paths. */
export function isSocketWithin(attachment: Attachment, paths: readonly string[]): boolean {
  const socket = findSocketFile(attachment);
  return socket !== undefined && paths.some((path) => isWithin(socket, path));
}

/** Returns the attachments in boot order: each follows the mounts above its path. Equal paths keep their order. */
export function sortForBoot(attachments: Attachments): readonly Attachment[] {
  const keyOf = (one: Attachment): string =>
    findSocketFile(one) ?? listMountPoints(one).toSorted().at(-1) ?? '';
  return Object.values(attachments)
    .flat()
    .toSorted((a, b) => Number(keyOf(a) > keyOf(b)) - Number(keyOf(a) < keyOf(b)));
}

/**
 * Returns the mount points that must stay when device `id` is attached or detached at `target`, outermost first. A mount at
 * `target` itself is included only if it covers the device.
 */
export function listKeptMounts(attachments: Attachments, id: string, target: string): readonly string[] {
  const { [id]: own = [] } = attachments;
  const all = sortForBoot(attachments);
  const position = all.findLastIndex((one) => own.includes(one));
  return all
    .flatMap((one, index) => {
      if (own.includes(one)) return [];
      const isOnTop = position >= 0 && index > position;
      return listMountPoints(one).filter((path) => isOnTop || path !== target);
    })
    .toSorted();
}
