import type { StorageVolume } from '../../api/generated/storage-volume.ts';
import { settled, type Step } from '../step.ts';

export interface SeveralWritersDeps {
  readonly countWriters: () => number;
}

/**
 * Declares a file system as shared that has got several writers through LXD's API or in an earlier release. Otherwise one
 * of them could not come back after a deletion.
 */
export const recordSeveralWritersStep: Step<StorageVolume, SeveralWritersDeps> = {
  run({ spec }, { countWriters }) {
    const isUndecided = spec.shared === undefined && (spec.contentType ?? 'filesystem') === 'filesystem';
    if (isUndecided && countWriters() > 1) spec.shared = true;
    return settled;
  },
};
