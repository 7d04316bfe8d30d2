import { once } from 'node:events';
import { PassThrough, Readable, Writable } from 'node:stream';
import type { ServedProgram } from '../apiserver/channels/served-program.ts';
import type { Clock } from '../base/clock.ts';
import type { Session } from '../hostagent/exec/session.ts';

export const replayedBytes = 64 * 1024;
// What nobody looks at goes on, but no faster than a megabyte a second.
const unwatchedBytesPerMs = 1_000;

interface View {
  readonly output: PassThrough;
  readonly signal: AbortSignal;
}

/** A program with a terminal that one client after another is joined with. */
export class KeptShell {
  readonly #session: Session;
  readonly #clock: Clock;
  /** Twice what is replayed, so that it is seldom shifted. */
  readonly #recent = Buffer.alloc(2 * replayedBytes);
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

  /** The program for one client, from its last output on. Once the signal has aborted, nothing of that client reaches it. */
  show(signal: AbortSignal): ServedProgram {
    const session = this.#session;
    const output = new PassThrough();
    const end = this.#recentLength;
    if (end > 0) output.write(Buffer.from(this.#recent.subarray(Math.max(0, end - replayedBytes), end)));
    if (this.#isDrained) output.end();
    this.#view = { output, signal };
    signal.addEventListener('abort', () => output.destroy(), { once: true });
    const stdin = new Writable({
      write: (chunk: Buffer, _encoding, done) => void this.#type(chunk, signal).then(() => done()),
    });
    return {
      ...{ stdin, stdout: output, stderr: Readable.from([]), ended: session.ended },
      resize: (size) => (signal.aborted ? undefined : session.resize(size)),
      signal: (number) => (signal.aborted ? undefined : session.signal(number)),
    };
  }

  /** Only when there is room: clients that come and go must not pile input up before a program that reads none. */
  async #type(chunk: Buffer, signal: AbortSignal): Promise<void> {
    const { stdin } = this.#session;
    if (stdin.writableNeedDrain) await once(stdin, 'drain', { signal }).catch(() => undefined); // either has gone
    if (stdin.writable && !signal.aborted) stdin.write(chunk);
  }

  async #pump(stream: Readable): Promise<void> {
    for await (const chunk of stream as AsyncIterable<Buffer>) {
      this.#remember(chunk.subarray(-replayedBytes));
      const view = this.#view;
      if (view === undefined || view.signal.aborted)
        await this.#clock.sleep(chunk.length / unwatchedBytesPerMs);
      else if (!view.output.write(chunk))
        await once(view.output, 'drain', { signal: view.signal }).catch(() => undefined); // the client has gone
    }
  }

  #remember(bytes: Buffer): void {
    if (this.#recentLength + bytes.length > this.#recent.length) {
      this.#recent.copyWithin(0, this.#recentLength - replayedBytes, this.#recentLength);
      this.#recentLength = replayedBytes;
    }
    this.#recentLength += bytes.copy(this.#recent, this.#recentLength);
  }
}
