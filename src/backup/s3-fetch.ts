import { createHash } from 'node:crypto';
import { setImmediate } from 'node:timers/promises';
import { fetchOutbound } from '../base/net/outbound/fetch-outbound.ts';
import { sanitizeAndTruncateLine } from '../base/sanitize-line.ts';
import { mebibyte } from '../base/sizes.ts';
import type { BucketAccess } from './backup-store.ts';
import { type S3Request, signRequest } from './s3-sign.ts';

// The server sends nothing while it receives a part, and may send nothing while it joins the parts.
const idleMs = { reading: 60_000, writing: 15 * 60_000 };
// The size limit of an XML response. A page of a listing has 1,000 keys of at most 1 KiB.
const maxXmlBytes = 16 * 1024 * 1024;
// S3 sends spaces ahead of the result to keep the connection open.
const rootPattern = /^(?:\s|<\?[^>]*>|<!--[^>]*>)*<(\w+)/;

/** S3 may send an error with a status of success, because it sends the status before it knows the outcome. */
export class S3Error extends Error {
  override readonly name = 'S3Error';
  readonly code: string;
  readonly status: number;

  constructor(status: number, xml: string) {
    const read = (element: string): string => sanitizeAndTruncateLine(readElement(xml, element), 200);
    super(
      `S3 returned ${status} with the error ${read('Code') || 'Unknown'}: ${read('Message') || 'no message'}`,
    );
    this.code = read('Code');
    this.status = status;
  }
}

/** Returns the text of the first element with this name, or an empty string. */
export function readElement(xml: string, name: string): string {
  return new RegExp(`<${name}>([^<]*)<`, 'i').exec(xml)?.[1] ?? '';
}

/** The `fetch` for s3mini. It adds what s3mini lacks: an abort signal, session tokens, checksums, and errors inside a 200 response. */
export function createS3Fetch(access: BucketAccess, signal: AbortSignal): typeof fetch {
  return async (input, { method = 'GET', body = null, ...init } = {}) => {
    const url = new URL(input instanceof Request ? input.url : input);
    const signed = { method, url, headers: new Headers(init.headers) };
    // AWS refuses a write without a checksum if Object Lock applies to it.
    if (method === 'PUT') signed.headers.set('content-md5', await hashBody(body));
    const headers = signRequest(signed, access);
    // The content of an object is streamed, and may be anything.
    const isContent = method === 'GET' && [...url.searchParams.keys()].every((key) => key === 'versionId');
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

async function checkResult({ method, url }: S3Request, response: Response): Promise<Response> {
  if (!response.ok || response.body === null) return response;
  const xml = await response.text();
  const root = rootPattern.exec(xml)?.[1]?.toLowerCase();
  if (root === 'error') throw new S3Error(response.status, xml);
  if (method === 'POST' && url.searchParams.has('uploadId') && root !== 'completemultipartuploadresult')
    throw new Error(`S3 returned ${response.status} without confirming that the upload is complete`);
  // A truncated listing must be rejected. s3mini parses any prefix of one, and a prune would delete the data of the
  // snapshots that it lacks.
  const isListing = url.searchParams.has('list-type') || url.searchParams.has('versions');
  if (isListing && !isWhole(xml, root))
    throw new Error(`S3 returned ${response.status} with an incomplete listing`);
  return new Response(xml, response);
}

function isWhole(xml: string, root: string | undefined): boolean {
  return root !== undefined && new RegExp(`</${root}\\b|<${root}\\b[^>]*/>`, 'i').test(xml);
}

/** Yields to other work, because a part may have 168 MiB. */
async function hashBody(body: RequestInit['body']): Promise<string> {
  const bytes = body instanceof Uint8Array ? body : await new Response(body).bytes();
  const hash = createHash('md5');
  for (let offset = 0; offset < bytes.length; offset += mebibyte) {
    hash.update(bytes.subarray(offset, offset + mebibyte));
    await setImmediate();
  }
  return hash.digest('base64');
}
