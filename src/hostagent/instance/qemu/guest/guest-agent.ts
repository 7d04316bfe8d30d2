import { once } from 'node:events';
import type { Clock } from '../../../../base/clock.ts';
import { createDeadline } from '../../../../base/deadline.ts';
import { raceWithAbort } from '../../../../base/race-with-abort.ts';
import { HostError } from '../../../exec/host-error.ts';
import type { Session } from '../../../exec/session.ts';
import { hasTcpListener } from '../../backend/has-listener.ts';
import { defaultExecEnvironment } from '../../backend/default-exec-environment.ts';
import type { InstanceUsage } from '../../driver.ts';
import { connectSocketInDirectory } from '../connect-socket-in-directory.ts';
import { GuestLink } from './guest-link.ts';
import { GuestSession, type GuestProgram } from './guest-session.ts';

const greetingMs = 8_000;
// The timeout for an agent that has responded before. It is long, because the guest may only be busy.
const answerMs = 30_000;
const greetingCheckMs = 50;
// These timeouts are short, because a reconcile waits for them and holds one of few workers.
const addressesMs = 300;
const socketsMs = 3_000;
const silentMs = 10_000;
// This timeout is short, because the metrics of the whole member wait for a guest's usage.
const usageMs = 1_000;
// The guest has to write out its page cache.
const freezeMs = 20_000;
// Reading a socket table stops at this size. Listening sockets come first in the kernel's tables.
const maxTableBytes = 256 * 1024;

type GuestUsage = Pick<InstanceUsage, 'memoryBytes' | 'memoryLimitBytes' | 'processCount'>;

/** The client for Muster's guest agent in one VM, which may not have one. */
export class GuestAgent {
  /** Called when the agent first responds: after each boot of the guest, and after each start of musterd. */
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

  /** Whether an address request has long been unanswered: the agent has exited or hangs, or the VM is paused. */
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

  /** Uses only an agent that is up now, because one that appears later may belong to the next start. */
  async powerOff(): Promise<void> {
    const link = await this.#connect();
    if (link?.isUp !== true || this.#isPoweringOff) return;
    this.#isPoweringOff = true;
    using deadline = createDeadline(this.#clock, answerMs, 'powering a guest off');
    const session = new GuestSession(
      link,
      { words: ['poweroff'], environment: defaultExecEnvironment },
      deadline.signal,
    );
    // The session ends with the VM. If it fails, the VM is killed after the grace period.
    await session.ended.catch(() => undefined);
    this.#isPoweringOff = false;
  }

  /**
   * Freezes the guest's file systems during the work, if an agent can. The guest thaws them itself after `maxMs`, or when this
   * process exits. An agent of an earlier release exits at once.
   */
  async whileFrozen<T>(maxMs: number, work: () => Promise<T>): Promise<T> {
    const link = await this.#connect();
    if (link?.isUp !== true) return work();
    const end = new AbortController();
    using deadline = createDeadline(
      this.#clock,
      freezeMs,
      'freezing the file systems of a guest',
      end.signal,
    );
    const session = new GuestSession(link, { isFiles: true, words: ['freeze', `${maxMs}`] }, deadline.signal);
    session.stderr.resume();
    await Promise.race([once(session.stdout, 'data'), session.ended]).catch(() => undefined);
    deadline.lift();
    try {
      return await work();
    } finally {
      end.abort();
    }
  }

  /** Returns the agent's address lines, or the previous ones if the guest is slow. Undefined without an agent. */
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
    return (await this.#readTcpTables()).some((table) => hasTcpListener(table, port));
  }

  /** Returns undefined without an agent, or if a table is too long to be read completely. */
  async readTcpSockets(): Promise<string | undefined> {
    const tables = await this.#readTcpTables();
    const [ipv4 = ''] = tables;
    // The file's header is stripped, so a truncated table may be slightly shorter than the limit.
    return ipv4 === '' || tables.some(({ length }) => length > maxTableBytes / 2)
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

  /** Returns undefined unless an agent responds in time. */
  async readUsage(sizeBytes: number): Promise<GuestUsage | undefined> {
    const link = await this.#connect();
    if (link?.isUp !== true) return undefined;
    using deadline = createDeadline(this.#clock, usageMs, 'reading the usage of a guest');
    const read = (path: string): Promise<string> => readStart(link, path, deadline.signal).catch(() => '');
    return parseGuestUsage(...(await Promise.all([read('/proc/meminfo'), read('/proc/loadavg')])), sizeBytes);
  }

  /** Pings the agent. The port does not signal that the agent has exited, and a session would then wait forever. */
  async #answers(link: GuestLink, signal: AbortSignal): Promise<boolean> {
    using deadline = createDeadline(this.#clock, answerMs, 'asking the guest agent', signal);
    const { promise, resolve, reject } = Promise.withResolvers<true>();
    const hear = (): true => {
      resolve(true);
      return true;
    };
    const channel = link.open({ hear, fail: reject });
    channel.send('N');
    return await raceWithAbort(promise, deadline.signal)
      .catch(() => false)
      .finally(() => channel.close());
  }

  /** Connection attempts are serialized, because the port accepts only one connection. */
  #connect(): Promise<GuestLink | undefined> {
    this.#link = this.#link.then(async (known) => {
      if (known?.isClosed === false) return known;
      const socket = await connectSocketInDirectory(this.#home, 'agent').catch(() => undefined);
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
    if (text.length > maxTableBytes) break;
  }
  session.stdin.destroy();
  // Strips the header with the file's attributes.
  return text.slice(text.indexOf('\0') + 1);
}

/**
 * Parses a guest's /proc/meminfo and /proc/loadavg. Returns undefined for values that are impossible for a VM of that size.
 */
export function parseGuestUsage(meminfo: string, loadavg: string, sizeBytes: number): GuestUsage | undefined {
  const read = (name: string): number =>
    1024 * Number(new RegExp(`^${name}: +(\\d{1,12}) kB$`, 'm').exec(meminfo)?.[1]);
  const total = read('MemTotal');
  const available = read('MemAvailable');
  const processCount = Number(/\/(\d{1,7}) /.exec(loadavg)?.[1]);
  const isPossible = available < total && total <= sizeBytes && processCount > 0;
  return isPossible ? { memoryBytes: total - available, memoryLimitBytes: total, processCount } : undefined;
}
