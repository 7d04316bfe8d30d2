import { sha256Hex } from '../../base/sha256-hex.ts';
import type { HttpResponse } from './response.ts';
import { type Exchange, headerOf } from './exchange.ts';

/** A document that clients cache. Its bytes change only with the kinds. */
export interface CachedDocument {
  readonly contentType: string;
  readonly body: Uint8Array | string;
  /** Identifies the content. Computed from the body if it is not given. */
  readonly hash?: string;
}

/** Responds with 304 if the client already has the document. */
export function cachedDocumentResponse(exchange: Exchange, document: CachedDocument): HttpResponse {
  const { contentType, body, hash = sha256Hex(body) } = document;
  const etag = `"${hash}"`;
  const headers = { etag, vary: 'Accept, Accept-Encoding' };
  const known = (headerOf(exchange.request, 'if-none-match') ?? '').split(',').map((tag) => tag.trim());
  if (known.includes(etag)) return { code: 304, contentType, body: '', headers };
  return { code: 200, contentType, body, headers };
}
