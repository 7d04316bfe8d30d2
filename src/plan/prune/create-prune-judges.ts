import { prefixOf, storageKey } from '../../apiserver/registry/storage-key.ts';
import { encodeJson } from '../../apiserver/schema/encode-json.ts';
import type { Store } from '../../consensus/store/store.ts';
import type { JudgePruning } from '../../manifests/prune-judge.ts';
import { OverlayStore } from '../overlay-store.ts';
import { PruningJudgement } from './judge-pruning.ts';

/** Judges on this member's store, because an object may rely on one that the repository's ServiceAccount cannot read. */
export function createPruneJudges(store: Store): JudgePruning {
  return async (request, signal) => {
    await store.readBarrier(signal);
    if (request.pending === undefined) return new PruningJudgement(store, request);
    const overlay = new OverlayStore(store);
    for (const object of request.pending) {
      const resource = request.kinds.find(object);
      if (resource === undefined) continue;
      const key = storageKey(prefixOf(resource), object.metadata);
      overlay.write([{ kind: 'put', key, value: Buffer.from(encodeJson(object)) }]);
    }
    return new PruningJudgement(overlay, request);
  };
}
