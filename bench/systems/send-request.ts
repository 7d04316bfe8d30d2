import { once } from 'node:events';
import { request, type IncomingMessage, type RequestOptions } from 'node:http';
import { text } from 'node:stream/consumers';

import { timeoutMs } from './system.ts';

/** Answers the body, and throws it where the request was refused. Bytes are sent as they are, anything else as JSON. */
export async function sendRequest(options: RequestOptions, body?: object): Promise<string> {
  const isBytes = Buffer.isBuffer(body);
  const json = options.method === 'PATCH' ? 'application/merge-patch+json' : 'application/json';
  const headers = { 'content-type': isBytes ? 'application/octet-stream' : json };
  const sent = request({ ...options, headers, signal: AbortSignal.timeout(timeoutMs) });
  sent.end(isBytes ? body : JSON.stringify(body));
  const [response] = (await once(sent, 'response')) as [IncomingMessage]; // what this event carries
  const answer = await text(response);
  if ((response.statusCode ?? 500) < 300) return answer;
  throw new Error(`${options.method ?? ''} ${options.path ?? ''}: ${answer}`);
}
