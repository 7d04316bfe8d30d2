import { pipeline } from 'node:stream/promises';
import { apiError } from '../api/api-error.ts';
import { snapshots } from '../api/generated/resources.ts';
import type { Snapshot } from '../api/generated/snapshot.ts';
import { musterGroup } from '../api/meta.ts';
import { idCountHeader, metadataBytesHeader } from '../api/storage/snapshot-content.ts';
import type { StreamedSubresource } from '../apiserver/subresources/streamed-subresource.ts';
import { describeError } from '../base/describe-error.ts';
import type { Host } from '../hostagent/host/host.ts';
import { openSnapshotContent } from '../hostagent/snapshot/open-content.ts';
import type { ArchiveMode } from '../hostagent/storage/driver.ts';
import type { ClusterApi } from '../runtime/cluster-api.ts';
import { forwardRequest, requireStarted, type ServingDeps } from './forward-request.ts';
import { serveSnapshotRsync } from './serve-rsync.ts';

type SnapshotContentDeps = ServingDeps<{ readonly host: Host; readonly clusterApi: ClusterApi }>;

/** Streams a snapshot's disk, compressing it on the fly. Any member accepts the request. */
export function createSnapshotContent(deps: SnapshotContentDeps): StreamedSubresource {
  return {
    group: musterGroup,
    plural: snapshots.plural,
    name: 'content',
    verbs: ['get'],
    async handle(asked) {
      const { object, query, response, signal } = asked;
      const snapshot = object as unknown as Snapshot; // the Snapshot was validated when stored
      const { name } = snapshot.metadata;
      const { member, takenAt } = snapshot.status ?? {};
      if (member === undefined || takenAt === undefined) {
        throw apiError('Conflict', `snapshot ${name} has not been taken yet`);
      }
      const packing = readPacking(query.get('compression') ?? 'gzip');
      const { host, clusterApi, ...started } = requireStarted(deps);
      if (member !== deps.memberName) return forwardRequest(asked, member, { ...started, what: 'snapshot' });
      if (query.has('rsync')) return serveSnapshotRsync(asked, { host, clusterApi, clock: deps.clock });
      const refuse = (error: unknown): never => {
        throw apiError('Conflict', describeError(error));
      };
      const source = await openSnapshotContent(host, clusterApi, { snapshot, packing }, signal).catch(refuse);
      const content = await source.open(signal).catch(refuse);
      response.statusCode = 200;
      response.setHeader('content-type', 'application/octet-stream');
      response.setHeader(metadataBytesHeader, `${source.metadataBytes ?? 0}`);
      if (source.idCount !== undefined) response.setHeader(idCountHeader, `${source.idCount}`);
      await pipeline(content, response, { signal });
    },
  };
}

function readPacking(compression: string): ArchiveMode {
  if (compression === 'gzip') return 'gzip';
  if (compression === 'none') return 'stable';
  throw apiError('BadRequest', 'compression must be gzip or none');
}
