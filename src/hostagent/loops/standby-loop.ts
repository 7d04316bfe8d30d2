import { listKeysWhere, ownKeys, mergeKeys, periodicKeys } from '../../runtime/key-stream.ts';
import type { AgentInformers } from '../shared/informers.ts';
import type { InstanceDisks } from '../instance/disk/instance-disks.ts';
import type { InstanceRecords } from '../storage/instance-records.ts';
import type { RecordStore } from '../shared/record-store.ts';
import { createCopyAuditor } from '../standby/audit-copy.ts';
import { createStandbyAgent } from '../standby/standby-agent.ts';
import type { StandbyRecord } from '../standby/standby-records.ts';
import { queueOf, type LoopDeps } from './loop.ts';

// Polled, because the loss of a copy causes no event.
const auditEveryMs = 30_000;

export function createStandbyLoop(
  deps: LoopDeps,
  { instances: placed, standbys }: AgentInformers,
  disks: InstanceDisks,
  instanceRecords: InstanceRecords,
  records: RecordStore<StandbyRecord>,
) {
  const wake = (key: string): void => queue.add(key);
  const auditCopy = createCopyAuditor({ ...deps, disks, records });
  const queue = queueOf(
    deps,
    'standby copies',
    2,
    createStandbyAgent({ ...deps, auditCopy, disks, instanceRecords, placed, records, standbys, wake }),
  );
  // Ignores this member's own reports, which would otherwise trigger a retry or another report at once.
  const copies = ownKeys(standbys, ({ before, after }) => {
    const { check, message, next, progress } = after?.status?.standby ?? {};
    return (
      (message ?? progress) === undefined ||
      next === undefined ||
      check !== undefined ||
      before?.status?.standby?.next?.at !== next.at
    );
  });
  const departures = ownKeys(
    placed,
    ({ before, after }) =>
      after?.spec.standby !== undefined && before?.status?.move?.phase !== after.status?.move?.phase,
  );
  const listHeld = () => listKeysWhere(standbys, ({ status }) => status?.standby?.copy !== undefined);
  const audits = periodicKeys(listHeld, auditEveryMs, deps.clock);
  return { queue, records, keys: mergeKeys(copies, departures, audits) };
}
