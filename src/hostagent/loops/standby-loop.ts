import { ownKeys, mergeKeys } from '../../runtime/key-stream.ts';
import type { AgentInformers } from '../informers.ts';
import type { InstanceDisks } from '../instance/disk/instance-disks.ts';
import type { InstanceRecords } from '../instance/instance-records.ts';
import type { RecordStore } from '../record-store.ts';
import { createStandbyAgent } from '../standby/standby-agent.ts';
import type { StandbyRecord } from '../standby/standby-records.ts';
import { queueOf, type LoopDeps } from './loop.ts';

export function createStandbyLoop(
  deps: LoopDeps,
  { instances: placed, standbys }: AgentInformers,
  disks: InstanceDisks,
  instanceRecords: InstanceRecords,
  records: RecordStore<StandbyRecord>,
) {
  const wake = (key: string): void => queue.add(key);
  const queue = queueOf(
    deps,
    'standby copies',
    2,
    createStandbyAgent({ ...deps, disks, instanceRecords, placed, records, standbys, wake }),
  );
  // Ignores this member's own reports, which would otherwise trigger a retry or another report at once.
  const copies = ownKeys(standbys, ({ before, after }) => {
    const { message, next, progress } = after?.status?.standby ?? {};
    return (
      (message ?? progress) === undefined ||
      next === undefined ||
      before?.status?.standby?.next?.at !== next.at
    );
  });
  const departures = ownKeys(
    placed,
    ({ before, after }) =>
      after?.spec.standby !== undefined && before?.status?.move?.phase !== after.status?.move?.phase,
  );
  return { queue, records, keys: mergeKeys(copies, departures) };
}
