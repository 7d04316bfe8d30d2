import { join } from 'node:path';
import { ownKeys } from '../../runtime/key-stream.ts';
import type { AgentInformers } from '../informers.ts';
import type { InstanceDisks } from '../instance/disk/instance-disks.ts';
import type { InstanceRecords } from '../instance/instance-records.ts';
import { createRecordStore } from '../record-store.ts';
import { createStandbyAgent } from '../standby/standby-agent.ts';
import type { StandbyRecord } from '../standby/standby-records.ts';
import { queueOf, type LoopDeps } from './loop.ts';

export function createStandbyLoop(
  deps: LoopDeps,
  { standbys }: AgentInformers,
  disks: InstanceDisks,
  instanceRecords: InstanceRecords,
) {
  const records = createRecordStore<StandbyRecord>(join(deps.host.places.records, 'standbys'));
  const wake = (key: string): void => queue.add(key);
  const queue = queueOf(
    deps,
    'standby copies',
    2,
    createStandbyAgent({ ...deps, disks, instanceRecords, records, standbys, wake }),
  );
  // Ignores this member's own failure report, which would otherwise trigger a retry at once.
  const keys = ownKeys(
    standbys,
    ({ before, after }) =>
      after?.status?.standby?.message === undefined ||
      before?.status?.standby?.next?.at !== after.status.standby.next?.at,
  );
  return { queue, records, keys };
}
