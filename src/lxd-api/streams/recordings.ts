import { randomUUID } from 'node:crypto';
import { Writable } from 'node:stream';
import { KeyedCounters } from '../../base/counts.ts';
import { keyOfCaller, type Call } from '../call.ts';
import { pathOf } from '../collection.ts';
import { LxdError } from '../reply.ts';

/** One output stream of a command that ran with `record-output`. */
interface Recording {
  readonly file: string;
  readonly path: string;
  readonly namespace: string;
  /** Identifies the caller and the instance that the recording belongs to. */
  readonly scope: string;
  readonly stream: Writable;
  /** The first `size` bytes are used. */
  buffer: Buffer;
  size: number;
  /** Why the rest of the output was dropped. */
  truncation?: string | undefined;
  /** Set once the command has ended. */
  cancelExpiry?: () => void;
}

const maxFileBytes = 16 * 1024 ** 2;
/** The memory limit for all recordings. One namespace may use half of it: see `KeyedCounters.hasShareFor`. */
const maxTotalBytes = 128 * 1024 ** 2;
/** The minimum size that a recording is charged, so that the memory limit also bounds the number of empty ones. */
const minFileBytes = 16 * 1024;
const keptMs = 10 * 60_000;

/** Recorded output, held in this member's memory like its operation. Each namespace has a share of that memory. */
class Recordings {
  readonly #all = new Set<Recording>();
  readonly #bytes = new KeyedCounters();

  constructor(stopping: AbortSignal) {
    stopping.addEventListener('abort', () => {
      for (const recording of this.#all) this.remove(recording);
    });
  }

  begin(call: Call): readonly [stdout: Recording, stderr: Recording] {
    if (!this.#makeRoom(call.namespace, 2 * minFileBytes))
      throw new LxdError(429, `Cannot record another command: ${describeFull(call.namespace)}`);
    const id = randomUUID();
    return [this.#add(call, `exec_${id}.stdout`), this.#add(call, `exec_${id}.stderr`)];
  }

  end({ clock }: Call, recordings: readonly Recording[]): void {
    for (const recording of recordings)
      recording.cancelExpiry = clock.after(keptMs, () => this.remove(recording));
  }

  /** The caller's own finished recordings of the instance. */
  list(call: Call): readonly Recording[] {
    const scope = scopeOf(call);
    return [...this.#all].filter((one) => one.scope === scope && one.cancelExpiry !== undefined);
  }

  remove(recording: Recording): void {
    recording.cancelExpiry?.();
    if (this.#all.delete(recording))
      this.#bytes.change(recording.namespace, -countBytes(recording.buffer.length));
  }

  #add(call: Call, file: string): Recording {
    const write = (chunk: Buffer, _encoding: string, done: () => void): void => {
      recording.truncation ??= this.#reserve(recording, recording.size + chunk.length);
      if (recording.truncation === undefined) recording.size += chunk.copy(recording.buffer, recording.size);
      done();
    };
    const recording: Recording = {
      // Clients append `?project=` themselves.
      file,
      path: pathOf(['instances', call.param('name'), 'logs', file]),
      namespace: call.namespace,
      scope: scopeOf(call),
      stream: new Writable({ write }),
      buffer: Buffer.alloc(0),
      size: 0,
    };
    this.#all.add(recording);
    this.#bytes.change(call.namespace, minFileBytes);
    return recording;
  }

  /** Returns why the recording cannot have that size, if so. */
  #reserve(recording: Recording, size: number): string | undefined {
    const { buffer, namespace } = recording;
    if (size <= buffer.length) return undefined;
    if (size > maxFileBytes) return 'its output was too large to record whole';
    const length = Math.min(size * 2, maxFileBytes);
    const growth = countBytes(length) - countBytes(buffer.length);
    if (!this.#all.has(recording) || (growth > 0 && !this.#makeRoom(namespace, growth)))
      return `its output was not recorded whole, because ${describeFull(namespace)}`;
    this.#bytes.change(namespace, growth);
    recording.buffer = Buffer.concat([buffer], length);
    return undefined;
  }

  /** Evicts finished output, oldest first: from this namespace, and then from those that would still use more memory. */
  #makeRoom(namespace: string, bytes: number): boolean {
    const fits = (): boolean => this.#bytes.hasShareFor(namespace, maxTotalBytes, bytes);
    const isOwn = (one: Recording): boolean => one.namespace === namespace;
    const isOfLarger = (one: Recording): boolean =>
      this.#bytes.of(one.namespace) > this.#bytes.of(namespace) + bytes;
    for (const mayEvict of [isOwn, isOfLarger])
      for (const recording of this.#all) {
        if (fits()) return true;
        if (recording.cancelExpiry !== undefined && mayEvict(recording)) this.remove(recording);
      }
    return fits();
  }
}

function countBytes(bufferLength: number): number {
  return Math.max(minFileBytes, bufferLength);
}

function describeFull(namespace: string): string {
  return `the running commands of project ${namespace} use its share of this member's memory for recorded output`;
}

const byMember = new WeakMap<Call['operations'], Recordings>();

export function execOutputRecordingsOf({ operations, lasting }: Call): Recordings {
  const recordings = byMember.get(operations) ?? new Recordings(lasting);
  byMember.set(operations, recordings);
  return recordings;
}

function scopeOf({ caller, namespace, param }: Call): string {
  return JSON.stringify([keyOfCaller(caller), namespace, param('name')]);
}
