import { Readable, type Writable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { apiError } from '../api/api-error.ts';
import type { Instance } from '../api/generated/instance.ts';
import { openWebSocketResponse } from '../apiserver/channels/open-web-socket-response.ts';
import { flushHead } from '../apiserver/http/exchange.ts';
import { isTrue } from '../apiserver/http/request-info.ts';
import { asUpgrade } from '../apiserver/http/upgrade.ts';
import type { SubresourceRequest } from '../apiserver/subresources/streamed-subresource.ts';
import type { Clock } from '../base/clock.ts';
import type { InstanceDriver, InstanceObservation, LogOptions } from '../hostagent/instance/driver.ts';
import { failedProbesOf } from '../hostagent/instance/status/run-probe.ts';
import { openInstance } from './open-instance.ts';
import { requireVerb } from './serve-sftp.ts';

/** Serves an instance's console log, with the parameters that Kubernetes has for the log of a Pod. */
export async function serveLog(
  asked: SubresourceRequest,
  driver: InstanceDriver,
  clock: Clock,
): Promise<void> {
  const options = readOptions(asked.query, clock.now());
  const maxBytes = readCount(asked.query, 'limitBytes', 1);
  const isProbes = isTrue(asked.query.get('probes'));
  if (isProbes) await requireProbeAccess(asked, options);
  const over = new AbortController();
  const signal = AbortSignal.any([asked.signal, over.signal]);
  const open = async (name: string, observed: InstanceObservation): Promise<AsyncIterable<Buffer>> => {
    if (isProbes) return readProbes(driver, name);
    const chunks = await driver.log(name, options, signal);
    const endsAtRestart = options.isFollowed && options.sinceMs !== undefined;
    return endsAtRestart ? untilRestart(chunks, observed, () => driver.observe(name, signal)) : chunks;
  };
  try {
    const instance = asked.object as unknown as Instance; // the Instance was validated when stored
    const chunks = await openInstance(driver, instance, open, 'in any state');
    const output = await beginAnswer(asked);
    // Abort on disconnect, or the log of a silent console would still be followed after the client has gone.
    output.once('close', () => over.abort(new Error('the client has gone')));
    await pipeline(takeBytes(chunks, maxBytes), output);
  } finally {
    over.abort(new Error('the client has received everything'));
  }
}

/** A probe runs as root in the instance, so its output is for those who could run it themselves. */
async function requireProbeAccess(
  asked: SubresourceRequest,
  { hasTimestamps, isFollowed, lineCount, sinceMs }: LogOptions,
): Promise<void> {
  if (isFollowed || hasTimestamps === true || (lineCount ?? sinceMs) !== undefined)
    throw apiError('BadRequest', 'the output of the probes cannot be followed, selected or given timestamps');
  await requireVerb(asked, 'create', { subresource: 'exec', purpose: 'reading the output of probes' });
}

function readProbes(driver: InstanceDriver, name: string): AsyncIterable<Buffer> {
  const { liveness, readiness } = failedProbesOf(driver).get(name) ?? {};
  const lines = Object.entries({ readiness, liveness }).map(
    ([subject, read]) => `${subject}: ${read?.().trimEnd() ?? 'no failed command is known'}\n`,
  );
  return Readable.from([Buffer.from(lines.join(''))]);
}

function readOptions(query: URLSearchParams, nowMs: number): LogOptions {
  if (isTrue(query.get('previous')))
    throw apiError('BadRequest', 'previous is not supported: an instance has one log for all its runs');
  return {
    isFollowed: isTrue(query.get('follow')),
    hasTimestamps: isTrue(query.get('timestamps')),
    lineCount: readCount(query, 'tailLines', 0),
    sinceMs: readSince(query, nowMs),
  };
}

function readSince(query: URLSearchParams, nowMs: number): number | undefined {
  const seconds = readCount(query, 'sinceSeconds', 1);
  const time = query.get('sinceTime');
  if (time === null) return seconds === undefined ? undefined : nowMs - seconds * 1_000;
  if (seconds !== undefined)
    throw apiError('BadRequest', 'at most one of sinceSeconds and sinceTime may be specified');
  const isRfc3339 = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d{1,9})?(Z|[+-]\d\d:\d\d)$/.test(time);
  const ms = Date.parse(time);
  const date = time.slice(0, 10);
  // Date accepts February 30 and moves it into March.
  if (isRfc3339 && !Number.isNaN(ms) && new Date(date).toISOString().startsWith(date)) return ms;
  throw apiError('BadRequest', `sinceTime must be a time such as 2026-01-31T12:00:00Z, not "${time}"`);
}

/** stern opens another stream for each containerID. If the old stream continued, it would print each line twice. */
async function* untilRestart(
  chunks: AsyncIterable<Buffer>,
  first: InstanceObservation,
  observe: () => Promise<InstanceObservation | undefined>,
): AsyncGenerator<Buffer> {
  for await (const chunk of chunks) {
    const { pid = first.pid } = (await observe()) ?? {};
    if (pid !== first.pid) return;
    yield chunk;
  }
}

async function beginAnswer({ request, response }: SubresourceRequest): Promise<Writable> {
  const upgrade = asUpgrade(response);
  if (upgrade !== undefined) return openWebSocketResponse({ request, response: upgrade }, 'bytes');
  response.statusCode = 200;
  response.setHeader('content-type', 'text/plain');
  // A client that follows a silent console waits for the headers.
  flushHead(response);
  return response;
}

/** Yields at most `maxBytes`, and then ends even a followed log. */
async function* takeBytes(chunks: AsyncIterable<Buffer>, maxBytes = Infinity): AsyncGenerator<Buffer> {
  let leftBytes = maxBytes;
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
