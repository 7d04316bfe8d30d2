import { ignoreReasons } from '../../api/api-error.ts';
import { ownFeatureLevels } from '../../api/cluster/feature-level.ts';
import { evaluateUpgradeHold, findUpgradeHold, type UpgradeHold } from '../../api/cluster/upgrade-hold.ts';
import { clusters, members } from '../../api/generated/resources.ts';
import { clusterName } from '../../api/names.ts';
import { sanitizeLine } from '../../base/sanitize-line.ts';
import { UsageError } from '../../base/usage-error.ts';
import { watchUntil } from '../../runtime/watch-until.ts';
import type { WaitFlags } from '../program/flags.ts';
import { confirm } from '../shared/ask.ts';
import type { ClusterConnection } from '../shared/cluster-connection.ts';

interface FinishFlags extends WaitFlags {
  readonly dryRun?: boolean;
  readonly yes?: boolean;
}

const place = { name: clusterName };
/** The time that a member which was just upgraded gets to report its release. */
const reportMs = 15_000;
/** The time that the leader gets to notice that a blocker was just removed. */
const blockersMs = 3_000;
const finishMs = 60_000;

/** Prints a note on standard error if the feature level is held, and the user may read that. */
export async function printFeatureLevelHold({ clusterApi, signal }: ClusterConnection): Promise<void> {
  const cluster = await clusterApi.get(clusters, place, signal).catch(ignoreReasons('Forbidden'));
  const hold = findUpgradeHold(cluster, (await clusterApi.list(members, {}, signal)).items);
  if (hold === undefined) return;
  console.error(`Upgrade: ${hold.message}`);
  for (const summary of hold.waiting)
    console.error(`  waiting for level ${hold.level}: ${sanitizeLine(summary)}`);
  console.error(`  ${hold.advice}`);
}

/** Ends the hold of the feature level. */
export async function finishUpgrade(
  connection: ClusterConnection,
  { dryRun, yes, wait }: FinishFlags,
): Promise<void> {
  const hold = await requireFinishable(connection);
  if (hold === 'finished') {
    console.error('There is no upgrade to finish: the cluster is at its newest feature level.');
    return;
  }
  const { level, offline, outdated } = hold;
  for (const name of offline) {
    const release = outdated.includes(name)
      ? 'has not reported the new release'
      : 'was last seen with the new release';
    console.error(
      `Member ${name} is offline, and ${release}. If it returns with the previous one, it is Blocked until you upgrade it.`,
    );
  }
  console.error(`At feature level ${level}, the previous release can no longer be installed.`);
  if (dryRun === true) {
    console.error('This is a dry run: nothing was changed.');
    return;
  }
  if (
    offline.length > 0 &&
    yes !== true &&
    !(await confirm(`Finish without ${offline.join(', ')}?`, '--yes'))
  )
    throw new UsageError('nothing was changed');
  const earlier = (await connection.clusterApi.get(clusters, place, connection.signal))?.spec?.upgradeHold
    ?.finish;
  await requestFinish(connection, { level, withoutMembers: offline.length === 0 ? null : offline });
  console.error('Requested in spec.upgradeHold.finish of the Cluster.');
  if (wait !== false)
    await waitForLevel(
      connection,
      level,
      earlier === undefined ? null : { withoutMembers: null, ...earlier },
    );
}

function requireFinishable(connection: ClusterConnection): Promise<UpgradeHold | 'finished'> {
  const startMs = performance.now();
  return watchUntil(connection, clusters, place, async (cluster) => {
    if (cluster === undefined) throw new Error('the cluster has no Cluster object yet; try again');
    const { featureLevel = Infinity, upgradeHold } = cluster.status ?? {};
    // A leader of 0.4.0 reports no hold.
    const level = upgradeHold?.level ?? ownFeatureLevels.newest;
    if (level <= featureLevel) return 'finished';
    const { items } = await connection.clusterApi.list(members, {}, connection.signal);
    const hold = evaluateUpgradeHold(cluster, items, level);
    const outdated = hold.outdated.filter((name) => !hold.offline.includes(name));
    if (outdated.length === 0 && hold.blockers.length === 0) return hold;
    if (performance.now() < startMs + (outdated.length === 0 ? blockersMs : reportMs)) return undefined;
    if (outdated.length === 0) throw new Error(`cannot finish the upgrade: ${hold.blockers.join('; ')}`);
    const releases = items.map(
      ({ metadata, status }) => `${metadata.name} runs ${status?.version ?? 'an unknown release'}`,
    );
    throw new Error(
      `cannot finish the upgrade: not every member supports feature level ${level} (${releases.join(', ')}); upgrade the older members first`,
    );
  });
}

async function requestFinish(
  { clusterApi, signal }: ClusterConnection,
  finish: object | null,
): Promise<void> {
  await clusterApi.mergePatch(clusters, place, { spec: { upgradeHold: { finish } } }, {}, signal);
}

async function waitForLevel(
  connection: ClusterConnection,
  level: number,
  earlier: object | null,
): Promise<void> {
  const endMs = performance.now() + finishMs;
  await watchUntil(connection, clusters, place, async (cluster) => {
    const { featureLevel = 0, upgradeHold } = cluster?.status ?? {};
    if (level <= featureLevel) return true;
    if (performance.now() < endMs) return undefined;
    // Otherwise the level would rise at some later time, although the command has failed.
    await requestFinish(connection, earlier);
    throw new Error(
      `cannot finish the upgrade: ${upgradeHold?.message ?? 'the leader does not respond'}; try again`,
    );
  });
  console.error(`The upgrade is finished: the feature level is ${level}.`);
}
