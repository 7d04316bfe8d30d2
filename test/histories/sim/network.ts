// Replaces TLS connections with in-memory streams that have latency, and can be cut.
import http from 'node:http';
import { syncBuiltinESMExports } from 'node:module';
import { Duplex } from 'node:stream';
import tls from 'node:tls';

import { Daemon } from './daemon.ts';
import type { Machine } from './machine.ts';
import { findOwner, outside, type Owner } from './virtual-time.ts';

const latencyMs = 0.5;
const retransmitMs = 1_000;
/** How long TCP retransmits before it resets the connection. */
const giveUpMs = 120_000;
const machines = new Map<string, Machine>();

export function attachMachines(all: readonly Machine[]): void {
  machines.clear();
  for (const machine of all) machines.set(machine.address, machine);
}

/** The client's end. It has the methods of a socket that Node's HTTP client calls. */
class Connection extends Duplex {
  readonly #client = findOwner();
  readonly #machine: Machine | undefined;
  readonly #toServer: (() => void)[] = [];
  readonly #toClient: (() => void)[] = [];
  #server: { readonly daemon: Daemon; readonly stream: Duplex } | undefined;

  constructor(address: string, certPem: string) {
    super({ allowHalfOpen: false });
    this.#machine = machines.get(address);
    const hangUp = (): void => this.#sendToServer((stream) => stream.destroy());
    const forget = this.#client instanceof Daemon ? this.#client.onKill(hangUp) : undefined;
    this.once('close', () => {
      forget?.();
      hangUp();
    });
    this.#send(this.#toServer, () => this.#accept(address, certPem));
  }

  override _read(): void {}

  override _write(chunk: Buffer, _encoding: string, done: () => void): void {
    this.#sendToServer((stream) => stream.write(chunk));
    done();
  }

  override _writev(chunks: { chunk: Buffer }[], done: () => void): void {
    this._write(Buffer.concat(chunks.map(({ chunk }) => chunk)), 'buffer', done);
  }

  #accept(address: string, certPem: string): void {
    const daemon = this.#machine?.daemon;
    const member = daemon?.member;
    if (daemon === undefined || member === undefined) {
      this.#fail('ECONNREFUSED', `connect ECONNREFUSED ${address}`);
      return;
    }
    const stream = daemon.run(() => member.connectInside(certPem));
    this.#server = { daemon, stream };
    const forget = daemon.onKill(() => this.#fail('ECONNRESET', 'read ECONNRESET'));
    stream.on('data', (chunk: Buffer) => this.#sendToClient(() => this.push(chunk)));
    stream.on('error', () => undefined);
    stream.once('close', () => {
      forget();
      this.#sendToClient(() => this.push(null));
    });
    stream.once('end', () => stream.destroy());
  }

  #fail(code: string, message: string): void {
    this.#sendToClient(() => this.destroy(Object.assign(new Error(message), { code })));
  }

  #sendToServer(deliver: (stream: Duplex) => void): void {
    this.#send(this.#toServer, () => {
      const { daemon, stream } = this.#server ?? {};
      if (daemon?.isAlive === true && stream?.destroyed === false) daemon.run(() => deliver(stream));
    });
  }

  #sendToClient(deliver: () => void): void {
    this.#send(this.#toClient, () => {
      if (this.#client.isAlive && !this.destroyed) this.#client.run(deliver);
    });
  }

  #send(queue: (() => void)[], deliver: () => void): void {
    if (queue.push(deliver) === 1) outside.after(latencyMs, () => this.#flush(queue, 0));
  }

  #flush(queue: (() => void)[], waitedMs: number): void {
    if (canReach(this.#client, this.#machine)) for (const deliver of queue.splice(0)) deliver();
    else if (waitedMs < giveUpMs)
      outside.after(retransmitMs, () => this.#flush(queue, waitedMs + retransmitMs));
    else {
      this.#server?.daemon.after(0, () => this.#server?.stream.destroy());
      this.#client.after(0, () =>
        this.destroy(Object.assign(new Error('read ETIMEDOUT'), { code: 'ETIMEDOUT' })),
      );
    }
  }
}

/** Users reach a member that is cut off from the others. */
function canReach(client: Owner, machine: Machine | undefined): boolean {
  return machine?.isOn === true && (!(client instanceof Daemon) || client.machine.reaches(machine));
}

export function installNetwork(): void {
  for (const name of ['ref', 'unref', 'setKeepAlive', 'setNoDelay', 'setTimeout'])
    Object.assign(Duplex.prototype, {
      [name](this: Duplex) {
        return this;
      },
    });
  const { createSecureContext } = tls;
  const contexts = new Map<unknown, tls.SecureContext>();
  const { request } = http;
  Object.assign(tls, {
    connect: ({ host, port, cert }: { host: string; port: number; cert: string }) =>
      new Connection(`${host}:${port}`, cert),
    // No handshake uses a context, and parsing the keys for each client would take much of the time.
    createSecureContext: (options: tls.SecureContextOptions) =>
      contexts.get(options.cert) ??
      contexts.set(options.cert, createSecureContext(options)).get(options.cert),
  });
  Object.assign(http, {
    request(options: http.RequestOptions) {
      const owner = findOwner();
      const plural = /(\w+)\?.*watch=true/.exec(options.path ?? '')?.[1];
      const asked = request(options);
      if (plural === undefined || !(owner instanceof Daemon)) return asked;
      return asked.once('response', (response) => delayWhileStale(response, owner, plural));
    },
  });
  syncBuiltinESMExports();
}

/** Each event is late by the same time, so the cache shows every state, and each after the next has replaced it. */
function delayWhileStale(response: http.IncomingMessage, daemon: Daemon, plural: string): void {
  const push = response.push.bind(response);
  let lastDueMs = -Infinity;
  response.push = (chunk: unknown) => {
    const nowMs = performance.now();
    const { untilMs = 0, lagMs = 0 } = daemon.stale.get(plural) ?? {};
    if (nowMs >= untilMs && nowMs > lastDueMs) return push(chunk);
    lastDueMs = Math.max(lastDueMs + 0.5, nowMs + (nowMs < untilMs ? lagMs : 0));
    daemon.after(lastDueMs - nowMs, () => push(chunk));
    return true;
  };
}
