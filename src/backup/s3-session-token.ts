import { createHmac } from 'node:crypto';
import { sha256Hex } from '../base/sha256-hex.ts';

const tokenHeader = 'x-amz-security-token';
const authorizationPattern = /^(\S+) Credential=(.+?\/(\d{8}\/.+)), SignedHeaders=(\S+), Signature=/;

export interface SignedRequest {
  readonly method: string;
  /** The URL with its query sorted and escaped by `encodeURIComponent`, as s3mini writes it. */
  readonly url: URL;
  readonly headers: Headers;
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
