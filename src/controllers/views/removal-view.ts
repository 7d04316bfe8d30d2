import { listImagesOnlyOn, listTrashOnlyOn, listVolumesOnlyOn } from '../../api/cluster/only-on-member.ts';
import { cephName, listCephDisksAndMonitorsOn } from '../../api/storage/ceph.ts';
import type { RemovalFacts } from '../../reconcilers/member/removal.ts';
import { memberSilenceThresholdMs, type DatabaseView } from './database-view.ts';
import type { ClusterView } from './cluster-view.ts';

/** The inputs for deciding on a member's removal. */
export function gatherMemberRemovalInputs({ informers, database, ledger }: ClusterView): RemovalFacts {
  const { cephClusters, cephDisks, members, images, storagePools, storageVolumes, trashItems } = informers;
  return {
    instancesOn: (member) => ledger.keysOn(member),
    imagesOnlyOn: (member) => listImagesOnlyOn(member, images.list()),
    volumesOnlyOn: (member) => listVolumesOnlyOn(member, storageVolumes.list(), storagePools.list()),
    trashOnlyOn: (member) => listTrashOnlyOn(member, trashItems.list()),
    cephPartsOn: (member) => listCephDisksAndMonitorsOn(member, cephClusters.get(cephName), cephDisks.list()),
    // Count the database's nodes, so that a Member whose host has not joined yet is left out.
    countMembers: () => (database.nodes() ?? members.list()).length,
    countOtherVoters: (member) => countOtherVoters(database, member),
  };
}

function countOtherVoters(
  database: DatabaseView,
  member: string,
): ReturnType<RemovalFacts['countOtherVoters']> {
  const voters = (database.nodes() ?? []).filter(({ name, role }) => role === 'voter' && name !== member);
  const online = voters.filter(({ name }) => {
    const { ms, isHeard } = database.silenceOf(name);
    return isHeard && ms <= memberSilenceThresholdMs;
  });
  return { all: voters.length, online: online.length };
}
