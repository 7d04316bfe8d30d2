import { randomInt } from 'node:crypto';
import { addAbortSignal, type Duplex } from 'node:stream';
import type { Clock } from '../../../../base/clock.ts';
import { createDeadline } from '../../../../base/deadline.ts';
import { isJsonObject, valueAt } from '../../../../base/json-object.ts';
import { raceWithAbort } from '../../../../base/race-with-abort.ts';
import { oneAtATime } from '../../../../base/keyed-mutex.ts';
import { HostError } from '../../../exec/host-error.ts';
import { connectSocketInDirectory } from '../connect-socket-in-directory.ts';
import type { MachineTools } from '../machine-tools.ts';
import { toAddressLines } from './machine-addresses.ts';

const answerMs = 20_000;
// This timeout is short, because a reconcile waits for the addresses and holds one of few workers.
const addressesMs = 300;

/** Returns undefined if no process in the guest has the port open. */
type Connect = (signal: AbortSignal) => Promise<Duplex | undefined>;

const maxBytes = 256 * 1024;
// The whole buffer is searched after each chunk, which a guest could exploit by sending one byte at a time.
const maxChunks = 256;

export async function connectQemuAgent(
  { home, monitor }: MachineTools,
  signal: AbortSignal,
): ReturnType<Connect> {
  const ports = await monitor.list('query-chardev', {}, signal);
  return ports.some((port) => port['label'] === 'qga' && port['frontend-open'] === true)
    ? connectSocketInDirectory(home, 'qga')
    : undefined;
}

/** The client for a guest's optional qemu-guest-agent, for the lifetime of one QEMU. Its failures never fail an operation. */
export class QemuAgent {
  readonly #clock: Clock;
  readonly #connect: Connect;
  readonly #ended = new AbortController();
  readonly #inOrder = oneAtATime();
  #addresses: string | undefined;
  #isAsking = false;
  #snapshotCount = 0;
  /**
   * Initially true: the guest may have been frozen by a musterd that crashed, on another member, or before its
   * memory was saved.
   */
  #mayBeFrozen = true;

  constructor(clock: Clock, connect: Connect) {
    this.#clock = clock;
    this.#connect = connect;
  }

  /** Cancels pending commands, so that they do not reach the next QEMU. */
  end(): void {
    this.#ended.abort();
  }

  /** Returns the same format as `GuestAgent.readAddresses`. */
  async readAddresses(): Promise<string | undefined> {
    if (this.#isAsking) return this.#addresses;
    this.#isAsking = true;
    const asked = this.#ask('guest-network-get-interfaces')
      .then((answer) => (this.#addresses = toAddressLines(answer)))
      .finally(() => (this.#isAsking = false));
    using deadline = createDeadline(this.#clock, addressesMs, 'reading the addresses of a guest');
    return await raceWithAbort(asked, deadline.signal).catch(() => this.#addresses);
  }

  /** Does not wait, because the agent sends no response to a successful shutdown. */
  requestShutdown(): void {
    this.#ask('guest-shutdown').catch(() => undefined);
  }

  /** Flushes and freezes the guest's file systems until the work is done or `maxMs` have passed. */
  async whileFrozen<T>(maxMs: number, work: () => Promise<T>): Promise<T> {
    this.#snapshotCount += 1;
    // Windows takes each freeze for a full backup, after which SQL Server's own differential backups no longer restore.
    await this.#serially(async (ask) => {
      const system = await ask('guest-get-osinfo').catch(() => undefined);
      return valueAt(system, ['id']) === 'mswindows' || ask('guest-fsfreeze-freeze');
    }).catch(() => undefined);
    using release = new DisposableStack();
    release.defer(() => {
      this.#snapshotCount -= 1;
      // A thaw follows even if the agent did not respond to the freeze, because it may only be late.
      this.#mayBeFrozen = true;
      this.ensureThawed();
    });
    release.defer(this.#clock.after(maxMs, () => release.dispose()));
    return await work();
  }

  /** Called on each observation of a running VM, so that a failed thaw is retried. */
  ensureThawed(): void {
    if (!this.#mayBeFrozen || this.#snapshotCount > 0) return;
    this.#mayBeFrozen = false;
    // The status is checked first, because a thaw would also end a freeze that a user in the guest made without the agent.
    this.#serially(
      async (ask) => (await ask('guest-fsfreeze-status')) === 'frozen' && ask('guest-fsfreeze-thaw'),
    ).catch(() => (this.#mayBeFrozen = true));
  }

  #ask(command: string): Promise<unknown> {
    return this.#serially((ask) => ask(command));
  }

  /** The port accepts only one connection. */
  async #serially(work: (ask: (command: string) => Promise<unknown>) => Promise<unknown>): Promise<unknown> {
    using deadline = createDeadline(this.#clock, answerMs, 'asking qemu-guest-agent', this.#ended.signal);
    const ask = async (command: string): Promise<unknown> => {
      const socket = await this.#connect(deadline.signal);
      return socket && askQemuAgent(addAbortSignal(deadline.signal, socket), command);
    };
    return await this.#inOrder(() => work(ask));
  }
}

/**
 * Sends one command to qemu-guest-agent, and then closes the connection. The port may hold the rest of an
 * earlier exchange, and buffers unread data, so the command is sent only after the agent has echoed a random ID.
 * The byte 0xff resets both sides.
 */
export async function askQemuAgent(socket: Duplex, execute: string): Promise<unknown> {
  const id = randomInt(2 ** 31);
  const echo = new RegExp(`\xff\\{"return": ?${id}\\}\r?\n`);
  let text = '';
  let chunkCount = 0;
  let isSent = false;
  socket.write(`\xff${JSON.stringify({ execute: 'guest-sync-delimited', arguments: { id } })}\n`, 'latin1');
  for await (const chunk of socket as AsyncIterable<Buffer>) {
    text += chunk.toString('latin1');
    if (text.length > maxBytes || (chunkCount += 1) > maxChunks) break;
    const [, rest] = text.split(echo, 2);
    if (rest === undefined) continue;
    if (!isSent) socket.write(`${JSON.stringify({ execute })}\n`);
    isSent = true;
    if (!rest.includes('\n')) continue;
    const answer: unknown = JSON.parse(rest.slice(0, rest.indexOf('\n')));
    if (isJsonObject(answer) && 'return' in answer) return answer['return'];
    break;
  }
  throw new HostError(
    'Unavailable',
    `asking qemu-guest-agent for ${execute}: it refused, or did not respond`,
  );
}
