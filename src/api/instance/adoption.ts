import type { Instance } from '../generated/instance.ts';
import type { StorageVolume } from '../generated/storage-volume.ts';

/** The `spec.hold` of what `muster adopt` has not handed over yet, or has given back. */
export const adoptionHold = 'adoption';

/** The id that cloud-init inside knows from elsewhere. With another one it would set up everything again, host keys included. */
export const cloudInitIdAnnotation = 'muster.dev/cloud-init-id';

/** The query of the `fill` subresource, which copies a host directory into a disk. */
export interface FillOrder {
  /** The process whose mount namespace is used, because a daemon may have its own. */
  readonly pid: number;
  /** The query parameter is `folder`. */
  readonly directory: string;
  /** The host ID that owns the files of the container's root. */
  readonly base: number;
  /** `snapshot`: the source is immutable. `changing`: it is in use, and this pass only shortens the `last` one. */
  readonly pass: 'changing' | 'last' | 'snapshot';
}

/** A line of the answer. The last one has an error, or says whether the data are shared with the directory instead of copied. */
export type FillNews =
  { readonly error: string } | { readonly isShared: boolean } | { readonly progress: string };

/** Whether its disk is made empty, for somebody else to fill. */
export function beginsEmpty({ from }: Pick<(Instance | StorageVolume)['spec'], 'from'>): boolean {
  return from?.kind === 'Adoption' || from?.kind === 'Transfer';
}

/** On an instance that is stopped only while its network is handed over. */
export const pausedAnnotation = 'muster.dev/paused-for-network';
