import type { Clock } from '../../../base/clock.ts';
import { HostError } from '../../exec/host-error.ts';
import type { Disk } from '../block/block-devices.ts';
import { pendingRemovalPrefix, temporaryEntryPrefix, imagePrefix } from '../content/tree-entries.ts';
import { runJsonCommand, ignoreMatchingError, wholeDiskTimeoutMs, type CephTools } from './ceph-tools.ts';
import { listImages } from './osd-pool.ts';

type RemovalTools = CephTools & { readonly clock: Clock };

interface TrashEntry {
  readonly id: string;
  readonly name: string;
}

// The features that Linux supports since 5.3. With an object map, a removal's time depends on the data, not the disk's size.
const features = '--image-feature=layering,exclusive-lock,object-map,fast-diff,deep-flatten';
// Ceph drops the watch of a killed client after 30 s.
const forgetClientMs = 40_000;
const retryMs = 2_000;
const depthKey = 'muster.depth';
// Linux cannot map an image with over 16 ancestors. Restores flatten at a lower depth, so later snapshots need not.
const maxAncestors = { ofRestore: 8, ofAny: 14 };

/** "@" is stored as "+", because RBD uses "@" for its own snapshots. */
export function describeDisk(nameOrImage: string): Disk {
  return { name: nameOrImage.replaceAll('+', '@'), id: nameOrImage.replaceAll('@', '+') };
}

export async function createImage(tools: CephTools, image: string, sizeBytes: number): Promise<void> {
  await takeName(tools, image, ['create', image, `--size=${sizeBytes}B`, ...listLayoutArgs(tools)]);
}

export async function cloneImage(tools: CephTools, from: Disk, image: string, mark?: string): Promise<void> {
  const isAtRest = from.name.includes('@');
  await (isAtRest ? cloneAtRest(tools, from.id, image) : cloneInUse(tools, from.id, image, mark));
  if (from.name.startsWith(imagePrefix)) return;
  const inherited = await ignoreMatchingError(
    /failed to get metadata .*\(2\)/,
    tools.rbd(['image-meta', 'get', from.id, depthKey]),
  );
  const depth = Number(inherited ?? 1) + 1;
  const isTooDeep = depth > (isAtRest ? maxAncestors.ofRestore : maxAncestors.ofAny);
  if (isTooDeep) await tools.rbd(['flatten', '--no-progress', image], wholeDiskTimeoutMs);
  await tools.rbd(['image-meta', 'set', image, depthKey, `${isTooDeep ? 0 : depth}`]);
}

/** Clones an unchanging image. Its clones share one RBD snapshot, as Linux cannot map a parent with over 510 snapshots. */
async function cloneAtRest(tools: CephTools, from: string, image: string): Promise<void> {
  const base = `${from}@base`;
  if ((await ignoreMatchingError(/clone error: \(2\)/, clone(tools, base, image))) !== undefined) return;
  // The snapshot gets its final name last, because an interrupted one has no object map, and cannot be cloned.
  const moment = await takeMoment(tools, from, image);
  const naming = tools.rbd([
    'snap',
    'rename',
    formatRbdImageSpec(tools, moment),
    formatRbdImageSpec(tools, base),
  ]);
  if ((await ignoreMatchingError(/File exists/, naming)) === undefined) await snap(tools, 'rm', moment);
  await clone(tools, base, image);
}

async function cloneInUse(tools: CephTools, from: string, image: string, mark?: string): Promise<void> {
  const moment = await takeMoment(tools, from, mark ?? image);
  await clone(tools, moment, image);
  // Ceph keeps the snapshot hidden for as long as the clone needs it.
  if (mark === undefined) await snap(tools, 'rm', moment);
}

/** Creates and returns an RBD snapshot that is named after the clone that it is for, so no other operation uses it. */
async function takeMoment(tools: CephTools, from: string, image: string): Promise<string> {
  const moment = `${from}@${image}`;
  if ((await ignoreMatchingError(/File exists/, snap(tools, 'create', moment))) === undefined) {
    // The existing snapshot is from an interrupted attempt, so its content is outdated.
    await snap(tools, 'rm', moment);
    await snap(tools, 'create', moment);
  }
  return moment;
}

function snap({ rbd }: CephTools, verb: 'create' | 'rm', snapshot: string): Promise<string> {
  return rbd(['snap', verb, '--no-progress', snapshot]);
}

function clone(tools: CephTools, snapshot: string, image: string): Promise<string> {
  return takeName(tools, image, [
    'clone',
    snapshot,
    formatRbdImageSpec(tools, image),
    '--rbd-default-clone-format=2',
    ...listLayoutArgs(tools),
  ]);
}

export async function renameImage(tools: CephTools, image: string, to: string): Promise<void> {
  await takeName(tools, to, ['rename', image, formatRbdImageSpec(tools, to)]);
}

/** Runs an `rbd` command that claims a name. If a killed rename left a stale `rbd_id` object, removes that and retries. */
async function takeName(tools: CephTools, image: string, args: readonly string[]): Promise<string> {
  const answer = await ignoreMatchingError(/File exists/, tools.rbd(args));
  if (answer !== undefined) return answer;
  if ((await listImages(tools))?.includes(image) === false) await tools.rados(['rm', `rbd_id.${image}`]);
  return tools.rbd(args);
}

/** An image with clones moves to the trash, and Ceph removes it together with the last clone. */
export async function removeImage(tools: RemovalTools, image: string): Promise<void> {
  // A partly removed image can no longer be opened.
  await ignoreMatchingError(
    /error opening image .*\(2\)/,
    tools.rbd(['snap', 'purge', '--no-progress', image], wholeDiskTimeoutMs),
  );
  const args = ['rm', '--no-progress', '--rbd-move-parent-to-trash-on-remove=true', image];
  await removeOnceUnwatched(tools, image, args, /delete error: \(2\)/);
}

/**
 * Removes the parents in the trash that have no clone left. A removal that is killed between a clone and its parent leaves
 * those behind, and they would hold their space and block the pool's deletion. Ceph refuses to remove one that has a clone.
 */
export async function removeUnusedParents(tools: RemovalTools): Promise<void> {
  // Repeats, because removing one can leave its own parent unused.
  for (let count = Infinity; ;) {
    const trash = await runJsonCommand<TrashEntry[]>(tools.rbd, ['trash', 'ls']);
    // Only images that Muster put into the trash. Those with other names belong to an administrator.
    const parents = trash.filter(
      ({ name }) => name.startsWith(pendingRemovalPrefix) || name.startsWith(temporaryEntryPrefix),
    );
    if (parents.length >= count) return;
    count = parents.length;
    for (const { id, name } of parents) {
      const args = ['trash', 'rm', '--no-progress', id];
      await removeOnceUnwatched(tools, name, args, /remove error: \(2\)|image has snapshots/);
    }
  }
}

async function removeOnceUnwatched(
  { clock, rbd, signal }: RemovalTools,
  image: string,
  args: readonly string[],
  harmless: RegExp,
): Promise<void> {
  const remove = async (): Promise<string> =>
    (await ignoreMatchingError(harmless, rbd(args, wholeDiskTimeoutMs))) ?? '';
  const untilMs = clock.monotonicMs() + forgetClientMs;
  while ((await ignoreMatchingError(/still has watchers/, remove())) === undefined) {
    if (clock.monotonicMs() > untilMs)
      throw new HostError('Busy', `removing ${image}: a Ceph client has it open; "rbd status" shows which`);
    await clock.sleep(retryMs, signal);
  }
}

export function formatRbdImageSpec({ namespace, osdPool }: CephTools, image: string): string {
  return `${osdPool}/${namespace}/${image}`;
}

function listLayoutArgs({ pool }: CephTools): readonly string[] {
  const dataPool = pool.settings?.ceph?.dataPool;
  return dataPool === undefined ? [features] : [features, `--data-pool=${dataPool}`];
}
