import type { Instance } from '../generated/instance.ts';
import type { StorageVolume } from '../generated/storage-volume.ts';
import type { ProgressAmount } from '../byte-progress.ts';

/** The `spec.hold` of an object that `muster adopt` has not handed over yet, or has given back. */
export const adoptionHold = 'adoption';

/**
 * The instance ID that cloud-init in the guest already knows. With another ID it would set everything up again, including
 * host keys.
 */
export const cloudInitIdAnnotation = 'muster.dev/cloud-init-id';

/** The query of the `fill` subresource, which copies a host directory into a disk. */
export interface DiskFillQuery {
  /** The process whose mount namespace is used, because a daemon may have its own. */
  readonly pid: number;
  /** The host directory to copy. Its query parameter is called `folder`. */
  readonly directory: string;
  /** The host ID that owns the files of the container's root user. */
  readonly base: number;
  /** `snapshot`: the source is immutable. `changing`: the source is in use, and this pass only shortens the `last` pass. */
  readonly pass: 'changing' | 'last' | 'snapshot';
}

/**
 * One line of the `fill` response. The last line has an error, or reports whether the disk shares its data with the source
 * directory instead of holding a copy.
 */
export type DiskFillProgress =
  | { readonly error: string }
  | { readonly isShared: boolean }
  | { readonly progress: string; readonly bytes?: ProgressAmount | undefined };

/** The `spec.from` of a container without an image. A VM needs none to start with an empty disk. */
export const emptyDiskSource = { kind: 'Empty', name: 'none' } as const;

/** Whether the disk is created empty, for an adoption, a Transfer or its user to fill. */
export function startsWithEmptyDisk({ from }: Pick<(Instance | StorageVolume)['spec'], 'from'>): boolean {
  return from?.kind === 'Adoption' || from?.kind === 'Transfer' || from?.kind === 'Empty';
}

/** An annotation on an instance that an adoption has stopped only while its network is handed over. */
export const pausedAnnotation = 'muster.dev/paused-for-network';
