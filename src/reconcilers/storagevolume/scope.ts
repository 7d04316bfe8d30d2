import type { StorageVolume } from '../../api/generated/storage-volume.ts';
import { poolHas } from '../../api/storage/driver-capabilities.ts';
import type { Draft } from '../draft.ts';
import { settled, type Step } from '../step.ts';
import type { AssignSharedVolumeDeps } from './sharing.ts';

/** Marks the volumes that every member has to watch. */
export const markWatchScopeStep: Step<Draft<StorageVolume>, Pick<AssignSharedVolumeDeps, 'sharedPool'>> = {
  run({ status }, { sharedPool }) {
    if (poolHas(sharedPool, 'multiMount')) status.scope = 'Cluster';
    return settled;
  },
};
