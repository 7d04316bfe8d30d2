import { images, members, snapshots } from '../api/generated/resources.ts';
import type { Snapshot } from '../api/generated/snapshot.ts';
import { isMemberOffline } from '../api/healing/is-member-offline.ts';
import { resourcePath } from '../api/resource.ts';
import { metadataBytesHeader } from '../api/storage/snapshot-content.ts';
import type { Clock } from '../base/clock.ts';
import type { ApiEndpoint } from '../runtime/api-connection.ts';
import type { ClusterApi } from '../runtime/cluster-api.ts';
import { sendStreamingRequest } from '../runtime/send-streaming-request.ts';
import type { BackupSubject } from './backup-index.ts';
import type { Chunks } from './backup-store.ts';

export interface DiskStreamDeps {
  readonly clusterApi: ClusterApi;
  /** Returns a member's API endpoint, or undefined if it is not a member. */
  readonly findEndpoint: (member: string) => ApiEndpoint | undefined;
  readonly clock: Clock;
}

export interface DiskStream {
  readonly chunks: Chunks;
  readonly metadataBytes: number | undefined;
}

/** Opens the image's content on the first member that can serve it. */
export async function openImage(
  deps: DiskStreamDeps,
  { namespace, name }: BackupSubject,
  signal: AbortSignal,
): Promise<DiskStream> {
  const { status } = (await deps.clusterApi.get(images, { namespace, name }, signal)) ?? {};
  const path = `${resourcePath(images, { namespace, name })}/content`;
  let failure: unknown = new Error('no member has it');
  for (const holder of status?.members?.filter(({ state }) => state === 'Ready') ?? []) {
    try {
      const chunks = await sendStreamingRequest(
        await requireMemberEndpoint(deps, holder.name, signal),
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

export async function openSnapshot(
  deps: DiskStreamDeps,
  { metadata, status }: Snapshot,
  signal: AbortSignal,
  compression?: 'none',
): Promise<DiskStream> {
  const path = `${resourcePath(snapshots, metadata)}/content${compression ? `?compression=${compression}` : ''}`;
  const response = await sendStreamingRequest(
    await requireMemberEndpoint(deps, status?.member ?? '', signal),
    { method: 'GET', path },
    signal,
  );
  return { chunks: response, metadataBytes: Number(response.headers[metadataBytesHeader]) };
}

/** Throws if the member is offline. */
export async function requireMemberEndpoint(
  { clusterApi, findEndpoint }: DiskStreamDeps,
  name: string,
  signal: AbortSignal,
): Promise<ApiEndpoint> {
  const endpoint = findEndpoint(name);
  if (endpoint === undefined || isMemberOffline(await clusterApi.get(members, { name }, signal)))
    throw new Error(`member ${name} is offline`);
  return endpoint;
}
