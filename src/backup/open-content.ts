import { randomBytes } from 'node:crypto';
import { backupLabel } from '../api/cluster/backup.ts';
import { findCondition } from '../api/conditions.ts';
import { images, members, snapshots } from '../api/generated/resources.ts';
import type { Snapshot, SnapshotOf } from '../api/generated/snapshot.ts';
import { isUnheard } from '../api/healing/is-unheard.ts';
import { readyCondition } from '../api/report-condition.ts';
import { resourcePath } from '../api/resource.ts';
import { metadataBytesHeader } from '../api/storage/snapshot-content.ts';
import { nameSnapshot } from '../api/storage/snapshot-names.ts';
import { nameVolumeSnapshot } from '../api/storage/snapshot-source.ts';
import { formatTimestamp } from '../api/formats/timestamp.ts';
import type { Clock } from '../base/clock.ts';
import type { ApiEndpoint } from '../runtime/api-connection.ts';
import type { ClusterApi } from '../runtime/cluster-api.ts';
import { sendContent } from '../runtime/send-content.ts';
import type { Subject } from './backup-index.ts';
import { getSubject } from './subject-access.ts';
import type { Chunks } from './backup-store.ts';

export interface ContentDeps {
  readonly clusterApi: ClusterApi;
  /** Returns a member's API endpoint, or undefined if it is not a member. */
  readonly findEndpoint: (member: string) => ApiEndpoint | undefined;
  readonly clock: Clock;
}

export interface Content {
  readonly chunks: Chunks;
  readonly metadataBytes: number | undefined;
}

const lookEveryMs = 300;
// For a member to begin, as after a move.
const patienceMs = 60_000;
// A pool that has no snapshots of its own copies the disk.
const longestTakingMs = 6 * 3_600_000;
// In case nobody lives to delete it.
const snapshotLifeMs = 48 * 3_600_000;

/** From a member that has it. */
export async function openImage(
  deps: ContentDeps,
  { namespace, name }: Subject,
  signal: AbortSignal,
): Promise<Content> {
  const { status } = (await deps.clusterApi.get(images, { namespace, name }, signal)) ?? {};
  const path = `${resourcePath(images, { namespace, name })}/content`;
  let failure: unknown = new Error('no member has it');
  for (const holder of status?.members?.filter(({ state }) => state === 'Ready') ?? []) {
    try {
      const chunks = await sendContent(
        await reach(deps, holder.name, signal),
        { method: 'GET', path },
        signal,
      );
      return { chunks, metadataBytes: status?.metadataBytes };
    } catch (error) {
      failure = error;
    }
  }
  throw failure;
}

/** Resolves when it is taken. The caller deletes it by its label. */
export async function takeSnapshot(
  deps: ContentDeps,
  { namespace, ...of }: SnapshotOf & { readonly namespace: string },
  schedule: string,
  signal: AbortSignal,
): Promise<Snapshot> {
  const { clusterApi, clock } = deps;
  const source = await getSubject(clusterApi, { namespace, ...of }, signal);
  await reach(deps, source?.status?.member ?? '', signal);
  const word = `backup-${randomBytes(3).toString('hex')}`;
  const name =
    of.kind === 'Instance'
      ? nameSnapshot({ instance: of.name, snapshot: word })
      : nameVolumeSnapshot(of.name, word);
  const { apiVersion, kind } = snapshots;
  const metadata = { namespace, name, labels: { [backupLabel]: schedule } };
  const spec = { of, expiresAt: formatTimestamp(clock.now() + snapshotLifeMs) };
  await clusterApi.create(snapshots, { apiVersion, kind, metadata, spec }, signal);
  const startMs = clock.monotonicMs();
  for (;;) {
    await clock.sleep(lookEveryMs, signal);
    const seen = await clusterApi.get(snapshots, { namespace, name }, signal);
    if (seen === undefined) throw new Error('its snapshot was deleted during the backup');
    if (evaluateTaking(seen, clock.monotonicMs() - startMs) === 'taken') return seen;
    if (seen.status?.member !== undefined) await reach(deps, seen.status.member, signal);
  }
}

function evaluateTaking({ status }: Snapshot, waitedMs: number): 'taken' | 'underWay' {
  const ready = findCondition(status, readyCondition);
  if (ready?.status === 'True') return 'taken';
  const limitMs = ready?.reason === 'Taking' ? longestTakingMs : patienceMs;
  if (ready?.reason !== 'Failed' && waitedMs < limitMs) return 'underWay';
  throw new Error(`no snapshot was taken: ${ready?.message ?? 'its member has not processed it'}`);
}

export async function openSnapshot(
  deps: ContentDeps,
  { metadata, status }: Snapshot,
  signal: AbortSignal,
): Promise<Content> {
  const path = `${resourcePath(snapshots, metadata)}/content`;
  const response = await sendContent(
    await reach(deps, status?.member ?? '', signal),
    { method: 'GET', path },
    signal,
  );
  return { chunks: response, metadataBytes: Number(response.headers[metadataBytesHeader]) };
}

async function reach(
  { clusterApi, findEndpoint }: ContentDeps,
  name: string,
  signal: AbortSignal,
): Promise<ApiEndpoint> {
  const endpoint = findEndpoint(name);
  if (endpoint === undefined || isUnheard(await clusterApi.get(members, { name }, signal)))
    throw new Error(`member ${name} is offline`);
  return endpoint;
}
