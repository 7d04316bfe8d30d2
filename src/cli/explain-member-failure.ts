import { isWitness } from '../api/cluster/witness.ts';
import type { Member } from '../api/generated/member.ts';
import { systemClock } from '../base/clock.ts';
import { ignoreReasons } from '../api/api-error.ts';
import type { MaintenanceReviewSpec, MaintenanceReviewStatus } from '../api/generated/maintenance-review.ts';
import { members } from '../api/generated/resources.ts';
import { formatTable } from '../base/format-table.ts';
import { suggestValidValues } from '../base/suggest-valid-values.ts';
import { UsageError } from '../base/usage-error.ts';
import { reviewMaintenance } from '../workflows/review-maintenance.ts';
import type { ClusterConnection } from './shared/cluster-connection.ts';
import { formatJsonOrYaml } from './shared/output.ts';

interface LossFlags {
  readonly failureDomain?: string;
  readonly output: 'json' | 'table' | 'yaml';
}

type InstanceOutcome = NonNullable<MaintenanceReviewStatus['instances']>[number] & {
  /** For an instance that is down: the time of its newest backup, if it has one. */
  readonly backedUpAt?: string | undefined;
};

interface LossReport extends NonNullable<MaintenanceReviewStatus['loss']> {
  readonly failureDomain?: string | undefined;
  readonly keepsQuorum: boolean;
  readonly quorumProblem?: string | undefined;
  readonly instances: readonly InstanceOutcome[];
  /** The number of affected instances beyond the limit of a review. */
  readonly notListed: number;
}

/** Limits the reviews that are in progress, because the leader answers each in one turn of its event loop. */
const reviewsAtOnce = 4;

export async function explainMemberFailure(
  connection: ClusterConnection,
  member: string | undefined,
  { failureDomain, output }: LossFlags,
): Promise<void> {
  const { clusterApi, signal } = connection;
  if (member !== undefined && failureDomain !== undefined)
    throw new UsageError('name a member or a failure domain, not both');
  const listed = await clusterApi.list(members, {}, signal).catch(ignoreReasons('Forbidden'));
  if (member !== undefined) requireMember(listed?.items, member);
  const witnesses = new Set(listed?.items.filter(isWitness).map(({ metadata }) => metadata.name));
  const specs: readonly MaintenanceReviewSpec[] =
    (member ?? failureDomain) === undefined
      ? (listed ?? (await clusterApi.list(members, {}, signal))).items.map(({ metadata }) => ({
          action: 'Fail',
          member: metadata.name,
        }))
      : [{ action: 'Fail', member, failureDomain }];
  const losses: LossReport[] = [];
  for (let at = 0; at < specs.length; at += reviewsAtOnce) {
    const some = specs.slice(at, at + reviewsAtOnce);
    losses.push(
      ...(await Promise.all(
        some.map(async (spec) => toReport(spec, await reviewMaintenance(connection, spec))),
      )),
    );
  }
  process.stdout.write(
    output === 'table'
      ? losses.map((one) => formatLoss(one, witnesses, systemClock.now())).join('\n')
      : formatJsonOrYaml({ losses }, output),
  );
  process.exitCode = Math.max(...losses.map(exitCodeOf));
}

/** A review would wait for an unknown member until it stalls. */
function requireMember(known: readonly Member[] | undefined, name: string): void {
  const names = known?.map(({ metadata }) => metadata.name);
  if (names?.includes(name) === false)
    throw new Error(`member "${name}" does not exist; ${suggestValidValues(name, names)}`);
}

function toReport(
  { failureDomain }: MaintenanceReviewSpec,
  { counts = {}, instances = [], loss, quorumProblem }: MaintenanceReviewStatus,
): LossReport {
  if (loss === undefined) throw new Error('the leader cannot predict a loss; upgrade all members first');
  return {
    failureDomain,
    ...loss,
    keepsQuorum: quorumProblem === undefined,
    quorumProblem,
    instances: instances.map((one) =>
      one.action === 'Down' ? { ...one, backedUpAt: one.backup?.takenAt } : one,
    ),
    notListed: Object.values(counts).reduce((sum, count) => sum + count, 0) - instances.length,
  };
}

function exitCodeOf({ keepsQuorum, outages, unmet = [] }: LossReport): number {
  if (!keepsQuorum) return 5;
  if (unmet.length > 0) return 4;
  return outages > 0 ? 3 : 0;
}

function formatLoss(loss: LossReport, witnesses: ReadonlySet<string>, nowMs: number): string {
  const { failureDomain, forwards = [], instances, keepRunning, notListed, quorumProblem, unmet = [] } = loss;
  const names = loss.members.map((name) => (witnesses.has(name) ? `${name} (the witness)` : name)).join(', ');
  const what = failureDomain === undefined ? `member ${names}` : `failure domain ${failureDomain} (${names})`;
  const rows = instances.map((one) => [
    one.stopped === true ? `${one.name} (stopped)` : one.name,
    ...describeFate(one, nowMs),
  ]);
  return [
    `If ${what} fails, ${quorumProblem ?? 'the quorum holds'}.`,
    ...(rows.length === 0 ? [] : [formatTable(['INSTANCE', 'OUTCOME', 'DATA', 'REASON'], rows)]),
    ...(notListed === 0 ? [] : [`Affected instances that are not listed: ${notListed}`]),
    `Instances that keep running: ${keepRunning}`,
    ...(forwards.length === 0 ? [] : [`Forwards without a target: ${forwards.join(', ')}`]),
    ...(unmet.length === 0 ? [] : [`Must survive, and would not: ${unmet.join(', ')}`]),
    '',
  ].join('\n');
}

const disks = {
  Shared: 'its shared disk',
  Source: 'the source of its move',
  Image: 'a new disk from its image',
};

function describeFate(
  { action, backup, copiedAt = '', disk = 'Image', message = '', to = '' }: InstanceOutcome,
  nowMs: number,
): readonly string[] {
  const ageOf = (time: string): string => {
    const minutes = Math.max(0, Math.round((nowMs - Date.parse(time)) / 60_000));
    return minutes < 120 ? `${minutes} min old` : `${Math.round(minutes / 60)} h old`;
  };
  if (action !== 'Down')
    return [`healed on ${to}`, disk === 'Standby' ? `a copy, ${ageOf(copiedAt)}` : disks[disk], ''];
  // A leader of release 0.5.0 does not report backups.
  if (backup === undefined) return ['down', 'unknown', message];
  const { id = '', takenAt, problem } = backup;
  const saved = takenAt === undefined ? 'no backup' : `a backup, ${ageOf(takenAt)} (${id})`;
  const data = copiedAt === '' ? saved : `a copy, ${ageOf(copiedAt)}; ${saved}`;
  return ['down', data, problem === undefined ? message : `${message}; ${problem}`];
}
