import { once } from 'node:events';
import { PassThrough, Readable, Writable } from 'node:stream';
import type { AttachedProcess } from '../apiserver/channels/attached-process.ts';
import type { Clock } from '../base/clock.ts';
import type { Session } from '../hostagent/exec/session.ts';

export const replayBufferBytes = 64 * 1024;
// Without a client, the program keeps running, but its output is throttled to 1 MB/s.
const unwatchedBytesPerMs = 1_000;

interface View {
  readonly output: PassThrough;
  readonly signal: AbortSignal;
}

/** A program on a terminal that outlives its client. Clients attach to it one at a time. */
export class DetachableShell {
  readonly #session: Session;
  readonly #clock: Clock;
  /** Twice the replay size, so that the contents rarely have to be shifted. */
  readonly #recent = Buffer.alloc(2 * replayBufferBytes);
  #recentLength = 0;
  #view: View | undefined;
  #isDrained = false;

  constructor(session: Session, clock: Clock) {
    this.#session = session;
    this.#clock = clock;
    void Promise.allSettled([this.#pump(session.stdout), this.#pump(session.stderr)]).then(() => {
      this.#isDrained = true;
      this.#view?.output.end();
    });
  }

  /** Attaches one client, and replays the recent output. After the signal aborts, that client's input is discarded. */
  show(signal: AbortSignal): AttachedProcess {
    const session = this.#session;
    const output = new PassThrough();
    const end = this.#recentLength;
    if (end > 0) output.write(Buffer.from(this.#recent.subarray(Math.max(0, end - replayBufferBytes), end)));
    if (this.#isDrained) output.end();
    this.#view = { output, signal };
    signal.addEventListener('abort', () => output.destroy(), { once: true });
    const stdin = new Writable({
      write: (chunk: Buffer, _encoding, done) => void this.#type(chunk, signal).then(() => done()),
    });
    return {
      stdin,
      stdout: output,
      stderr: Readable.from([]),
      ended: session.ended,
      resize: (size) => (signal.aborted ? undefined : session.resize(size)),
      signal: (number) => (signal.aborted ? undefined : session.signal(number)),
    };
  }

  /** Waits for stdin to drain, so that successive clients cannot pile up input for a program that does not read it. */
  async #type(chunk: Buffer, signal: AbortSignal): Promise<void> {
    const { stdin } = this.#session;
    if (stdin.writableNeedDrain) await once(stdin, 'drain', { signal }).catch(() => undefined); // the client or the program has gone
    if (stdin.writable && !signal.aborted) stdin.write(chunk);
  }

  async #pump(stream: Readable): Promise<void> {
    for await (const chunk of stream as AsyncIterable<Buffer>) {
      this.#remember(chunk.subarray(-replayBufferBytes));
      const view = this.#view;
      if (view === undefined || view.signal.aborted)
        await this.#clock.sleep(chunk.length / unwatchedBytesPerMs);
      else if (!view.output.write(chunk))
        await once(view.output, 'drain', { signal: view.signal }).catch(() => undefined); // the client has gone
    }
  }

  #remember(bytes: Buffer): void {
    if (this.#recentLength + bytes.length > this.#recent.length) {
      this.#recent.copyWithin(0, this.#recentLength - replayBufferBytes, this.#recentLength);
      this.#recentLength = replayBufferBytes;
    }
    this.#recentLength += bytes.copy(this.#recent, this.#recentLength);
  }
}
