import { Socket } from 'node:net';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import type { Writable } from 'node:stream';
import type { Clock } from '../../base/clock.ts';
import { createDeadline } from '../../base/deadline.ts';
import { raceWithAbort } from '../../base/race-with-abort.ts';
import { findReleaseRoot } from '../../base/release-root.ts';
import { HostError } from './host-error.ts';
import { spawnHelper } from './spawn-helper.ts';

export interface LinkAddress {
  readonly interface: string;
  readonly family: 'inet' | 'inet6';
  readonly address: string;
}

export interface Watcher {
  readonly onEnd: () => void;
  /** Called when the process's network namespace gets an address, but only for the first few, so a guest cannot flood us. */
  readonly onAddress?: () => void;
}

const program = join(findReleaseRoot(import.meta.url), 'build', 'muster-watch');
const answerMs = 10_000;
const restartMs = 1_000;

/**
 * Watches processes that are not children of musterd, through `native/muster-watch/muster-watch.c`. The helper
 * starts on first use, is restarted if it exits, and ends with this process.
 */
export class ProcessWatch {
  readonly #clock: Clock;
  readonly #watchers = new Map<number, Watcher>();
  /** The helper responds in the order of the requests. */
  readonly #questions: PromiseWithResolvers<readonly string[]>[] = [];
  #helper: Writable | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** A process has only one watcher: a later one replaces the earlier one. */
  watch(pid: number, watcher: Watcher): void {
    if (!this.#watchers.has(pid)) this.#open().write(describeWatch(pid, watcher));
    this.#watchers.set(pid, watcher);
  }

  /** Returns the global addresses in the process's network namespace, except on loopback. Empty if the process has exited. */
  async readAddresses(pid: number, signal: AbortSignal): Promise<readonly LinkAddress[]> {
    using deadline = createDeadline(this.#clock, answerMs, `reading the addresses of process ${pid}`, signal);
    const answer = Promise.withResolvers<readonly string[]>();
    answer.promise.catch(() => undefined); // the caller may have timed out by then
    this.#open().write(`addresses ${pid}\n`);
    this.#questions.push(answer);
    const words = await raceWithAbort(answer.promise, deadline.signal);
    return words.map(parseAddress).filter((address) => address.interface !== 'lo');
  }

  #open(): Writable {
    if (this.#helper !== undefined) return this.#helper;
    const child = spawnHelper(program);
    createInterface({ input: child.stdout }).on('line', (line) => this.#hear(line));
    // The error is followed by "close", which handles it.
    child.on('error', () => undefined);
    child.once('close', () => this.#lose());
    child.unref();
    if (child.stdout instanceof Socket) child.stdout.unref();
    for (const [pid, watcher] of this.#watchers) child.stdin.write(describeWatch(pid, watcher));
    return (this.#helper = child.stdin);
  }

  #hear(line: string): void {
    const [news, pid, ...words] = line.split(' ');
    const watcher = this.#watchers.get(Number(pid));
    if (news === 'addresses') this.#questions.shift()?.resolve(words);
    else if (news === 'changed') watcher?.onAddress?.();
    else {
      this.#watchers.delete(Number(pid));
      watcher?.onEnd();
    }
  }

  #lose(): void {
    this.#helper = undefined;
    const error = new HostError(
      'CommandFailed',
      `reading addresses: ${program} exited, or cannot be started`,
    );
    for (const question of this.#questions.splice(0)) question.reject(error);
    if (this.#watchers.size > 0) this.#clock.after(restartMs, () => this.#open());
  }
}

function describeWatch(pid: number, { onAddress }: Watcher): string {
  return `${onAddress === undefined ? 'end' : 'network'} ${pid}\n`;
}

function parseAddress(word: string): LinkAddress {
  const [name = '', address = ''] = word.split('/');
  return { interface: name, family: address.includes(':') ? 'inet6' : 'inet', address };
}
