import { apiError } from '../../api/api-error.ts';
import { memoize } from '../../base/memoize.ts';
import { parseAccept } from '../http/accept.ts';
import { type HttpResponse, jsonResponse, unknownPathResponse } from '../http/response.ts';
import { cachedDocumentResponse } from '../http/document.ts';
import { type Exchange, headerOf } from '../http/exchange.ts';
import {
  type OpenApiDocuments,
  createOpenApiDocuments,
  v2ProtobufTypes,
} from '../openapi/open-api-documents.ts';
import type { KindRegistry } from '../registry/kind-registry.ts';
import type { ResourceKind } from '../registry/resource-kind.ts';
import type { PathHandler } from './path-handler.ts';

const v3Prefix = '/openapi/v3/';

export function createOpenApiHandler(registry: KindRegistry): PathHandler {
  const build = memoize((kinds: readonly ResourceKind[]) =>
    createOpenApiDocuments(kinds.map(({ served }) => served)),
  );
  const documents = (): OpenApiDocuments => build(registry.list());
  return (exchange) => {
    const path = exchange.url.pathname.replace(/\/$/, '');
    if (path === '/openapi/v2') return answerV2(exchange, documents());
    if (path === '/openapi/v3') return jsonResponse(200, documents().index());
    return path.startsWith(v3Prefix)
      ? answerV3(exchange, documents(), path.slice(v3Prefix.length))
      : undefined;
  };
}

function answerV2(exchange: Exchange, documents: OpenApiDocuments): HttpResponse {
  const { accepted, sent } = v2ProtobufTypes;
  const jsonTypes = ['*/*', 'application/*', 'application/json'];
  const wanted = parseAccept(headerOf(exchange.request, 'accept')).find(
    ({ type }) => type === accepted || jsonTypes.includes(type),
  );
  if (wanted === undefined) {
    const types = `application/json, ${accepted}`;
    throw apiError('NotAcceptable', `only the following media types are accepted: ${types}`);
  }
  return wanted.type === accepted
    ? cachedDocumentResponse(exchange, { contentType: sent, ...documents.v2Protobuf() })
    : cachedDocumentResponse(exchange, { contentType: 'application/json', ...documents.v2() });
}

function answerV3(exchange: Exchange, documents: OpenApiDocuments, path: string): HttpResponse {
  const document = documents.v3(path);
  if (document === undefined) return unknownPathResponse;
  const wanted = exchange.url.searchParams.get('hash');
  if (wanted !== null && wanted !== '' && wanted !== document.hash) {
    const location = `${v3Prefix}${path}?hash=${document.hash}`;
    return { code: 301, contentType: 'text/plain', body: '', headers: { location } };
  }
  const answer = cachedDocumentResponse(exchange, { contentType: 'application/json', ...document });
  // A response to a URL with a hash may be cached forever, because its content never changes.
  return wanted === null || wanted === ''
    ? answer
    : { ...answer, headers: { ...answer.headers, 'cache-control': 'public, immutable, max-age=31536000' } };
}
