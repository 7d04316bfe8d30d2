import {
  describeCounts,
  describeEffect,
  effectLabels,
  exceedsSeverity,
  planSeverities,
  planPath,
  plans,
  type Plan,
  type PlanSeverity,
  type PlannedObject,
  type PlanSpec,
} from '../api/plan.ts';
import { isApiError } from '../api/api-error.ts';
import { formatKey } from '../api/resource.ts';
import { formatTable } from '../base/format-table.ts';
import { sanitizeLine } from '../base/sanitize-line.ts';
import { requestOnce } from '../runtime/request.ts';
import { formatPlanMarkdown } from './plan-markdown.ts';
import type { ClusterConnection } from './shared/cluster-connection.ts';
import { formatJsonOrYaml } from './shared/output.ts';
import { readManifestFiles } from './shared/read-manifest-files.ts';
import { UsageError } from '../base/usage-error.ts';

interface PlanFlags {
  readonly filename: readonly string[];
  readonly namespace?: string;
  readonly recursive?: boolean;
  readonly serverSide?: boolean;
  readonly fieldManager?: string;
  readonly forceConflicts?: boolean;
  readonly prune?: string;
  readonly repository?: string;
  readonly decryptionSecret?: string;
  readonly allow: PlanSeverity;
  readonly output: 'json' | 'markdown' | 'table' | 'yaml';
}

const deadlineMs = 65_000;
// Codes 1 and 2 are taken by errors, so the first level above "none" gets 3.
const exitCodeOffset = 2;

export async function printPlan(connection: ClusterConnection, flags: PlanFlags): Promise<void> {
  checkFlags(flags);
  const { filename, recursive = false, repository, fieldManager = 'kubectl', forceConflicts: force } = flags;
  const plan = await requestPlan(connection, {
    namespace: connection.namespace,
    files: await readManifestFiles(filename, {
      isRecursive: recursive,
      isRepository: repository !== undefined,
    }),
    serverSide: flags.serverSide === true ? { fieldManager, force } : undefined,
    pruneSelector: flags.prune,
    repository,
    decryptionSecretName: flags.decryptionSecret,
  });
  checkObjects(plan, flags);
  for (const warning of plan.warnings) console.error(`Warning: ${sanitizeLine(warning)}`);
  process.stdout.write(formatAs(flags.output, plan));
  if (exceedsSeverity(plan.level, flags.allow))
    process.exitCode = exitCodeOffset + planSeverities.indexOf(plan.level);
}

function checkFlags({
  filename,
  serverSide,
  fieldManager,
  forceConflicts,
  prune,
  repository,
}: PlanFlags): void {
  if (filename.length === 0) throw new UsageError('name the manifests with -f FILE, -f DIRECTORY or -f -');
  if (prune?.trim() === '') throw new UsageError('--prune needs a label selector, such as app=shop');
  if (serverSide !== true && (fieldManager ?? forceConflicts) !== undefined)
    throw new UsageError('--field-manager and --force-conflicts need --server-side');
  if (repository !== undefined && (serverSide ?? prune) !== undefined)
    throw new UsageError('a repository applies and prunes in its own way: omit --server-side and --prune');
}

function checkObjects({ objects }: Plan, { namespace, repository }: PlanFlags): void {
  const given = objects.filter(({ file }) => file !== undefined);
  // Empty input, as from a build that printed nothing, must not lead to pruning everything.
  if (given.length === 0) throw new UsageError('the files have no objects');
  if (namespace === undefined || repository !== undefined) return;
  const other = given.find((object) => (object.namespace ?? namespace) !== namespace);
  if (other !== undefined)
    throw new UsageError(
      `${nameObject(other)} is not in namespace ${namespace}, so kubectl refuses it; omit -n`,
    );
}

function requestPlan({ endpoint, signal }: ClusterConnection, spec: PlanSpec): Promise<Plan> {
  const body = { apiVersion: plans.apiVersion, kind: plans.kind, spec };
  return requestOnce<Plan>(endpoint, { method: 'POST', path: planPath, body }, deadlineMs, signal).catch(
    (error: unknown) => {
      if (isApiError(error, 'BadRequest', 'Invalid')) throw new UsageError(error.message);
      if (isApiError(error, 'RequestEntityTooLarge'))
        throw new UsageError('the manifests are larger than 3 MiB together; plan them in parts');
      if (!isApiError(error, 'NotFound')) throw error;
      if (error.status.details?.kind === 'GitRepository') throw new UsageError(error.message);
      throw new Error('this member cannot compute plans; upgrade it first');
    },
  );
}

function formatAs(output: PlanFlags['output'], plan: Plan): string {
  if (output === 'markdown') return formatPlanMarkdown(plan);
  return output === 'table' ? formatPlan(plan) : formatJsonOrYaml(plan, output);
}

function formatPlan({ objects, counts, hidden }: Plan): string {
  const rows = objects.flatMap((object) =>
    object.effects.map((effect) => [nameObject(object), effectLabels[effect.type], describeEffect(effect)]),
  );
  const unchanged = objects.filter(({ effects }) => effects.length === 0).length;
  const summary = [
    `Plan: ${describeCounts(counts)}`,
    ...(unchanged === 0 ? [] : [`unchanged: ${unchanged}`]),
    ...(hidden === 0 ? [] : [`affected objects that you may not read: ${hidden}`]),
  ].join('; ');
  const table = rows.length === 0 ? '' : `${formatTable(['OBJECT', 'EFFECT', 'DETAILS'], rows)}\n\n`;
  return `${table}${summary}\n`;
}

function nameObject(object: PlannedObject): string {
  return `${object.kind} ${formatKey(object)}`;
}
