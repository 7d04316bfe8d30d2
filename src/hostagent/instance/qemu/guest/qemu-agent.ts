import { addAbortSignal, type Duplex } from 'node:stream';
import type { Clock } from '../../../../base/clock.ts';
import { createDeadline } from '../../../../base/deadline.ts';
import { orAborted } from '../../../../base/or-aborted.ts';
import { oneAtATime } from '../../../../base/turns.ts';
import { connectIn } from '../connect-in.ts';
import type { MachineTools } from '../machine-tools.ts';
import { askQemuAgent } from './ask-qemu-agent.ts';
import { toAddressLines } from './machine-addresses.ts';

const answerMs = 20_000;
// A pass waits for them, and holds one of few workers meanwhile.
const addressesMs = 300;

/** Undefined when nothing in the guest has the port open. */
type Connect = (signal: AbortSignal) => Promise<Duplex | undefined>;

export async function connectQemuAgent(
  { home, monitor }: MachineTools,
  signal: AbortSignal,
): ReturnType<Connect> {
  const ports = await monitor.list('query-chardev', {}, signal);
  return ports.some((port) => port['label'] === 'qga' && port['frontend-open'] === true)
    ? connectIn(home, 'qga')
    : undefined;
}

/** The qemu-guest-agent that a guest may have, for as long as one QEMU lives. Nothing fails for its sake. */
export class QemuAgent {
  readonly #clock: Clock;
  readonly #connect: Connect;
  readonly #ended = new AbortController();
  readonly #inOrder = oneAtATime();
  #addresses: string | undefined;
  #isAsking = false;
  #snapshotCount = 0;
  /** At first too: by a musterd that died, on the member that it came from, or when its memory was saved. */
  #mayBeFrozen = true;

  constructor(clock: Clock, connect: Connect) {
    this.#clock = clock;
    this.#connect = connect;
  }

  /** What was meant for this QEMU does not reach the next. */
  end(): void {
    this.#ended.abort();
  }

  /** As `GuestAgent` answers them. */
  async readAddresses(): Promise<string | undefined> {
    if (this.#isAsking) return this.#addresses;
    this.#isAsking = true;
    const asked = this.#ask('guest-network-get-interfaces')
      .then((answer) => (this.#addresses = toAddressLines(answer)))
      .finally(() => (this.#isAsking = false));
    using deadline = createDeadline(this.#clock, addressesMs, 'reading the addresses of a guest');
    return await orAborted(asked, deadline.signal).catch(() => this.#addresses);
  }

  /** An agent that obeys does not answer. */
  requestShutdown(): void {
    this.#ask('guest-shutdown').catch(() => undefined);
  }

  /** The guest writes out what it has cached, and then nothing until the work is done or `mostMs` are over. */
  async whileFrozen<T>(mostMs: number, work: () => Promise<T>): Promise<T> {
    this.#snapshotCount += 1;
    await this.#ask('guest-fsfreeze-freeze').catch(() => undefined);
    using release = new DisposableStack();
    release.defer(() => {
      this.#snapshotCount -= 1;
      // Also one that did not answer: it may just be late.
      this.#mayBeFrozen = true;
      this.ensureThawed();
    });
    release.defer(this.#clock.after(mostMs, () => release.dispose()));
    return await work();
  }

  /** For each look at a machine that runs: a thaw that has failed is tried again. */
  ensureThawed(): void {
    if (!this.#mayBeFrozen || this.#snapshotCount > 0) return;
    this.#mayBeFrozen = false;
    // Asked first, because a thaw also ends a freeze that somebody inside has made without the agent.
    this.#inTurn(
      async (ask) => (await ask('guest-fsfreeze-status')) === 'frozen' && ask('guest-fsfreeze-thaw'),
    ).catch(() => (this.#mayBeFrozen = true));
  }

  #ask(command: string): Promise<unknown> {
    return this.#inTurn((ask) => ask(command));
  }

  /** The port takes a single connection. */
  async #inTurn(work: (ask: (command: string) => Promise<unknown>) => Promise<unknown>): Promise<unknown> {
    using deadline = createDeadline(this.#clock, answerMs, 'asking qemu-guest-agent', this.#ended.signal);
    const ask = async (command: string): Promise<unknown> => {
      const socket = await this.#connect(deadline.signal);
      return socket && askQemuAgent(addAbortSignal(deadline.signal, socket), command);
    };
    return await this.#inOrder(() => work(ask));
  }
}
