import { once } from 'node:events';
import type { Clock } from '../../../../base/clock.ts';
import { createDeadline } from '../../../../base/deadline.ts';
import { orAborted } from '../../../../base/or-aborted.ts';
import { HostError } from '../../../exec/host-error.ts';
import type { Session } from '../../../exec/session.ts';
import { hasListener } from '../../backend/has-listener.ts';
import { usualEnvironment } from '../../backend/usual-environment.ts';
import { connectIn } from '../connect-in.ts';
import { GuestLink } from './guest-link.ts';
import { GuestSession, type GuestProgram } from './guest-session.ts';
import { parseGuestUsage, type GuestUsage } from './parse-guest-usage.ts';

const greetingMs = 8_000;
// For an agent that was there: the guest may only be busy.
const answerMs = 30_000;
const greetingCheckMs = 50;
// A pass waits for these, and holds one of few workers meanwhile.
const addressesMs = 300;
const socketsMs = 3_000;
const silentMs = 10_000;
// The metrics of the whole member wait for this.
const usageMs = 1_000;
// The guest has to write out its page cache.
const freezeMs = 20_000;
// Listening sockets come first in the kernel's tables.
const mostTableBytes = 256 * 1024;

/** What can be asked of the agent in one machine, if it has one. */
export class GuestAgent {
  /** Called when an agent answers: after each boot, and each start of musterd. */
  onUp: (() => void) | undefined;
  readonly #clock: Clock;
  readonly #home: string;
  #link: Promise<GuestLink | undefined> = Promise.resolve(undefined);
  #addresses: string | undefined;
  #askedAtMs: number | undefined;
  #isPoweringOff = false;

  constructor(clock: Clock, home: string) {
    this.#clock = clock;
    this.#home = home;
  }

  /** It has long owed its addresses: it has ended or hangs, or the machine is paused. */
  get isSilent(): boolean {
    return this.#clock.monotonicMs() - (this.#askedAtMs ?? Infinity) > silentMs;
  }

  async open(program: GuestProgram, signal: AbortSignal): Promise<Session> {
    const untilMs = this.#clock.monotonicMs() + greetingMs;
    for (;;) {
      const link = await this.#connect();
      if (link?.isUp === true && (await this.#answers(link, signal)))
        return new GuestSession(link, program, signal);
      if (this.#clock.monotonicMs() > untilMs) {
        throw new HostError(
          'Unavailable',
          'the guest agent does not respond: the VM may be booting or hung, or its image has no agent; "muster console" works without one',
        );
      }
      await this.#clock.sleep(greetingCheckMs, signal);
    }
  }

  /** Only through an agent that is there now: a later one may be that of the next start. */
  async powerOff(): Promise<void> {
    const link = await this.#connect();
    if (link?.isUp !== true || this.#isPoweringOff) return;
    this.#isPoweringOff = true;
    using deadline = createDeadline(this.#clock, answerMs, 'powering a guest off');
    const session = new GuestSession(
      link,
      { words: ['poweroff'], environment: usualEnvironment },
      deadline.signal,
    );
    // It ends with the machine, or the machine is killed when its time is over.
    await session.ended.catch(() => undefined);
    this.#isPoweringOff = false;
  }

  /**
   * Freezes the guest's file systems during the work, if an agent can. The guest thaws them itself after `mostMs`, or when this
   * process exits. An agent of an earlier release exits at once.
   */
  async whileFrozen<T>(mostMs: number, work: () => Promise<T>): Promise<T> {
    const link = await this.#connect();
    if (link?.isUp !== true) return work();
    const end = new AbortController();
    using deadline = createDeadline(
      this.#clock,
      freezeMs,
      'freezing the file systems of a guest',
      end.signal,
    );
    const session = new GuestSession(
      link,
      { isFiles: true, words: ['freeze', `${mostMs}`] },
      deadline.signal,
    );
    session.stderr.resume();
    await Promise.race([once(session.stdout, 'data'), session.ended]).catch(() => undefined);
    deadline.lift();
    try {
      return await work();
    } finally {
      end.abort();
    }
  }

  /** The agent's lines; of a slow guest those that it said last. Undefined without an agent. */
  async readAddresses(): Promise<string | undefined> {
    const link = await this.#connect();
    if (link?.isUp !== true) return (this.#addresses = undefined);
    if (this.#askedAtMs !== undefined) return this.#addresses;
    this.#askedAtMs = this.#clock.monotonicMs();
    await new Promise<void>((resolve) => {
      const cancel = this.#clock.after(addressesMs, resolve);
      const settle = (lines?: string): true => {
        this.#addresses = lines;
        this.#askedAtMs = undefined;
        channel.close();
        cancel();
        resolve();
        return true;
      };
      const channel = link.open({ hear: (_type, bytes) => settle(bytes.toString()), fail: () => settle() });
      channel.send('N');
    });
    return this.#addresses;
  }

  async isListening(port: number): Promise<boolean> {
    return (await this.#readTcpTables()).some((table) => hasListener(table, port));
  }

  /** Undefined without an agent, or if a table is too long to be read completely. */
  async readTcpSockets(): Promise<string | undefined> {
    const tables = await this.#readTcpTables();
    const [ipv4 = ''] = tables;
    // The description of the file is cut off, so a truncated table may be a little shorter than the limit.
    return ipv4 === '' || tables.some(({ length }) => length > mostTableBytes / 2)
      ? undefined
      : tables.join('');
  }

  async #readTcpTables(): Promise<readonly string[]> {
    const link = await this.#connect();
    if (link?.isUp !== true) return [];
    using deadline = createDeadline(this.#clock, socketsMs, 'reading the sockets of a guest');
    return await Promise.all(
      ['tcp', 'tcp6'].map((name) => readStart(link, `/proc/net/${name}`, deadline.signal).catch(() => '')),
    );
  }

  /** Undefined without an agent that answers in time. */
  async readUsage(sizeBytes: number): Promise<GuestUsage | undefined> {
    const link = await this.#connect();
    if (link?.isUp !== true) return undefined;
    using deadline = createDeadline(this.#clock, usageMs, 'reading the usage of a guest');
    const read = (path: string): Promise<string> => readStart(link, path, deadline.signal).catch(() => '');
    return parseGuestUsage(...(await Promise.all([read('/proc/meminfo'), read('/proc/loadavg')])), sizeBytes);
  }

  /** The port does not tell that an agent has ended, and a session with it would wait for ever. */
  async #answers(link: GuestLink, signal: AbortSignal): Promise<boolean> {
    using deadline = createDeadline(this.#clock, answerMs, 'asking the guest agent', signal);
    const { promise, resolve, reject } = Promise.withResolvers<true>();
    const hear = (): true => {
      resolve(true);
      return true;
    };
    const channel = link.open({ hear, fail: reject });
    channel.send('N');
    return await orAborted(promise, deadline.signal)
      .catch(() => false)
      .finally(() => channel.close());
  }

  /** One after the other: the port takes a single connection. */
  #connect(): Promise<GuestLink | undefined> {
    this.#link = this.#link.then(async (known) => {
      if (known?.isClosed === false) return known;
      const socket = await connectIn(this.#home, 'agent').catch(() => undefined);
      return socket && new GuestLink(socket.unref(), this.#clock, this.onUp);
    });
    return this.#link;
  }
}

async function readStart(link: GuestLink, path: string, signal: AbortSignal): Promise<string> {
  const session = new GuestSession(link, { isFiles: true, words: ['get', path] }, signal);
  let text = '';
  for await (const chunk of session.stdout as AsyncIterable<Buffer>) {
    text += chunk.toString();
    if (text.length > mostTableBytes) break;
  }
  session.stdin.destroy();
  // A description of the file comes first.
  return text.slice(text.indexOf('\0') + 1);
}
