import type { CephCluster } from '../../api/generated/ceph-cluster.ts';
import { isGivenUp } from '../../api/healing/is-given-up.ts';
import type { Draft } from '../draft.ts';
import { isDeleting } from '../finalizers.ts';
import type { InUseDeps } from '../in-use.ts';
import { settled, type Step } from '../step.ts';
import type { CephDeps } from './ceph-view.ts';

export interface KeysDeps {
  /** Creates the missing keys. */
  readonly makeKeys: (signal: AbortSignal) => Promise<void>;
  readonly deleteKeys: (signal: AbortSignal) => Promise<void>;
}

export interface EndingDeps extends InUseDeps {
  readonly resetPools: (signal: AbortSignal) => Promise<void>;
}

/** New keys would open nothing of a Ceph that has run. */
export const keys: Step<Draft<CephCluster>, KeysDeps> = {
  async run({ status }, { makeKeys, deleteKeys }, signal) {
    if (status.ending === true) await deleteKeys(signal);
    else if (status.founded !== true) await makeKeys(signal);
    return settled;
  },
};

/** No single deletion loses data: it takes those of the cluster, of every pool and of every disk. */
export const ending: Step<Draft<CephCluster>, EndingDeps> = {
  async run(draft, { listUsers, resetPools }, signal) {
    if (draft.status.ending === true || listUsers(draft).length > 0) return settled;
    // Only a forced deletion leaves pools, and the next Ceph cluster must create them again.
    await resetPools(signal);
    draft.status.ending = true;
    return settled;
  },
};

/** Who keeps the object from going. */
export function viewUse({ getCluster, listDisks, listMembers, listPools }: CephDeps): InUseDeps {
  return {
    listUsers: ({ metadata }) => [
      // Those of a Ceph that is lost stay, and are recreated in the next one.
      ...(isGivenUp(metadata) ? [] : listPools()).map((name) => `pool ${name}`),
      ...listDisks().flatMap((disk) => (isDeleting(disk.metadata) ? [] : [`disk ${disk.metadata.name}`])),
    ],
    listHolders() {
      const holders = listMembers().filter(({ status }) => status?.ceph !== undefined);
      const isTold = getCluster()?.status?.ending === true;
      return holders.length > 0 || isTold ? holders.map(({ metadata }) => metadata.name) : ['the cluster'];
    },
  };
}
