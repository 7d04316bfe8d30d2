import type { IncomingMessage } from 'node:http';
import { finished } from 'node:stream/promises';
import type { Clock } from '../base/clock.ts';
import { createDeadline } from '../base/deadline.ts';
import { findJsonLimitViolation } from '../base/json-limits.ts';
import { isJsonObject, ownProperty, parseJson, type JsonObject } from '../base/json-object.ts';
import { sanitizeAndTruncateLine } from '../base/sanitize-line.ts';
import { maxFileBytes } from '../documents/limits.ts';
import type { LxdDevices, LxdConfigMap } from '../lxd/lxd-objects.ts';
import { checkFieldSize } from './check-field-size.ts';
import { LxdError } from './reply.ts';

const bodyMs = 30_000;
const discardMs = 5_000;

/** A JSON object from a client. Go sends unset fields as null or as empty values, so a getter treats null as absent. */
export class Body {
  readonly json: JsonObject;
  readonly #asked = new Set<string>();

  constructor(json: JsonObject) {
    this.json = json;
  }

  /** Returns a string field. An empty string counts as absent. */
  text(name: string): string | undefined {
    return this.#take(name, 'a string', (value) => typeof value === 'string') || undefined;
  }

  flag(name: string): boolean | undefined {
    return this.#take(name, 'true or false', (value) => typeof value === 'boolean');
  }

  integer(name: string): number | undefined {
    return this.#take(name, 'an integer', (value): value is number => Number.isSafeInteger(value));
  }

  texts(name: string): readonly string[] | undefined {
    const isTexts = (value: unknown): value is string[] =>
      Array.isArray(value) && value.every((item) => typeof item === 'string');
    return this.#take(name, 'a list of strings', isTexts);
  }

  values(name: string): LxdConfigMap | undefined {
    return this.#take(name, 'a map of strings', isValues);
  }

  devices(name: string): LxdDevices | undefined {
    const isDevices = (value: unknown): value is LxdDevices =>
      isJsonObject(value) && Object.values(value).every(isValues);
    return this.#take(name, 'a map of maps of strings', isDevices);
  }

  object(name: string): Body {
    return new Body(this.#take(name, 'an object', isJsonObject) ?? {});
  }

  objects(name: string): readonly Body[] | undefined {
    const isObjects = (value: unknown): value is JsonObject[] =>
      Array.isArray(value) && value.every(isJsonObject);
    return this.#take(name, 'a list of objects', isObjects)?.map((one) => new Body(one));
  }

  /** Rejects each field that no getter has read, unless it is empty or `readOnly`: clients send back what a GET returned. */
  finish(readOnly: readonly string[] = []): void {
    for (const [name, value] of Object.entries(this.json)) {
      if (!isUnset(value) && !this.#asked.has(name) && !readOnly.includes(name))
        throw new LxdError(
          400,
          `The field "${sanitizeAndTruncateLine(name, 80)}" is not supported by Muster`,
        );
    }
  }

  #take<T>(name: string, expected: string, isRight: (value: unknown) => value is T): T | undefined {
    this.#asked.add(name);
    const value = ownProperty(this.json, name) ?? undefined;
    checkFieldSize(name, value);
    if (value === undefined || isRight(value)) return value;
    throw new LxdError(400, `The field "${name}" must be ${expected}`);
  }
}

/** Go sends an unset struct with all its fields, each of them empty. */
function isUnset(value: unknown): boolean {
  return !value || (typeof value === 'object' && Object.values(value).every(isUnset));
}

function isValues(value: unknown): value is LxdConfigMap {
  return (
    isJsonObject(value) &&
    Object.entries(value).every(([key, one]) => typeof one === 'string' && key !== '__proto__')
  );
}

/** Reads a JSON body. A listener can pass `readBytes` to apply its own limits instead of the default ones. */
export async function readBody(
  request: IncomingMessage,
  clock: Clock,
  readBytes = () => readWithinLimits(request, clock),
): Promise<Body> {
  const text = (await readBytes()).toString();
  const excess = findJsonLimitViolation(text);
  if (excess !== undefined) throw new LxdError(413, `The request body ${excess}`);
  const json = parseJson(text);
  if (isJsonObject(json)) return new Body(json);
  throw new LxdError(400, 'The request body must be a JSON object');
}

/**
 * Drains the body of a refused request, because many clients read no reply while they write. The caller closes the connection
 * if the request is still incomplete.
 */
export async function drainRequestBody(request: IncomingMessage, clock: Clock): Promise<void> {
  if (request.complete || request.destroyed) return;
  using deadline = createDeadline(clock, discardMs, 'discarding an upload');
  // An abandoned async iterator still listens, and would keep the stream paused.
  request.unpipe().removeAllListeners('readable').resume();
  await finished(request, { signal: deadline.signal }).catch(() => undefined);
}

async function readWithinLimits(request: IncomingMessage, clock: Clock): Promise<Buffer> {
  const { promise, resolve, reject } = Promise.withResolvers<undefined>();
  const chunks: Buffer[] = [];
  let size = 0;
  const take = (chunk: Buffer): void => {
    size += chunk.length;
    if (size <= maxFileBytes) chunks.push(chunk);
    else reject(new LxdError(413, `The request body is larger than ${maxFileBytes} bytes`));
  };
  const cancel = clock.after(bodyMs, () =>
    reject(new LxdError(408, `The request body did not arrive within ${bodyMs / 1_000} s`)),
  );
  // Not an async iterator: abandoning one destroys the connection before the error reply can be sent.
  request
    .on('data', take)
    .once('end', () => resolve(undefined))
    .once('error', reject);
  await promise.finally(() => {
    cancel();
    request.off('data', take);
  });
  return Buffer.concat(chunks);
}
