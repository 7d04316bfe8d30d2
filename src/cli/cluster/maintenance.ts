import { isMemberIn } from '../../api/cluster/member-state.ts';
import { isTrue } from '../../api/conditions.ts';
import { isCordoned, readEvacuationRecord, type EvacuationMode } from '../../api/placement/evacuation.ts';
import type { MaintenanceReviewStatus } from '../../api/generated/maintenance-review.ts';
import type { Member, MemberStatus } from '../../api/generated/member.ts';
import { instances, members } from '../../api/generated/resources.ts';
import { readyCondition } from '../../api/report-condition.ts';
import { keyOf } from '../../api/resource.ts';
import { formatTable } from '../../base/format-table.ts';
import { reviewMaintenance } from '../../workflows/review-maintenance.ts';
import { watchUntil } from '../../runtime/watch-until.ts';
import { confirm } from '../shared/ask.ts';
import type { ClusterConnection } from '../shared/cluster-connection.ts';
import { noteWorkContinuesOnInterrupt } from '../shared/interrupt-note.ts';
import { getMember } from './shared/member-access.ts';
import type { WaitFlags } from '../program/flags.ts';
import { openProgressLine } from '../shared/progress-line.ts';
import { UsageError } from '../../base/usage-error.ts';
import { suggestCommand } from '../shared/suggest-command.ts';

interface MaintenanceFlags<Action> extends WaitFlags {
  readonly action?: Action;
  readonly dryRun?: boolean;
  readonly force?: boolean;
  readonly ignoreBudgets?: boolean;
  readonly yes?: boolean;
}

export async function evacuateMember(
  connection: ClusterConnection,
  name: string,
  flags: MaintenanceFlags<EvacuationMode>,
): Promise<void> {
  const { clusterApi, signal } = connection;
  const { action: mode = null, force: ignoreQuorum = null, ignoreBudgets = null } = flags;
  await getMember(clusterApi, name, signal);
  const plan = await reviewMaintenance(connection, { action: 'Evacuate', member: name, mode: flags.action });
  if (plan.quorumProblem !== undefined && ignoreQuorum !== true)
    throw new UsageError(`${plan.quorumProblem}; pass --force to evacuate it anyway`);
  if (!(await approve(plan, `Evacuate ${name}?`, flags))) return;
  const spec = { evacuated: true, evacuation: { mode, ignoreQuorum, ignoreBudgets, skipReturn: null } };
  const changed = await clusterApi.mergePatch(members, { name }, { spec }, {}, signal);
  if (flags.wait === false) return;
  await follow(connection, changed, flags);
  const { items } = await clusterApi.list(instances, { fieldSelector: `status.member=${name}` }, signal);
  for (const left of items)
    console.error(
      `${keyOf(left)} remains on the member, stopped: ${readEvacuationRecord(left).message ?? 'it is being deleted'}`,
    );
  const { obstacles = [] } = await reviewMaintenance(connection, {
    action: 'Evacuate',
    member: name,
    mode: flags.action,
  });
  const restore = suggestRestore(connection, name, flags);
  if (obstacles.length > 0) {
    const head = `${name} is evacuated, but some instances are down or left behind until "${restore}":`;
    throw new Error([head, ...obstacles].join('\n  '));
  }
  console.error(`${name} is evacuated; "${restore}" puts it back into service`);
}

export async function restoreMember(
  connection: ClusterConnection,
  name: string,
  flags: MaintenanceFlags<'skip'>,
): Promise<void> {
  const { clusterApi, signal } = connection;
  const skipReturn = flags.action === 'skip' || null;
  await getMember(clusterApi, name, signal);
  const ask = async (): Promise<MaintenanceReviewStatus> =>
    skipReturn ? {} : reviewMaintenance(connection, { action: 'Restore', member: name });
  if (!(await approve(await ask(), `Restore ${name}?`, flags))) return;
  const evacuation = {
    mode: null,
    ignoreQuorum: null,
    ignoreBudgets: flags.ignoreBudgets ?? null,
    skipReturn,
    remove: null,
  };
  const changed = await clusterApi.mergePatch(
    members,
    { name },
    { spec: { evacuated: null, evacuation } },
    {},
    signal,
  );
  if (flags.wait === false) return;
  await follow(connection, changed, flags);
  for (const away of (await ask()).instances ?? [])
    console.error(`${away.name} has not returned: ${away.message ?? 'it is still moving'}`);
  console.error(
    isCordoned(changed)
      ? `${name} is not evacuated, but still cordoned; "${suggestCommand(connection, `kubectl uncordon ${name}`)}" in its cluster uncordons it and undoes a drain`
      : `${name} is in service`,
  );
}

export function printPlan({ instances: entries = [] }: MaintenanceReviewStatus): void {
  const rows = entries.map(({ name, action, to = '', message = '' }) => [name, action, to, message]);
  if (rows.length === 0) console.error('No instance needs to move.');
  else console.log(formatTable(['INSTANCE', 'ACTION', 'TO', 'NOTE'], rows));
}

/** Without the user's flags, the restore would wait for a budget that the evacuation ignored, or fail without a terminal. */
function suggestRestore(
  connection: ClusterConnection,
  name: string,
  { ignoreBudgets, yes }: MaintenanceFlags<unknown>,
): string {
  const flags = `${ignoreBudgets === true ? ' --ignore-budgets' : ''}${yes === true ? ' --yes' : ''}`;
  return suggestCommand(connection, `muster cluster restore ${name}${flags}`);
}

async function approve(
  plan: MaintenanceReviewStatus,
  question: string,
  { dryRun, yes }: MaintenanceFlags<unknown>,
): Promise<boolean> {
  printPlan(plan);
  if (dryRun === true) return false;
  if (yes === true || (plan.instances ?? []).length === 0 || (await confirm(question, '--yes'))) return true;
  // Fail, so that a script does not continue and power off the host.
  throw new UsageError('nothing was changed');
}

/** Follows the progress. The cluster does the work, and continues if this program exits. */
async function follow(
  connection: ClusterConnection,
  { metadata: { name }, spec }: Member,
  flags: MaintenanceFlags<unknown>,
): Promise<void> {
  const restore = suggestRestore(connection, name, flags);
  using _ =
    spec.evacuated === true
      ? noteWorkContinuesOnInterrupt('the evacuation', restore)
      : noteWorkContinuesOnInterrupt('the return', `${restore} --action skip`);
  using line = openProgressLine();
  let total = 1;
  await watchUntil(connection, members, { name }, async (seen) => {
    const {
      metadata,
      spec: wanted,
      status = {},
    } = seen ?? (await getMember(connection.clusterApi, name, connection.signal));
    if (wanted.evacuated !== spec.evacuated)
      throw new Error(`spec.evacuated of ${name} was changed by another client`);
    if (status.observedGeneration !== metadata.generation) return undefined;
    if (isTrue(status, readyCondition)) return true;
    if (isMemberIn({ status }, 'Pending'))
      throw new Error(`member ${name} has not joined yet; the change applies when it does`);
    if (!isTrue(status, 'Online') || isTrue(status, 'Stalled'))
      throw new Error(`member ${name} is offline or blocked; the operation continues when it is back`);
    total = Math.max(total, status.evacuation?.remaining ?? 0);
    const done = total - (status.evacuation?.remaining ?? 0);
    line.show(describeProgress(status, total), total > 1 ? { done, total } : undefined);
    return undefined;
  });
}

function describeProgress({ evacuation, message = '' }: MemberStatus, total: number): string {
  const { remaining = 0, instances: [first] = [] } = evacuation ?? {};
  if (first === undefined) return message;
  // With one instance, its own message has the share of its disk.
  const share = total === 1 ? '' : `${Math.floor((100 * (total - remaining)) / total)} %, `;
  return `${share}${remaining} left; ${first.name}: ${first.message ?? 'starting'}`;
}
