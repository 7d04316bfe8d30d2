import { createHmac } from 'node:crypto';
import { formatTimestamp } from '../api/formats/timestamp.ts';
import { systemClock } from '../base/clock.ts';
import { sha256Hex } from '../base/sha256-hex.ts';
import type { BucketAccess } from './backup-store.ts';

export interface S3Request {
  readonly method: string;
  /** The URL with its query sorted and escaped by `encodeURIComponent`, as s3mini writes it. */
  readonly url: URL;
  readonly headers: Headers;
}

export const defaultRegion = 'us-east-1';
const algorithm = 'AWS4-HMAC-SHA256';
const payloadHash = 'UNSIGNED-PAYLOAD';

/** SigV4 escapes more characters than `encodeURIComponent` does. */
export function escapeReserved(text: string): string {
  return text.replaceAll(/[!'()*]/g, (char) => `%${char.charCodeAt(0).toString(16).toUpperCase()}`);
}

/**
 * Returns the headers with a signature (SigV4). It replaces that of s3mini, which takes no extra header for most requests, and
 * has no requests for Object Lock.
 */
export function signRequest({ method, url, ...request }: S3Request, access: BucketAccess): Headers {
  const { accessKeyId, secretAccessKey, region = defaultRegion, sessionToken = '' } = access;
  const headers = new Headers(request.headers);
  const date = headers.get('x-amz-date') ?? formatTimestamp(systemClock.now()).replaceAll(/[-:]/g, '');
  headers.set('host', url.host);
  headers.set('x-amz-date', date);
  headers.set('x-amz-content-sha256', payloadHash);
  if (sessionToken !== '') headers.set('x-amz-security-token', sessionToken);
  const signed = [...headers].filter(([name]) => /^(content-md5|content-type|host|x-amz-.*)$/.test(name));
  const names = signed.map(([name]) => name).join(';');
  const canonicalRequest = [
    ...[method, url.pathname, escapeReserved(url.search.slice(1))],
    ...signed.map(([name, value]) => `${name}:${value}`),
    ...['', names, payloadHash],
  ].join('\n');
  const scope = [date.slice(0, 'YYYYMMDD'.length), region, 's3', 'aws4_request'];
  const stringToSign = [algorithm, date, scope.join('/'), sha256Hex(canonicalRequest)].join('\n');
  // The HMACs over the scope derive the key, and the last one is the signature.
  const signature = [...scope, stringToSign]
    .reduce(
      (key, text) => createHmac('sha256', key).update(text).digest(),
      Buffer.from(`AWS4${secretAccessKey}`),
    )
    .toString('hex');
  const credential = [accessKeyId, ...scope].join('/');
  headers.set(
    'authorization',
    `${algorithm} Credential=${credential}, SignedHeaders=${names}, Signature=${signature}`,
  );
  return headers;
}
