import type { Snapshot } from '../../api/generated/snapshot.ts';
import { findSource, describeSnapshotSource } from '../../api/storage/snapshot-source.ts';
import type { Draft } from '../draft.ts';
import { settled, type Step } from '../step.ts';
import type { ExpiryDeps } from './expiry.ts';
import type { PlacementDeps } from './placement.ts';

const timeoutMs = 3_600_000;

/** An import creates the snapshots before their instance or volume. Deletes those of an import that died in between. */
export const cleanUpAbandonedImportStep: Step<Draft<Snapshot>, ExpiryDeps & PlacementDeps> = {
  async run(draft, { getSource, nowMs, remove }, signal) {
    const { metadata, spec } = draft;
    const isImported = /^import-[0-9a-f]{8}$/.test(spec.image ?? '');
    if (!isImported || findSource(draft) !== undefined || getSource(spec.of) !== undefined) return settled;
    const recheckMs = Date.parse(metadata.creationTimestamp ?? '') + timeoutMs - nowMs();
    if (recheckMs > 0)
      return {
        kind: 'waiting',
        reason: 'Importing',
        message: `waiting for ${describeSnapshotSource(spec.of)}`,
        recheckMs,
      };
    await remove(draft, signal);
    return settled;
  },
};
