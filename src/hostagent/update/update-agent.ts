import { findCondition } from '../../api/conditions.ts';
import { isMemberIn } from '../../api/cluster/member-state.ts';
import type { Member, MemberStatusUpdate } from '../../api/generated/member.ts';
import { members as resource } from '../../api/generated/resources.ts';
import { findUpgradeObstacle, needsRebootCondition } from '../../api/cluster/upgrade.ts';
import { describeError } from '../../base/describe-error.ts';
import type { Informer } from '../../runtime/informer.ts';
import { commitDraft, setAgentCondition, type AgentTools, type Reconcile } from '../shared/agent-tools.ts';
import type { RecordStore } from '../shared/record-store.ts';
import type { PackageAndPowerControl } from './host-system.ts';
import { planUpdate, type UpdateRecord } from './plan-update.ts';
import { readUpgradeInputs } from '../../workflows/read-upgrade-inputs.ts';

export interface UpdateAgentDeps extends AgentTools {
  readonly members: Pick<Informer<Member>, 'get'>;
  readonly records: RecordStore<UpdateRecord>;
  readonly system: PackageAndPowerControl;
  readonly findRebootReason: () => Promise<string | undefined>;
}

const recordName = 'last';
const busyRecheckMs = 2_000;
const resyncMs = 60_000;

/** Reports whether this host needs a reboot, and carries out `spec.update` of its Member. */
export function createUpdateAgent(deps: UpdateAgentDeps): Reconcile {
  let canUpdate: boolean | undefined;
  return async (name, signal) => {
    const stored = name === deps.memberName ? deps.members.get(name) : undefined;
    if (stored === undefined || stored.metadata.deletionTimestamp !== undefined) return undefined;
    canUpdate ??= await deps.system.isPackagedService(signal);
    const draft = structuredClone(stored);
    const status = (draft.status ??= {});
    status.canUpdate = canUpdate || undefined;
    const { update: request } = stored.spec;
    if (request !== undefined)
      status.update = canUpdate ? await executeUpdate(deps, request, signal) : refuse(request);
    describeReboot(draft, await deps.findRebootReason(), deps.clock.now());
    await commitDraft(deps, resource, stored, draft, signal);
    return { recheckMs: request === undefined ? resyncMs : busyRecheckMs };
  };
}

function refuse(request: string): MemberStatusUpdate {
  return {
    request,
    state: 'Failed',
    message: 'it was not installed from the package, or its host has no systemd',
  };
}

function describeReboot(draft: Member, reason: string | undefined, nowMs: number): void {
  const status = (draft.status ??= {});
  if (reason !== undefined)
    setAgentCondition(
      draft,
      status,
      needsRebootCondition,
      { status: 'True', reason: 'Updated', message: reason },
      nowMs,
    );
  else if (findCondition(status, needsRebootCondition) !== undefined)
    setAgentCondition(
      draft,
      status,
      needsRebootCondition,
      { status: 'False', reason: 'Rebooted', message: '' },
      nowMs,
    );
}

async function executeUpdate(
  deps: UpdateAgentDeps,
  request: string,
  signal: AbortSignal,
): Promise<MemberStatusUpdate> {
  const { clusterApi, memberName, records, system } = deps;
  const record = await records.get(recordName);
  // The order matters: whether a reboot is needed is known only after the packages are installed.
  const run = await system.observeUpdate(signal);
  const needsReboot = (await deps.findRebootReason()) !== undefined;
  // Queries the API, not the cache: a member that is cut off, or whose upgrade was cancelled, must not reboot.
  const world = await readUpgradeInputs(clusterApi, signal);
  const { spec, status } = world.members.find(({ metadata }) => metadata.name === memberName) ?? {};
  const plan = planUpdate({
    request,
    record,
    run,
    needsReboot,
    bootId: await system.readBootId(),
    isEvacuated: spec?.update === request && spec.evacuated === true && isMemberIn({ status }, 'Evacuated'),
    obstacle: findUpgradeObstacle(world, memberName),
  });
  if ('wait' in plan) return { request, state: 'Updating', message: plan.wait };
  const { bootId: _bootId, ...told } = await act(deps, plan, record, signal);
  return told;
}

async function act(
  { logger, records, system }: UpdateAgentDeps,
  { act: what, record }: { readonly act?: 'reboot' | 'update'; readonly record: UpdateRecord },
  before: UpdateRecord | undefined,
  signal: AbortSignal,
): Promise<UpdateRecord> {
  if (what !== undefined) logger.info({ request: record.request, step: what }, 'this host is upgraded');
  try {
    if (what === 'update') await system.beginUpdate(signal);
    if (before?.request !== record.request || before.state !== record.state)
      await records.put(recordName, record);
    if (what === 'reboot') await system.reboot(signal);
    return record;
  } catch (error) {
    signal.throwIfAborted();
    const failed = { ...record, state: 'Failed', message: describeError(error) } as const;
    await records.put(recordName, failed);
    return failed;
  }
}
