import type { CephCluster } from '../../api/generated/ceph-cluster.ts';
import { isForceRemoved } from '../../api/healing/is-given-up.ts';
import type { Draft } from '../draft.ts';
import { isDeleting } from '../finalizers.ts';
import type { InUseDeps } from '../in-use.ts';
import { settled, type Step } from '../step.ts';
import type { CephDeps } from './ceph-view.ts';

export interface CephKeysDeps {
  /** Creates the missing keys. */
  readonly makeKeys: (signal: AbortSignal) => Promise<void>;
  readonly deleteKeys: (signal: AbortSignal) => Promise<void>;
}

export interface TeardownDeps extends InUseDeps {
  readonly resetPools: (signal: AbortSignal) => Promise<void>;
}

/** Creates keys only until the Ceph cluster is founded, because a Ceph cluster that has run would not accept new keys. */
export const createCephKeysStep: Step<Draft<CephCluster>, CephKeysDeps> = {
  async run({ status }, { makeKeys, deleteKeys }, signal) {
    if (status.ending === true) await deleteKeys(signal);
    else if (status.founded !== true) await makeKeys(signal);
    return settled;
  },
};

/** Starts the teardown. No single deletion loses data: the cluster, every pool and every disk must all be deleted. */
export const teardownStep: Step<Draft<CephCluster>, TeardownDeps> = {
  async run(draft, { listUsers, resetPools }, signal) {
    if (draft.status.ending === true || listUsers(draft).length > 0) return settled;
    // Pools remain only after a forced deletion. The next Ceph cluster must create them again.
    await resetPools(signal);
    draft.status.ending = true;
    return settled;
  },
};

/** Lists the objects and members that block the deletion of the CephCluster. */
export function listDeletionBlockers({ getCluster, listDisks, listMembers, listPools }: CephDeps): InUseDeps {
  return {
    listUsers: ({ metadata }) => [
      // After a forced deletion the pools stay, and are recreated in the next Ceph cluster.
      ...(isForceRemoved(metadata) ? [] : listPools()).map((name) => `pool ${name}`),
      ...listDisks().flatMap((disk) => (isDeleting(disk.metadata) ? [] : [`disk ${disk.metadata.name}`])),
    ],
    listHolders() {
      const holders = listMembers().filter(({ status }) => status?.ceph !== undefined);
      const isTold = getCluster()?.status?.ending === true;
      return holders.length > 0 || isTold ? holders.map(({ metadata }) => metadata.name) : ['the cluster'];
    },
  };
}
