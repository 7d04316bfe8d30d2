// Files can exceed the size of their disk after a restore, because a backup stores each copy of data that they have shared.
import { findCondition } from '../../api/conditions.ts';
import type { Instance } from '../../api/generated/instance.ts';
import type { StorageVolume } from '../../api/generated/storage-volume.ts';
import { type DiskSpace, overSizeCondition } from '../../api/storage/disk-space.ts';
import { mebibyte } from '../../base/sizes.ts';
import { type AgentTools, setAgentCondition } from '../shared/agent-tools.ts';

export interface Fit {
  /** Set if the files leave no space: a size with which the disk can be written to. */
  readonly neededBytes?: number | undefined;
}

interface SpaceSource {
  readSpace(path: string): Promise<DiskSpace | undefined>;
}

/** A write also needs space for metadata. */
const minFreeBytes = 64 * 1_024;
const headroom = 1.1;

/** Measures a disk that has a size, unless it is `known` to fit since its content or size was last replaced. */
export async function checkFit(
  disks: SpaceSource,
  path: string,
  sizeBytes: number | undefined,
  known: Fit | undefined,
): Promise<Fit | undefined> {
  if (sizeBytes === undefined) return undefined;
  if (known !== undefined && known.neededBytes === undefined) return known;
  const space = await disks.readSpace(path);
  if (space === undefined) return known;
  if (space.sizeBytes - space.usedBytes >= minFreeBytes) return {};
  const mebibytes = (Math.max(space.usedBytes, sizeBytes) * headroom) / mebibyte;
  return { neededBytes: Math.ceil(mebibytes + 1) * mebibyte };
}

/** Sets or removes the condition `OverSize`, and records an Event when it appears. */
export function reportFit(
  { clock, events }: Pick<AgentTools, 'clock' | 'events'>,
  draft: Instance | StorageVolume,
  { neededBytes }: Fit = {},
): void {
  const status = (draft.status ??= {});
  const isReported = findCondition(status, overSizeCondition) !== undefined;
  if (neededBytes === undefined) {
    if (isReported) status.conditions = status.conditions?.filter(({ type }) => type !== overSizeCondition);
    return;
  }
  const subject = draft.kind === 'Instance' ? 'its root disk' : 'the volume';
  const message = `cannot write to ${subject}, because its files fill or exceed its size; set a size of at least ${neededBytes / mebibyte}MiB, or delete files`;
  if (!isReported) events.record(draft, 'Warning', overSizeCondition, message);
  const condition = { status: 'True', reason: overSizeCondition, message } as const;
  setAgentCondition(draft, status, overSizeCondition, condition, clock.now());
}
