import { randomBytes } from 'node:crypto';
import {
  findUpgradeObstacle,
  findUpgradeRefusal,
  needsRebootCondition,
  orderMembersForUpgrade,
} from '../../api/cluster/upgrade.ts';
import { findCondition } from '../../api/conditions.ts';
import type { ClusterStatusUpgrade } from '../../api/generated/cluster.ts';
import type { Member } from '../../api/generated/member.ts';
import { clusters } from '../../api/generated/resources.ts';
import { clusterName } from '../../api/names.ts';
import { describeError } from '../../base/describe-error.ts';
import { formatTable } from '../../base/format-table.ts';
import { readUpgradeInputs } from '../../workflows/read-upgrade-inputs.ts';
import { pollUntil } from '../../runtime/watch-until.ts';
import { confirm } from '../shared/ask.ts';
import { withCluster, type ClusterConnection } from '../shared/cluster-connection.ts';
import type { GlobalFlags, WaitFlags } from '../program/flags.ts';
import { UsageError } from '../../base/usage-error.ts';
import { finishUpgrade, printFeatureLevelHold } from './upgrade-hold.ts';

interface UpgradeFlags extends GlobalFlags, WaitFlags {
  readonly cancel?: boolean;
  readonly finish?: boolean;
  readonly dryRun?: boolean;
  readonly yes?: boolean;
}

const lookEveryMs = 1_000;
const answerMs = 10_000;
// How long the cluster may stay unreachable. The only member that the kubeconfig knows may be the one that reboots.
const timeoutMs = 35 * 60_000;

const warnings = new Map([
  [
    1,
    'There is only one member: its instances stop during the upgrade, and so does the API during a reboot.',
  ],
  [
    2,
    'There are only two members: while one is upgraded, a failure of the other stops the API and all instances.',
  ],
]);

/** Starts an upgrade, resumes a paused one, or watches the one that is running. */
export async function upgradeCluster(connection: ClusterConnection, flags: UpgradeFlags): Promise<void> {
  if (flags.finish === true) return finishUpgrade(connection, flags);
  const told = await readUpgrade(connection);
  if (flags.cancel === true) return cancel(connection, told);
  if (told?.state === 'Running') console.error(`An upgrade is in progress: ${told.message}`);
  const request =
    told?.state === 'Running'
      ? told.request
      : await begin(connection, told?.state === 'Paused' ? told : undefined, flags);
  if (request === undefined || flags.wait === false || flags.dryRun === true) return;
  await follow(request, flags);
  // The upgrade has succeeded, whether or not this note can be printed.
  await withCluster(flags.kubeconfig, printFeatureLevelHold, answerMs).catch(() => undefined);
}

async function readUpgrade({
  clusterApi,
  signal,
}: ClusterConnection): Promise<ClusterStatusUpgrade | undefined> {
  return (await clusterApi.get(clusters, { name: clusterName }, signal))?.status?.upgrade;
}

/** Returns the ID of the upgrade request, or undefined after a dry run. */
async function begin(
  { clusterApi, signal }: ClusterConnection,
  paused: ClusterStatusUpgrade | undefined,
  { dryRun, yes }: UpgradeFlags,
): Promise<string | undefined> {
  const world = await readUpgradeInputs(clusterApi, signal);
  const { members } = world;
  printPlan(members, paused);
  const obstacle = findUpgradeRefusal(members, true) ?? findUpgradeObstacle(world, paused?.member);
  if (obstacle !== undefined) throw new Error(`cannot upgrade: ${obstacle}`);
  if (dryRun === true) return undefined;
  if (yes !== true && !(await confirm('Upgrade them?', '--yes'))) throw new UsageError('nothing was changed');
  const upgrade = { request: randomBytes(6).toString('hex'), allowDowntime: members.length === 1 || null };
  await clusterApi.mergePatch(clusters, { name: clusterName }, { spec: { upgrade } }, {}, signal);
  return upgrade.request;
}

function printPlan(members: readonly Member[], paused: ClusterStatusUpgrade | undefined): void {
  const rank = ({ metadata }: Member): number => Number(metadata.name !== paused?.member);
  const rows = orderMembersForUpgrade(members, paused?.done ?? [])
    .toSorted((a, b) => rank(a) - rank(b))
    .map(({ metadata, status = {} }) => {
      const reboot = findCondition(status, needsRebootCondition);
      const why = reboot?.status === 'True' ? `yes: ${reboot.message}` : 'if an update needs it';
      return [
        metadata.name,
        status.version ?? '',
        status.kernel ?? '',
        String(status.instanceCount ?? 0),
        why,
      ];
    });
  if (paused !== undefined) console.error(`This resumes the paused upgrade: ${paused.message}`);
  console.log(formatTable(['MEMBER', 'VERSION', 'KERNEL', 'INSTANCES', 'REBOOT'], rows));
  console.error('In this order, each member is evacuated, updated and restored.');
  const warning = warnings.get(members.length);
  if (warning !== undefined) console.error(warning);
}

async function cancel(
  { clusterApi, signal }: ClusterConnection,
  told: ClusterStatusUpgrade | undefined,
): Promise<void> {
  await clusterApi.mergePatch(clusters, { name: clusterName }, { spec: { upgrade: null } }, {}, signal);
  if (told === undefined || told.state === 'Completed') {
    console.error('No upgrade is in progress. To undo one, install the previous package on each member.');
    return;
  }
  console.error('Upgrade cancelled; package updates that have started will finish.');
  if (told.member !== undefined)
    console.error(`"muster cluster restore ${told.member}" puts that member back into service.`);
}

/**
 * Follows the upgrade, and reconnects to a reachable member for each poll. The cluster continues if this program or its
 * host stops.
 */
async function follow(request: string, { kubeconfig }: GlobalFlags): Promise<void> {
  let shown = '';
  let heardMs = performance.now();
  let isTakenUp = false;
  await pollUntil({}, lookEveryMs, async () => {
    const seen = await withCluster(kubeconfig, readUpgrade, answerMs).catch((error: unknown) => {
      if (performance.now() - heardMs < timeoutMs) return 'silent' as const;
      throw new Error(`the cluster does not answer: ${describeError(error)}`);
    });
    if (seen === 'silent') return undefined;
    heardMs = performance.now();
    if (seen?.request !== request) {
      if (isTakenUp) throw new Error('the upgrade was cancelled or replaced by another client');
      return undefined;
    }
    isTakenUp = true;
    if (seen.state === 'Paused')
      throw new Error(`the upgrade is paused: ${seen.message}. Run the same command to resume it`);
    if (seen.message !== shown) console.error((shown = seen.message));
    return seen.state === 'Completed' || undefined;
  });
}
