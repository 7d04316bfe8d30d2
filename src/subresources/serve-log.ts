import type { Writable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { apiError } from '../api/api-error.ts';
import type { Instance } from '../api/generated/instance.ts';
import { openMessages } from '../apiserver/channels/open-messages.ts';
import { flushHead } from '../apiserver/http/exchange.ts';
import { isTrue } from '../apiserver/http/request-info.ts';
import { asUpgrade } from '../apiserver/http/upgrade.ts';
import type { SubresourceRequest } from '../apiserver/subresources/streamed-subresource.ts';
import type { Clock } from '../base/clock.ts';
import type { InstanceDriver } from '../hostagent/instance/driver.ts';
import { openInstance } from './open-instance.ts';

/** What the console of an instance has shown, with the parameters that Kubernetes has for the log of a pod. */
export async function serveLog(
  asked: SubresourceRequest,
  driver: InstanceDriver,
  clock: Clock,
): Promise<void> {
  const { query } = asked;
  const isFollowed = isTrue(query.get('follow'));
  const lineCount = readCount(query, 'tailLines', 0);
  const mostBytes = readCount(query, 'limitBytes', 1);
  const warning = evaluateUnserved(query, isFollowed);
  const over = new AbortController();
  const signal = AbortSignal.any([asked.signal, over.signal]);
  const log = { isFollowed, ...(lineCount === undefined ? {} : { lineCount }) };
  try {
    const instance = asked.object as unknown as Instance; // the API server has validated it
    const session = await openInstance(
      driver,
      instance,
      (name) => driver.log(name, log, signal),
      'in any state',
    );
    session.ended.catch(() => undefined);
    session.stdin.end();
    session.stderr.resume();
    const output = await beginAnswer(asked, warning);
    // A silent console would otherwise be waited for after the client has gone.
    output.once('close', () => session.stdout.destroy());
    const lines = isTrue(query.get('timestamps')) ? stampLines(clock)(session.stdout) : session.stdout;
    await pipeline(takeBytes(lines, mostBytes), output);
  } finally {
    over.abort(new Error('the client has received everything'));
  }
}

/** Refuses what a console cannot give. Who follows is warned instead: k9s asks for a time whenever it connects again. */
function evaluateUnserved(query: URLSearchParams, isFollowed: boolean): string | undefined {
  if (isTrue(query.get('previous')))
    throw apiError('BadRequest', 'previous is not supported: an instance has one log for all its runs');
  const since = ['sinceSeconds', 'sinceTime'].find((name) => query.has(name));
  if (since === undefined) return undefined;
  const problem = `${since} is not supported: the console log has no timestamps`;
  if (isFollowed) return `${problem}, so earlier lines are included`;
  throw apiError('BadRequest', `${problem}; use tailLines for the last lines`);
}

async function beginAnswer(
  { request, response }: SubresourceRequest,
  warning: string | undefined,
): Promise<Writable> {
  const upgrade = asUpgrade(response);
  if (upgrade !== undefined) return openMessages({ request, response: upgrade }, 'bytes');
  response.statusCode = 200;
  response.setHeader('content-type', 'text/plain');
  if (warning !== undefined) response.setHeader('warning', `299 - "${warning}"`);
  // Whoever follows a silent console has to hear that it is there.
  flushHead(response);
  return response;
}

/** A console keeps no times, so a line gets that of its sending. k9s takes the first word of every line for one. */
function stampLines(clock: Clock) {
  return async function* (chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
    let isAtStart = true;
    for await (const chunk of chunks) {
      const stamp = `${new Date(clock.now()).toISOString()} `;
      // As latin1 every byte stays what it is, also half a character at the end of a chunk.
      const text = chunk.toString('latin1');
      yield Buffer.from((isAtStart ? stamp : '') + text.replaceAll(/\n(?!$)/g, `\n${stamp}`), 'latin1');
      isAtStart = text.endsWith('\n');
    }
  };
}

/** Ends also a log that is followed. */
async function* takeBytes(chunks: AsyncIterable<Buffer>, mostBytes = Infinity): AsyncGenerator<Buffer> {
  let leftBytes = mostBytes;
  for await (const chunk of chunks) {
    yield chunk.subarray(0, leftBytes);
    leftBytes -= chunk.length;
    if (leftBytes <= 0) return;
  }
}

function readCount(query: URLSearchParams, name: string, least: number): number | undefined {
  const text = query.get(name);
  if (text === null) return undefined;
  if (/^\d{1,15}$/.test(text) && Number(text) >= least) return Number(text);
  throw apiError('BadRequest', `${name} must be a number of at least ${least}, not "${text}"`);
}
