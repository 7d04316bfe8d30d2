import {
  contestedCondition,
  erasureWithheldReason,
  healthyCondition,
  shortenCommit,
  syncRequestAnnotation,
  waitingForDependencyReason,
} from '../api/cluster/git.ts';
import { suspendedByRestoreCondition } from '../api/cluster/restored-repository.ts';
import { findCondition, isTrue } from '../api/conditions.ts';
import type { GitRepository } from '../api/generated/git-repository.ts';
import { gitRepositories } from '../api/generated/resources.ts';
import { readTextFile } from '../documents/read-text.ts';
import type { ClusterConnection } from './shared/cluster-connection.ts';
import { createObject } from './shared/create-object.ts';
import { normalizeGitPath, normalizeGitUrl } from './shared/git-location.ts';
import { formatObjects, type Column } from './shared/output.ts';
import type { OutputFlags, WaitFlags } from './program/flags.ts';
import { UsageError } from '../base/usage-error.ts';
import { waitWithProgress } from './shared/wait-until-ready.ts';
import { deleteObjects } from './shared/delete-object.ts';

interface AddFlags
  extends
    WaitFlags,
    Pick<GitRepository['spec'], 'branch' | 'commit' | 'drift' | 'hold' | 'path' | 'prune' | 'tag'> {
  readonly serviceAccount: string;
  readonly secret?: string;
  readonly webhookSecret?: string;
  readonly decryptionSecret?: string;
  readonly dependsOn: readonly string[];
  readonly signedBy: readonly string[];
  readonly interval?: string;
}

const columns: readonly Column<GitRepository>[] = [
  { title: 'NAME', cell: ({ metadata }) => metadata.name },
  { title: 'URL', cell: ({ spec }) => spec.url },
  { title: 'PATH', cell: ({ spec }) => spec.path },
  { title: 'STATE', cell: ({ status }) => findCondition(status, 'Ready')?.reason },
  { title: 'COMMIT', cell: ({ status }) => shortenCommit(status?.applied?.id ?? '') },
  { title: 'OBJECTS', cell: ({ status }) => status?.objectCount?.toString() },
  { title: 'DRIFTED', cell: ({ status }) => (isTrue(status, 'Drifted') ? 'yes' : 'no') },
  { title: 'MESSAGE', cell: ({ status }) => findCondition(status, 'Ready')?.message, isWide: true },
  { title: 'HEALTH', cell: ({ status }) => findCondition(status, healthyCondition)?.reason },
];

export async function addRepository(
  connection: ClusterConnection,
  name: string,
  url: string,
  flags: AddFlags,
): Promise<void> {
  const { branch, tag, commit, prune, drift, hold, interval } = flags;
  if (interval !== undefined && !/^\d+$/.test(interval))
    throw new UsageError(`--interval takes seconds, not "${interval}"`);
  const keys = await Promise.all(flags.signedBy.map((file) => readTextFile(file)));
  const path = normalizeGitPath(flags.path ?? '');
  const spec = {
    url: normalizeGitUrl(url),
    branch,
    tag,
    commit,
    prune,
    drift,
    hold,
    serviceAccountName: flags.serviceAccount,
    secretName: flags.secret,
    webhookSecretName: flags.webhookSecret,
    decryptionSecretName: flags.decryptionSecret,
    ...(flags.dependsOn.length > 0 && { dependsOn: [...flags.dependsOn] }),
    ...(path !== '' && { path }),
    ...(keys.length > 0 && { signedBy: keys }),
    ...(interval !== undefined && { intervalSeconds: Number(interval) }),
  };
  const ifTaken = `repository "${name}" already exists; change it with "kubectl edit gitrepo ${name}"`;
  const made = await createObject(connection, gitRepositories, name, { spec }, ifTaken);
  if (flags.wait === false) return;
  const stays = `the repository was added and will be retried; "muster git sync ${name}" retries now, and "muster git remove ${name}" removes it`;
  await waitForSync(connection, made, [stays]);
}

export async function listRepositories(
  { clusterApi, namespace, signal }: ClusterConnection,
  { output, allNamespaces = false }: OutputFlags & { readonly allNamespaces?: boolean },
): Promise<void> {
  const { items } = await clusterApi.list(gitRepositories, allNamespaces ? {} : { namespace }, signal);
  const where: Column<GitRepository> = { title: 'NAMESPACE', cell: ({ metadata }) => metadata.namespace };
  process.stdout.write(formatObjects(items, allNamespaces ? [where, ...columns] : columns, output));
}

export async function showRepository(connection: ClusterConnection, name: string): Promise<void> {
  const { spec, status = {} } = await readRepository(connection, name);
  const { reason = 'Unknown', message = 'it has no status yet' } = findCondition(status, 'Ready') ?? {};
  const drift = status.drift?.map(({ object, fields, managers }) => {
    return `${object}: ${fields?.join(', ') ?? 'deleted'}${managers === undefined ? '' : ` (by ${managers.join(', ')})`}`;
  });
  const withheld = listWithheld(status);
  const warning = findCondition(status, 'ManifestProblems');
  const lists = {
    Plan: status.held && [...(status.held.plan ?? []), describeApproval(name, status.held.commit)],
    Restored: findCondition(status, suspendedByRestoreCondition)?.message.split('\n'),
    Problems: status.problems,
    'Not healthy': status.unhealthy?.map((one) => `${one.object}: ${one.message}`),
    Contested: findCondition(status, contestedCondition)?.message.split('\n'),
    Drifted: drift,
    Overruled: status.overruled?.map((one) => `${one.object}: ${one.message}`),
    Withheld: withheld,
    'Removed from the repository, but not deleted': status.leftOver?.map((object) => {
      const found = status.leftOverReasons?.find((one) => one.object === object);
      return found === undefined ? object : `${object}: ${found.message}`;
    }),
    Warnings: warning && [warning.message],
  };
  console.log(`${reason}: ${message}`);
  for (const [title, lines] of Object.entries(lists))
    if (lines !== undefined) console.log([`${title}:`, ...lines].join('\n  '));
  if (!isTrue(status, 'Ready') || (drift ?? withheld) !== undefined || spec.suspend === true)
    process.exitCode = 1;
}

function listWithheld(status: GitRepository['status']): readonly string[] | undefined {
  const drifted = findCondition(status, 'Drifted');
  return drifted?.reason === erasureWithheldReason ? drifted.message.split('\n') : undefined;
}

export async function syncRepository(
  connection: ClusterConnection,
  name: string,
  flags: WaitFlags,
): Promise<void> {
  const { spec } = await readRepository(connection, name);
  if (spec.suspend === true)
    throw new UsageError(`repository "${name}" is suspended: run "muster git resume ${name}"`);
  const asked = await change(connection, name, {
    metadata: { annotations: { [syncRequestAnnotation]: new Date().toISOString() } },
  });
  if (flags.wait !== false) await waitForSync(connection, asked);
}

/** Requires the commit's ID, so that a commit pushed after the plan was reviewed is not approved by accident. */
export async function approveCommit(
  connection: ClusterConnection,
  name: string,
  commit: string,
  flags: WaitFlags,
): Promise<void> {
  if (!/^[0-9a-f]{7,64}$/.test(commit))
    throw new UsageError(`"${commit}" is not a commit ID; give at least its first 7 digits`);
  const held = (await readRepository(connection, name)).status?.held?.commit;
  if (held === undefined) throw new UsageError(`repository "${name}" holds no commit`);
  if (!held.startsWith(commit))
    throw new UsageError(
      `repository "${name}" holds ${shortenCommit(held)}, not ${commit}; see "muster git status ${name}"`,
    );
  const approved = await change(connection, name, { spec: { approvedCommit: held } });
  if (flags.wait !== false) await waitForSync(connection, approved);
}

function describeApproval(name: string, commit: string): string {
  return `to apply it, run: muster git approve ${name} ${shortenCommit(commit)}`;
}

/** Returns once the controller has stopped applying. */
export async function suspendRepository(connection: ClusterConnection, name: string): Promise<void> {
  const suspended = await change(connection, name, { spec: { suspend: true } });
  await waitWithProgress(connection, gitRepositories, suspended, isLookedAt);
}

export async function resumeRepository(connection: ClusterConnection, name: string): Promise<void> {
  await change(connection, name, { spec: { suspend: null } });
}

export async function removeRepository(connection: ClusterConnection, name: string): Promise<void> {
  await deleteObjects(connection, gitRepositories, [await readRepository(connection, name)]);
}

async function readRepository(
  { clusterApi, namespace, signal }: ClusterConnection,
  name: string,
): Promise<GitRepository> {
  const repository = await clusterApi.get(gitRepositories, { name, namespace }, signal);
  if (repository === undefined)
    throw new UsageError(`repository "${name}" not found in namespace ${namespace}`);
  return repository;
}

function change(
  { clusterApi, namespace, signal }: ClusterConnection,
  name: string,
  patch: object,
): Promise<GitRepository> {
  return clusterApi.mergePatch(gitRepositories, { name, namespace }, patch, {}, signal);
}

function isLookedAt({ metadata, status }: GitRepository): boolean {
  return status?.observedGeneration === metadata.generation;
}

/** Does not stop at `Stalled`: the status from before the request may describe the problem that the new commit fixes. */
async function waitForSync(
  { clusterApi, signal }: ClusterConnection,
  repository: GitRepository,
  advice: readonly string[] = [],
): Promise<void> {
  const isAnswered = (seen: GitRepository): boolean =>
    isLookedAt(seen) &&
    seen.status?.syncRequest === seen.metadata.annotations?.[syncRequestAnnotation] &&
    !['Fetching', waitingForDependencyReason].includes(findCondition(seen.status, 'Ready')?.reason ?? '');
  const { status } = await waitWithProgress(
    { clusterApi, signal },
    gitRepositories,
    repository,
    isAnswered,
    () => false,
  );
  const { status: isReady, message = '' } = findCondition(status, 'Ready') ?? {};
  const { commit, plan = [] } = status?.held ?? {};
  const details =
    commit === undefined
      ? [...(status?.problems?.slice(1) ?? []), ...advice]
      : [...plan, describeApproval(repository.metadata.name, commit)];
  for (const line of listWithheld(status) ?? []) console.error(`Warning: ${line}`);
  if (isReady !== 'True') throw new Error([message, ...details].join('\n  '));
  console.log(`applied ${message}`);
}
