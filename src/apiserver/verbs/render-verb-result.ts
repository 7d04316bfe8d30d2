import { dump } from 'js-yaml';
import type { Clock } from '../../base/clock.ts';
import type { Representation } from '../http/accept.ts';
import { type HttpResponse, jsonResponse } from '../http/response.ts';
import { type Exchange, headerOf } from '../http/exchange.ts';
import { metadataOf } from '../registry/metadata-of.ts';
import { dropManagedFields } from '../registry/object-codec.ts';
import type { JsonObject } from '../../base/json-object.ts';
import { toPartialObjectMetadata, toPartialObjectMetadataList } from '../table/partial-object-metadata.ts';
import { type TableRequest, parseIncludeObject } from '../table/table.ts';
import {
  encodeListFromStoredBytes,
  encodeTableFromStoredBytes,
} from './read/encode-list-from-stored-bytes.ts';
import type { ListResult, ObjectResult, PlainJsonResult, ResourceContext } from './resource-context.ts';

type Shown = ListResult | ObjectResult | PlainJsonResult;

/** Builds the HTTP response in the format that the client requested. */
export function renderVerbResult(answer: Shown, context: ResourceContext, clock: Clock): HttpResponse {
  const { shape, encoding, dropsOwners = false } = context.representation;
  if (answer.kind === 'list' && encoding === 'json') {
    const head = listMetadata(answer);
    const answerWith = (body: Buffer): HttpResponse => ({
      code: answer.code,
      contentType: 'application/json',
      body,
    });
    if (shape === 'object')
      return answerWith(encodeListFromStoredBytes(answer.entries, head, context.kind, { dropsOwners }));
    if (shape === 'table' && !dropsOwners) {
      return answerWith(
        encodeTableFromStoredBytes(answer.entries, head, context.kind, tableRequest(context, clock)),
      );
    }
  }
  const body = bodyOf(answer, context, clock);
  return encode(answer.code, body, context.representation);
}

function bodyOf(answer: Shown, context: ResourceContext, clock: Clock): unknown {
  switch (answer.kind) {
    case 'plain':
      return answer.body;
    case 'object':
      return showObject(asAsked(answer.object, context), context, clock);
    case 'list':
      return showList(answer, context, clock);
  }
}

function asAsked(object: JsonObject, { representation }: ResourceContext): JsonObject {
  return representation.dropsOwners === true ? dropManagedFields(object) : object;
}

function showObject(object: JsonObject, context: ResourceContext, clock: Clock): JsonObject {
  const { kind, representation } = context;
  switch (representation.shape) {
    case 'object':
      return object;
    case 'metadata':
    case 'metadata-list':
      return toPartialObjectMetadata(object, metaApiVersion(representation));
    case 'table': {
      const { resourceVersion } = metadataOf(object);
      return kind.tabulator.table([object], { resourceVersion }, tableRequest(context, clock));
    }
  }
}

function listMetadata(answer: ListResult): JsonObject {
  return {
    resourceVersion: String(answer.revision),
    ...(answer.continue === undefined ? {} : { continue: answer.continue }),
    ...(answer.remainingItemCount === undefined ? {} : { remainingItemCount: answer.remainingItemCount }),
  };
}

function showList(answer: ListResult, context: ResourceContext, clock: Clock): JsonObject {
  const { kind, representation } = context;
  const metadata = listMetadata(answer);
  const items = answer.entries.map((entry) => asAsked(kind.codec.decode(entry), context));
  switch (representation.shape) {
    case 'object':
      return { kind: kind.served.listKind, apiVersion: kind.apiVersion, metadata, items };
    case 'metadata':
    case 'metadata-list':
      return toPartialObjectMetadataList(items, metadata, metaApiVersion(representation));
    case 'table':
      return kind.tabulator.table(items, metadata, tableRequest(context, clock));
  }
}

function tableRequest({ exchange, representation }: ResourceContext, clock: Clock): TableRequest {
  return {
    includeObject: parseIncludeObject(exchange.url.searchParams.get('includeObject')),
    apiVersion: metaApiVersion(representation),
    now: clock.now(),
    hidesOwners: isKubectl(exchange),
  };
}

/**
 * kubectl decodes each row's metadata three times, and never shows managedFields, which are most of it. Other clients get
 * them.
 */
function isKubectl({ request }: Exchange): boolean {
  return headerOf(request, 'user-agent')?.startsWith('kubectl/') === true;
}

function metaApiVersion({ metaVersion }: Representation): string {
  return `meta.k8s.io/${metaVersion}`;
}

function encode(code: number, body: unknown, { encoding }: Representation): HttpResponse {
  if (encoding === 'json') return jsonResponse(code, body);
  return { code, contentType: 'application/yaml', body: dump(body, { noRefs: true, lineWidth: -1 }) };
}
