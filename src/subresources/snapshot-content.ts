import { pipeline } from 'node:stream/promises';
import { apiError } from '../api/api-error.ts';
import { snapshots } from '../api/generated/resources.ts';
import type { Snapshot } from '../api/generated/snapshot.ts';
import { musterGroup } from '../api/meta.ts';
import { idCountHeader, metadataBytesHeader } from '../api/storage/snapshot-content.ts';
import type { StreamedSubresource } from '../apiserver/subresources/streamed-subresource.ts';
import type { Clock } from '../base/clock.ts';
import { describeError } from '../base/describe-error.ts';
import type { Host } from '../hostagent/host.ts';
import { openSnapshotContent } from '../hostagent/snapshot/open-content.ts';
import type { ClusterApi } from '../runtime/cluster-api.ts';
import { forwardRequest, type Surroundings } from './forward-request.ts';

export interface SnapshotContentDeps {
  readonly memberName: string;
  readonly clock: Clock;
  /** Returns undefined until the host agent has started. */
  readonly find: () => (Surroundings & { readonly host: Host; readonly clusterApi: ClusterApi }) | undefined;
}

/** Sends the disk of a snapshot, packed as it goes, whichever member is asked. */
export function createSnapshotContent({ memberName, clock, find }: SnapshotContentDeps): StreamedSubresource {
  return {
    ...{ group: musterGroup, plural: snapshots.plural, name: 'content', verbs: ['get'] },
    async handle(asked) {
      const { object, response, signal } = asked;
      const snapshot = object as unknown as Snapshot; // the API server has validated it
      const { name } = snapshot.metadata;
      const { member, takenAt } = snapshot.status ?? {};
      const found = find();
      if (member === undefined || takenAt === undefined) {
        throw apiError('Conflict', `snapshot ${name} has not been taken yet`);
      }
      if (found === undefined) {
        throw apiError('ServiceUnavailable', `member ${memberName} has just started`, {
          retryAfterSeconds: 1,
        });
      }
      if (member !== memberName) {
        await forwardRequest(asked, member, { ...found, memberName, clock, what: 'snapshot' });
        return;
      }
      const refuse = (error: unknown): never => {
        throw apiError('Conflict', describeError(error));
      };
      const source = await openSnapshotContent(found.host, found.clusterApi, snapshot, signal).catch(refuse);
      const content = await source.open(signal).catch(refuse);
      response.statusCode = 200;
      response.setHeader('content-type', 'application/octet-stream');
      response.setHeader(metadataBytesHeader, `${source.metadataBytes ?? 0}`);
      if (source.idCount !== undefined) response.setHeader(idCountHeader, `${source.idCount}`);
      await pipeline(content, response, { signal });
    },
  };
}
