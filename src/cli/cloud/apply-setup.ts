import { buildDiskWipeQuery } from '../../api/cluster/host-resources.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import { confirm } from '../shared/ask.ts';
import { withCluster, type ClusterConnection } from '../shared/cluster-connection.ts';
import type { GlobalFlags } from '../program/flags.ts';
import { UsageError } from '../../base/usage-error.ts';
import { validateSetup } from './validate-setup.ts';
import { formatPlan, planCloud, type Change } from './plan.ts';
import { requestMemberResources, type CloudInventory } from './survey.ts';
import type { CloudSetup } from './setup.ts';

export interface PlanFlags extends GlobalFlags {
  readonly dryRun?: true;
  readonly yes?: true;
}

const limitMs = 10 * 60_000;

/** Shows the plan, asks for confirmation, and applies it. Returns false after a dry run. */
export async function applySetup(
  desired: CloudSetup,
  survey: CloudInventory,
  flags: PlanFlags,
): Promise<boolean> {
  const problems = validateSetup(desired, survey);
  if (problems.length > 0)
    throw new UsageError(`no disk was changed, because\n${problems.map((one) => `  ${one}`).join('\n')}`);
  const plan = planCloud(desired, survey);
  const { disks, changes } = plan;
  process.stdout.write(
    changes.length === 0 ? 'There is nothing to add.\n' : `\nThe plan:\n${formatPlan(plan)}\n`,
  );
  if (changes.length === 0 || flags.dryRun === true) return flags.dryRun !== true;
  await withCluster(flags.kubeconfig, (connection) => tryChanges(connection, changes));
  if (flags.yes !== true && !(await confirm('Continue?', '--yes')))
    throw new UsageError('no disk was changed');
  const applyPlan = async (connection: ClusterConnection): Promise<void> => {
    for (const { member, disk } of disks.filter((one) => one.disk.content !== undefined))
      await requestMemberResources(connection, member, buildDiskWipeQuery(disk));
    for (const change of changes) await write(connection, change, false);
  };
  await withCluster(flags.kubeconfig, applyPlan, limitMs);
  return true;
}

/** Dry-runs the changes, so that the API rejects them before any disk is wiped. */
async function tryChanges(connection: ClusterConnection, changes: readonly Change[]): Promise<void> {
  for (const change of changes) await write(connection, change, true);
}

async function write(
  { clusterApi, signal }: ClusterConnection,
  { resource, name, stored, spec }: Change,
  isDryRun: boolean,
): Promise<void> {
  const options = { fieldManager: 'muster-cloud', isForced: false, isDryRun };
  const { apiVersion, kind } = resource;
  if (stored === undefined) {
    await clusterApi.apply(
      resource,
      { apiVersion, kind, metadata: { name }, spec } as KubernetesObject,
      options,
      signal,
    ); // the spec belongs to this kind
    return;
  }
  // A merge patch replaces whole lists, so a concurrent addition would be lost.
  const now = await clusterApi.get(resource, stored.metadata, signal);
  if (now?.metadata.generation !== stored.metadata.generation)
    throw new Error(`${kind} ${name} was changed concurrently; run this command again to continue`);
  await clusterApi.mergePatch(resource, stored.metadata, { spec }, options, signal);
}
