import { pipeline } from 'node:stream/promises';
import { apiError } from '../api/api-error.ts';
import { storagePools, trashItems } from '../api/generated/resources.ts';
import type { TrashItem } from '../api/generated/trash-item.ts';
import { musterGroup } from '../api/meta.ts';
import { metadataBytesHeader } from '../api/storage/snapshot-content.ts';
import type { StreamedSubresource } from '../apiserver/subresources/streamed-subresource.ts';
import { describeError } from '../base/describe-error.ts';
import type { Host } from '../hostagent/host/host.ts';
import { openTrashContent } from '../hostagent/trash/open-content.ts';
import type { ClusterApi } from '../runtime/cluster-api.ts';
import { forwardRequest, requireStarted, type ServingDeps } from './forward-request.ts';

/** Streams the disk of a TrashItem, for a restore that has to copy it. Any member accepts the request. */
export function createTrashContent(
  deps: ServingDeps<{ readonly host: Host; readonly clusterApi: ClusterApi }>,
): StreamedSubresource {
  return {
    group: musterGroup,
    plural: trashItems.plural,
    name: 'content',
    verbs: ['get'],
    async handle(asked) {
      const { object, response, signal } = asked;
      const item = object as unknown as TrashItem; // the TrashItem was validated when stored
      const { host, clusterApi, ...started } = requireStarted(deps);
      const { pool, member = (await clusterApi.get(storagePools, { name: pool }, signal))?.status?.keeper } =
        item.spec;
      if (member === undefined || item.metadata.deletionTimestamp !== undefined)
        throw apiError('Conflict', `trash item ${item.metadata.name} is being erased`);
      if (member !== deps.memberName)
        return forwardRequest(asked, member, { ...started, what: 'trash item' });
      const { metadataBytes, content } = await openTrashContent(host, item, signal).catch(
        (error: unknown) => {
          throw apiError('Conflict', describeError(error));
        },
      );
      response.statusCode = 200;
      response.setHeader('content-type', 'application/octet-stream');
      response.setHeader(metadataBytesHeader, `${metadataBytes}`);
      await pipeline(content, response, { signal });
    },
  };
}
