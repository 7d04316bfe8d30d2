import { join } from 'node:path';
import type { AgentInformers } from '../informers.ts';
import type { InstanceDisks } from '../instance/disk/instance-disks.ts';
import type { InstanceRecords } from '../instance/instance-records.ts';
import { createRecordStore } from '../record-store.ts';
import { createVolumeAgent } from '../volume/volume-agent.ts';
import { VolumeCopies } from '../volume/volume-copies.ts';
import type { VolumeRecord } from '../volume/volume-record.ts';
import type { HostAgentDeps } from '../host-agent-deps.ts';
import { queueOf } from './loop.ts';

export function createVolumeLoop(
  deps: HostAgentDeps,
  informers: AgentInformers,
  disks: InstanceDisks,
  getInstanceRecords: () => InstanceRecords,
) {
  const { host } = deps;
  const { images, instances: placed, snapshots, volumes } = informers;
  const records = createRecordStore<VolumeRecord>(join(host.places.records, 'volumes'));
  const shared = { ...deps, disks, records, wake: (key: string): void => queue.add(key) };
  const copies = new VolumeCopies({
    ...shared,
    knowsInstance: async (hostName) => (await getInstanceRecords().listOf(hostName)).length > 0,
  });
  const reconcile = createVolumeAgent({
    ...shared,
    copies,
    images,
    placed,
    snapshots,
    volumes,
    instances: host.instances,
  });
  const queue = queueOf(deps, 'volumes', 2, reconcile);
  return { queue, records, copies };
}
