import { createHmac } from 'node:crypto';
import { fetchOutbound } from '../base/net/outbound/fetch-outbound.ts';
import { briefLine } from '../base/plain-line.ts';
import { sha256Hex } from '../base/sha256-hex.ts';
import type { BucketAccess } from './backup-store.ts';

// The server sends nothing while it receives a part, and may send nothing while it joins the parts.
const idleMs = { reading: 60_000, writing: 15 * 60_000 };
// The size limit of an XML response. A page of a listing has 1,000 keys of at most 1 KiB.
const maxXmlBytes = 16 * 1024 * 1024;
// S3 sends spaces ahead of the result to keep the connection open.
const rootPattern = /^(?:\s|<\?[^>]*>|<!--[^>]*>)*<(\w+)/;

const tokenHeader = 'x-amz-security-token';
const authorizationPattern = /^(\S+) Credential=(.+?\/(\d{8}\/.+)), SignedHeaders=(\S+), Signature=/;

export interface SignedRequest {
  readonly method: string;
  /** The URL with its query sorted and escaped by `encodeURIComponent`, as s3mini writes it. */
  readonly url: URL;
  readonly headers: Headers;
}

/** An error that S3 sent with a status of success, because it had sent the status before it knew the outcome. */
export class EmbeddedS3Error extends Error {
  override readonly name = 'EmbeddedS3Error';
  readonly code: string;

  constructor(status: number, xml: string) {
    const read = (element: string): string =>
      briefLine(new RegExp(`<${element}>([^<]*)<`, 'i').exec(xml)?.[1] ?? '', 200);
    super(
      `S3 returned ${status} with the error ${read('Code') || 'Unknown'}: ${read('Message') || 'no message'}`,
    );
    this.code = read('Code');
  }
}

/** The `fetch` for s3mini. It adds what s3mini lacks: an abort signal, session tokens, and errors inside a 200 response. */
export function createS3Fetch(
  { sessionToken = '', secretAccessKey }: BucketAccess,
  signal: AbortSignal,
): typeof fetch {
  return async (input, { method = 'GET', body = null, ...init } = {}) => {
    const url = new URL(input instanceof Request ? input.url : input);
    const signed = { method, url, headers: new Headers(init.headers) };
    const headers =
      sessionToken === '' ? signed.headers : addSessionToken(signed, sessionToken, secretAccessKey);
    // The content of an object is streamed, and may be anything.
    const isContent = method === 'GET' && url.search === '';
    const response = await fetchOutbound(url, {
      method,
      headers,
      body,
      signal,
      redirect: 'manual',
      idleMs: method === 'PUT' || method === 'POST' ? idleMs.writing : idleMs.reading,
      ...(isContent ? {} : { maxBytes: maxXmlBytes }),
    });
    return isContent ? response : checkResult(signed, response);
  };
}

async function checkResult({ method, url }: SignedRequest, response: Response): Promise<Response> {
  if (!response.ok || response.body === null) return response;
  const xml = await response.text();
  const root = rootPattern.exec(xml)?.[1]?.toLowerCase();
  if (root === 'error') throw new EmbeddedS3Error(response.status, xml);
  if (method === 'POST' && url.searchParams.has('uploadId') && root !== 'completemultipartuploadresult')
    throw new Error(`S3 returned ${response.status} without confirming that the upload is complete`);
  // A truncated listing must be rejected. s3mini parses any prefix of one, and a prune would delete the data of the
  // snapshots that it lacks.
  if (url.searchParams.has('list-type') && !isWhole(xml, root))
    throw new Error(`S3 returned ${response.status} with an incomplete listing`);
  return new Response(xml, response);
}

function isWhole(xml: string, root: string | undefined): boolean {
  return root !== undefined && new RegExp(`</${root}\\b|<${root}\\b[^>]*/>`, 'i').test(xml);
}

/**
 * Returns the headers of a request that s3mini has signed, with the session token added and the signature (SigV4) computed
 * again. S3 requires the token to be signed, and s3mini takes no extra header for listing, deleting or completing an upload.
 */
export function addSessionToken(request: SignedRequest, token: string, secretAccessKey: string): Headers {
  const { method, url } = request;
  const headers = new Headers(request.headers);
  headers.set(tokenHeader, token);
  const [, algorithm = '', credential = '', scope = '', signed] =
    authorizationPattern.exec(headers.get('authorization') ?? '') ?? [];
  if (signed === undefined) throw new Error('a session token needs an access key and a secret key');
  const names = [...signed.split(';'), tokenHeader].toSorted();
  const query = url.search
    .slice(1)
    .replaceAll(/[!()*]/g, (char) => `%${char.charCodeAt(0).toString(16).toUpperCase()}`);
  const canonicalRequest = [
    ...[method, url.pathname, query],
    ...names.map((name) => `${name}:${headers.get(name) ?? ''}`),
    ...['', names.join(';'), headers.get('x-amz-content-sha256')],
  ].join('\n');
  const stringToSign = [algorithm, headers.get('x-amz-date'), scope, sha256Hex(canonicalRequest)].join('\n');
  // SigV4: chain HMACs over the scope's date, region, service and terminator to derive the key, then over the string to sign.
  const signature = [...scope.split('/'), stringToSign]
    .reduce(
      (key, text) => createHmac('sha256', key).update(text).digest(),
      Buffer.from(`AWS4${secretAccessKey}`),
    )
    .toString('hex');
  const fields = `Credential=${credential}, SignedHeaders=${names.join(';')}, Signature=${signature}`;
  headers.set('authorization', `${algorithm} ${fields}`);
  return headers;
}
