import { join } from 'node:path';
import { ownKeys } from '../../runtime/key-stream.ts';
import { hasSpecChanged } from '../../runtime/what-changed.ts';
import type { AgentInformers } from '../shared/informers.ts';
import { createRecordStore } from '../shared/record-store.ts';
import { findRebootReason } from '../update/find-reboot-reason.ts';
import { createPackageAndPowerControl } from '../update/host-system.ts';
import { createUpdateAgent } from '../update/update-agent.ts';
import { queueOf, type LoopDeps } from './loop.ts';

export function createUpdateLoop(deps: LoopDeps, { members }: AgentInformers) {
  const { commands, packages, places } = deps.host;
  const reconcile = createUpdateAgent({
    ...deps,
    members,
    findRebootReason,
    records: createRecordStore(join(places.records, 'updates')),
    system: packages ?? createPackageAndPowerControl(commands),
  });
  return { queue: queueOf(deps, 'update', 1, reconcile), keys: ownKeys(members, hasSpecChanged) };
}
