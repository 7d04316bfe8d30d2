import type { ServerResponse } from 'node:http';
import { isApiError } from '../api/api-error.ts';
import { withLxdNames } from '../api/formats/lxd-name.ts';
import { describeError } from '../base/describe-error.ts';
import { UsageError } from '../base/usage-error.ts';

export interface Reply {
  readonly code: number;
  readonly metadata: unknown;
  /** The path of the operation that was started. */
  readonly operation?: string;
  readonly headers?: Readonly<Record<string, string>>;
}

/** A refusal with LXD's status code. Clients match some of the texts. */
export class LxdError extends Error {
  override readonly name = 'LxdError';
  readonly code: number;

  constructor(code: number, message: string) {
    super(message);
    this.code = code;
  }
}

export function syncResponse(metadata: unknown = {}, etag?: string): Reply {
  return { code: 200, metadata, ...(etag !== undefined && { headers: { etag: `"${etag}"` } }) };
}

export function createdResponse(location: string): Reply {
  return { code: 201, metadata: null, headers: { location } };
}

/** `what` is capitalized as in LXD: `Instance`, `Storage pool`. */
export function notFound(what: string): LxdError {
  return new LxdError(404, `${what} not found`);
}

export function notSupported(what: string): LxdError {
  return new LxdError(501, `${what} is not supported by Muster`);
}

/** Returns undefined for an unexpected error, which is a bug in Muster. */
export function toLxdError(error: unknown): LxdError | undefined {
  if (error instanceof LxdError) return error;
  if (error instanceof UsageError) return new LxdError(400, describeError(error));
  if (!isApiError(error)) return undefined;
  return new LxdError({ 401: 403, 422: 400 }[error.code] ?? error.code, error.message);
}

/** Always sends all seven fields: Ansible reads `error_code` of a success. */
export function sendReply(response: ServerResponse, { code, metadata, operation, headers }: Reply): void {
  const kind =
    operation === undefined
      ? { type: 'sync', status: 'Success', status_code: 200, operation: '' }
      : { type: 'async', status: 'Operation created', status_code: 100, operation };
  send(response, code, { ...kind, error_code: 0, error: '', metadata }, headers);
}

export function sendError(response: ServerResponse, { code, message }: LxdError): void {
  const envelope = { type: 'error', status: '', status_code: 0, operation: '' };
  send(response, code, { ...envelope, error_code: code, error: message, metadata: null });
}

/** Gives each object the name under which LXD's clients know it. Users' own text stays as it is. */
export function stringifyWithLxdNames(value: object): string {
  const json = JSON.stringify(value);
  if (!json.includes('--x')) return json;
  const isText = /^(description$|(cloud-init|environment|raw|user)\.)/;
  return JSON.stringify(value, (key, one: unknown) =>
    typeof one === 'string' && !isText.test(key) ? withLxdNames(one) : one,
  );
}

function send(response: ServerResponse, code: number, envelope: object, headers = {}): void {
  const body = Buffer.from(`${stringifyWithLxdNames(envelope)}\n`);
  response.writeHead(code, { ...headers, 'content-type': 'application/json', 'content-length': body.length });
  response.end(body);
}
