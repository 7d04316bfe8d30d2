import { randomUUID } from 'node:crypto';
import { Writable } from 'node:stream';
import { keyOfCaller, type Call } from '../call.ts';
import { pathOf } from '../collection.ts';
import { LxdError } from '../reply.ts';

/** One output stream of a command that ran with `record-output`. */
interface Recording {
  readonly file: string;
  readonly path: string;
  /** The caller and the instance. */
  readonly scope: string;
  readonly stream: Writable;
  /** The first `size` bytes are used. */
  buffer: Buffer;
  size: number;
  isTruncated: boolean;
  /** Set once the command has ended. */
  cancelExpiry?: () => void;
}

const maxFileBytes = 16 * 1024 ** 2;
const maxTotalBytes = 64 * 1024 ** 2;
const maxFiles = 4_000;
const keptMs = 10 * 60_000;

/** Recorded output, held in this member's memory like its operation. The oldest recordings are evicted for new output. */
class Recordings {
  readonly #all = new Set<Recording>();
  #totalBytes = 0;

  constructor(stopping: AbortSignal) {
    stopping.addEventListener('abort', () => {
      for (const recording of this.#all) this.remove(recording);
    });
  }

  begin(call: Call): readonly [stdout: Recording, stderr: Recording] {
    if (!this.#evictUntil(() => this.#all.size < maxFiles))
      throw new LxdError(429, 'Too many commands are being recorded on this member');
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
    if (this.#all.delete(recording)) this.#totalBytes -= recording.buffer.length;
  }

  #add(call: Call, file: string): Recording {
    const write = (chunk: Buffer, _encoding: string, done: () => void): void => {
      recording.isTruncated ||= !this.#reserve(recording, recording.size + chunk.length);
      if (!recording.isTruncated) recording.size += chunk.copy(recording.buffer, recording.size);
      done();
    };
    const recording: Recording = {
      // Clients append `?project=` themselves.
      file,
      path: pathOf(['instances', call.param('name'), 'logs', file]),
      scope: scopeOf(call),
      stream: new Writable({ write }),
      buffer: Buffer.alloc(0),
      size: 0,
      isTruncated: false,
    };
    this.#all.add(recording);
    return recording;
  }

  #reserve(recording: Recording, size: number): boolean {
    const { buffer } = recording;
    if (size <= buffer.length) return true;
    if (size > maxFileBytes || !this.#all.has(recording)) return false;
    const growth = Math.min(size * 2, maxFileBytes) - buffer.length;
    if (!this.#evictUntil(() => this.#totalBytes + growth <= maxTotalBytes)) return false;
    this.#totalBytes += growth;
    recording.buffer = Buffer.concat([buffer], buffer.length + growth);
    return true;
  }

  #evictUntil(fits: () => boolean): boolean {
    for (const recording of this.#all) {
      if (fits()) break;
      if (recording.cancelExpiry !== undefined) this.remove(recording);
    }
    return fits();
  }
}

const byMember = new WeakMap<Call['operations'], Recordings>();

export function recordingsOf({ operations, lasting }: Call): Recordings {
  const recordings = byMember.get(operations) ?? new Recordings(lasting);
  byMember.set(operations, recordings);
  return recordings;
}

function scopeOf({ caller, namespace, param }: Call): string {
  return JSON.stringify([keyOfCaller(caller), namespace, param('name')]);
}
