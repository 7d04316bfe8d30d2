import { isApiError } from '../api/api-error.ts';
import type { InstanceSet, InstanceSetStatusRevision } from '../api/generated/instance-set.ts';
import { instanceSets } from '../api/generated/resources.ts';
import { hashTemplate } from '../api/instance/instance-set.ts';
import { retryAnnotation } from '../api/instance/set-marks.ts';
import { hasRolloutFailed, rolloutSettings, summarizeRollout } from '../api/instance/rollout.ts';
import { systemClock } from '../base/clock.ts';
import { createDeadline, DeadlineError } from '../base/deadline.ts';
import { formatTable } from '../base/format-table.ts';
import { sanitizeLines } from '../base/sanitize-line.ts';
import { mergeDiff } from '../runtime/commit.ts';
import type { ClusterConnection } from './shared/cluster-connection.ts';
import { formatJsonOrYaml } from './shared/output.ts';
import type { WaitFlags } from './program/flags.ts';
import { retryOnConflict } from '../runtime/retry-on-conflict.ts';
import { pollUntil, watchUntil } from '../runtime/watch-until.ts';
import { UsageError } from '../base/usage-error.ts';

interface FormFlags {
  readonly output: 'json' | 'table' | 'yaml';
}

const exitCodes = { Complete: 0, Failed: 1, Paused: 3, Progressing: 3 } as const;
const unitsMs: Readonly<Record<string, number>> = { '': 1_000, s: 1_000, m: 60_000, h: 3_600_000 };

export async function showStatus(
  connection: ClusterConnection,
  word: string,
  { timeout, wait = true, output }: FormFlags & WaitFlags & { readonly timeout: string },
): Promise<void> {
  const timeoutMs = parseTimeoutMs(timeout);
  const set = await readSet(connection, word);
  let summary = summarizeRollout(set);
  let shown = '';
  const hasEnded = (seen: typeof summary): true | undefined => {
    summary = seen;
    if (output === 'table' && seen.message !== shown) console.log(sanitizeLines((shown = seen.message)));
    return seen.state !== 'Progressing' || !wait || undefined;
  };
  if (hasEnded(summary) === undefined) {
    using deadline = createDeadline(systemClock, timeoutMs, 'waiting for the rollout', connection.signal);
    const bounded = { ...connection, signal: deadline.signal };
    const follow = (): Promise<true | undefined> =>
      watchUntil(bounded, instanceSets, set.metadata, async (seen) =>
        hasEnded(summarizeRollout(seen ?? (await readSet(bounded, word)))),
      ).catch((error: unknown) => {
        // Only --timeout ends the wait during an outage, because exit code 1 means that the rollout has failed.
        if (!isApiError(error, 'ServiceUnavailable', 'Timeout')) throw error;
        return hasEnded({ ...summary, message: error.message });
      });
    await pollUntil(bounded, 0, follow).catch((error: unknown) => {
      if (!(deadline.signal.reason instanceof DeadlineError)) throw error;
    });
  }
  if (output !== 'table') process.stdout.write(formatJsonOrYaml(summary, output));
  if (summary.state === 'Progressing' && wait)
    console.error(`muster: timed out after ${timeout}; the rollout continues`);
  process.exitCode = exitCodes[summary.state];
}

export async function showHistory(
  connection: ClusterConnection,
  word: string,
  { revision, output }: FormFlags & { readonly revision?: number },
): Promise<void> {
  const set = await readSet(connection, word);
  const { revisions = [] } = set.status ?? {};
  if (revision !== undefined) {
    process.stdout.write(
      formatJsonOrYaml(findRevision(set, revision).template, output === 'json' ? output : 'yaml'),
    );
    return;
  }
  const rows = revisions.map((one) => [
    `${one.revision}`,
    one.hash,
    one.createdAt,
    describeRevision(set, one),
    one.changeCause ?? '',
  ]);
  const titles = ['REVISION', 'HASH', 'CREATED', 'STATE', 'CHANGE-CAUSE'];
  process.stdout.write(
    output === 'table' ? `${formatTable(titles, rows)}\n` : formatJsonOrYaml(revisions, output),
  );
}

export async function undoRollout(
  connection: ClusterConnection,
  word: string,
  { toRevision }: { readonly toRevision?: number },
): Promise<void> {
  await change(connection, word, (set) => {
    const { name } = set.metadata;
    refusePaused(set);
    const { revision, hash, template } =
      toRevision === undefined ? findPrevious(set) : findRevision(set, toRevision);
    if (hash === hashTemplate(set)) return [{}, `${name} already has the template of revision ${revision}`];
    const disks = rolloutSettings(set).isInPlace
      ? 'root disks are kept'
      : 'instances with another template are replaced';
    return [
      { spec: { template: mergeDiff(set.spec.template, template) } },
      `${name} returns to revision ${revision}; ${disks}`,
    ];
  });
}

export async function restartReplicas(connection: ClusterConnection, word: string): Promise<void> {
  await change(connection, word, (set) => {
    refusePaused(set);
    return [{ spec: { restartedAt: new Date().toISOString() } }, `${set.metadata.name} is restarting`];
  });
}

export async function pauseRollout(connection: ClusterConnection, word: string): Promise<void> {
  await change(connection, word, ({ metadata }) => [
    { spec: { paused: true } },
    `${metadata.name} is paused`,
  ]);
}

export async function resumeRollout(connection: ClusterConnection, word: string): Promise<void> {
  await change(connection, word, ({ metadata }) => [
    { spec: { paused: null } },
    `${metadata.name} is resumed`,
  ]);
}

export async function retryRollout(connection: ClusterConnection, word: string): Promise<void> {
  await change(connection, word, (set) => {
    const { name } = set.metadata;
    refusePaused(set);
    if (!hasRolloutFailed(set))
      throw new UsageError(`InstanceSet ${name} has no failed in-place rollout to retry`);
    return [
      { metadata: { annotations: { [retryAnnotation]: set.status?.rollout?.id } } },
      `${name} retries its rollout`,
    ];
  });
}

/** Reads a set by its name. Like kubectl, this also accepts `instanceset/NAME`. */
async function readSet(
  { clusterApi, namespace, signal }: ClusterConnection,
  word: string,
): Promise<InstanceSet> {
  const name = word.replace(/^(?:instancesets?|iset)(?:\.muster\.dev)?\//, '');
  const set =
    name === '' || name.includes('/')
      ? undefined
      : await clusterApi.get(instanceSets, { name, namespace }, signal);
  if (set === undefined) throw new UsageError(`InstanceSet "${name}" not found in namespace ${namespace}`);
  return set;
}

/** Patches the set, conditional on the version that `decide` saw. The API's warnings name the disks that the change erases. */
async function change(
  connection: ClusterConnection,
  word: string,
  decide: (set: InstanceSet) => readonly [patch: { metadata?: object; spec?: object }, report: string],
): Promise<void> {
  const { clusterApi } = connection;
  await retryOnConflict(async () => {
    const set = await readSet(connection, word);
    const [patch, report] = decide(set);
    const metadata = { ...patch.metadata, resourceVersion: set.metadata.resourceVersion };
    await clusterApi.mergePatch(instanceSets, set.metadata, { ...patch, metadata }, {}, connection.signal);
    console.log(report);
  });
}

function refusePaused({ metadata: { name }, spec }: InstanceSet): void {
  if (spec.paused === true)
    throw new UsageError(`InstanceSet ${name} is paused; run "muster rollout resume ${name}" first`);
}

function findRevision(
  { metadata: { name }, status }: InstanceSet,
  number: number,
): InstanceSetStatusRevision {
  const found = status?.revisions?.find(({ revision }) => revision === number);
  if (found === undefined)
    throw new UsageError(
      `InstanceSet ${name} has no revision ${number}; see "muster rollout history ${name}"`,
    );
  return found;
}

/** After several failed templates, the one to return to is the last that worked. */
function findPrevious(set: InstanceSet): InstanceSetStatusRevision {
  const former = set.status?.revisions?.filter(({ hash }) => hash !== hashTemplate(set)) ?? [];
  const found = former.find(({ hash }) => hash === set.status?.stableHash) ?? former.at(-1);
  if (found === undefined) throw new UsageError(`InstanceSet ${set.metadata.name} has no former revision`);
  return found;
}

function describeRevision(set: InstanceSet, { hash }: InstanceSetStatusRevision): string {
  if (hash === set.status?.stableHash) return 'deployed';
  if (hash !== hashTemplate(set)) return 'superseded';
  return hasRolloutFailed(set) ? 'failed' : 'pending';
}

function parseTimeoutMs(text: string): number {
  const [, count, unit = ''] = /^(\d+)([smh]?)$/.exec(text) ?? [];
  const ms = Number(count) * (unitsMs[unit] ?? 0);
  if (ms > 0 && ms <= 24 * 3_600_000) return ms;
  throw new UsageError(`--timeout takes a duration from 1s to 24h, such as 90s or 5m, not "${text}"`);
}
