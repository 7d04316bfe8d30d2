import { join } from 'node:path';
import { allowsPrivileged } from '../../api/instance/host-access.ts';
import { clusterName } from '../../api/names.ts';
import { listStrayIdsToDiscard } from '../../api/healing/strays.ts';
import type { AgentInformers } from '../shared/informers.ts';
import type { InstanceDisks } from '../instance/disk/instance-disks.ts';
import { createRecordStore } from '../shared/record-store.ts';
import type { OrphanedVolume } from '../volume/reconcile-orphaned-volume.ts';
import { StrayVolumes } from '../volume/stray-volumes.ts';
import { createVolumeAgent } from '../agents/volume/volume-agent.ts';
import { VolumeCopies } from '../move/volume-copies.ts';
import type { VolumeRecord } from '../storage/volume-record.ts';
import { listVolumeUsers } from '../volume/volume-users.ts';
import { queueOf, type LoopDeps } from './loop.ts';

export function createVolumeLoop(
  deps: LoopDeps,
  informers: AgentInformers,
  disks: InstanceDisks,
  listOrphans: () => readonly OrphanedVolume[],
) {
  const { host, memberName } = deps;
  const { arrivingVolumes, images, instances: placed, leaving, members, snapshots, volumes } = informers;
  const records = createRecordStore<VolumeRecord>(join(host.places.records, 'volumes'));
  const shared = { ...deps, disks, records, wake: (key: string): void => queue.add(key) };
  const strays = new StrayVolumes(members.get(memberName)?.status?.strayVolumes ?? []);
  const copies = new VolumeCopies({
    ...shared,
    strays,
    listOrphans,
    isDiscarded: (id) => listStrayIdsToDiscard(members.get(memberName)).includes(id),
    async isMounted(pool, id, signal) {
      const path = await disks.find(pool, id, signal);
      return path !== undefined && (await listVolumeUsers(host.instances, path, signal)).length > 0;
    },
  });
  const reconcile = createVolumeAgent({
    ...shared,
    arrivingVolumes,
    copies,
    images,
    leaving,
    placed,
    snapshots,
    volumes,
    allowsPrivileged: (namespace) => allowsPrivileged(informers.clusters.get(clusterName), namespace),
    instances: host.instances,
  });
  const queue = queueOf(deps, 'volumes', 2, reconcile);
  return { queue, records, copies, strays };
}
