import { randomInt } from 'node:crypto';
import type { Socket } from 'node:net';
import { addAbortSignal } from 'node:stream';
import type { Clock } from '../../../base/clock.ts';
import { createDeadline } from '../../../base/deadline.ts';
import { isJsonObject } from '../../../base/json-object.ts';
import { raceWithAbort } from '../../../base/race-with-abort.ts';
import { oneAtATime } from '../../../base/keyed-mutex.ts';
import type { CommandRunner } from '../../exec/command.ts';
import { HostError } from '../../exec/host-error.ts';
import { vmProgram } from '../../exec/jail.ts';
import { acceptSocketInDirectory, connectSocketInDirectory } from './connect-socket-in-directory.ts';
import { findHostPathLedger } from '../../shared/host-paths.ts';

const answerMs = 30_000;
// The size of a response is limited, because a guest may have compromised its QEMU.
const maxBytes = 256 * 1024;
const longestComplaint = 500;

/** A QMP client. Each command uses its own connection, so no state has to be restored after musterd restarts. */
export class QmpMonitor {
  readonly #clock: Clock;
  readonly #commands: CommandRunner;
  readonly #home: string;
  readonly #inOrder = oneAtATime();
  #lastId = 0;

  constructor(
    { clock, commands }: { readonly clock: Clock; readonly commands: CommandRunner },
    home: string,
  ) {
    this.#clock = clock;
    this.#commands = commands;
    this.#home = home;
  }

  async ask(command: string, args: object, signal: AbortSignal, limitMs = answerMs): Promise<unknown> {
    using deadline = createDeadline(this.#clock, limitMs, `asking QEMU for ${command}`, signal);
    return await this.#serially(() => this.#exchange(command, args, deadline.signal), deadline.signal);
  }

  /** Runs a command that returns one object. */
  async read(
    command: string,
    signal: AbortSignal,
    limitMs?: number,
  ): Promise<Readonly<Record<string, unknown>>> {
    const answer = await this.ask(command, {}, signal, limitMs);
    return isJsonObject(answer) ? answer : {};
  }

  /** Runs a command that returns a list of objects. */
  async list(
    command: string,
    args: object,
    signal: AbortSignal,
  ): Promise<readonly Readonly<Record<string, unknown>>[]> {
    const answer = await this.ask(command, args, signal);
    return Array.isArray(answer) ? answer.filter(isJsonObject) : [];
  }

  /** Creates a tap or a socket and passes it to QEMU, so that the next command can refer to the descriptor by name. */
  async hand(
    kind: 'connect' | 'socket' | 'tap',
    name: string,
    signal: AbortSignal,
    options: readonly string[] = [],
  ): Promise<void> {
    const args = ['hand', `--home=${this.#home}`, `--${kind}=${name}`, ...options];
    await this.#serially(() => this.#commands.run({ program: vmProgram, args }, signal), signal);
  }

  /** Runs a command with a file that QEMU cannot open itself. `flags` are defined in `native/muster-vm/descriptors.c`. */
  async lend(
    { file, flags }: { readonly file: string; readonly flags: string },
    execute: string,
    describe: (path: string) => object,
    signal: AbortSignal,
  ): Promise<void> {
    const set = randomInt(2 ** 31);
    const command = JSON.stringify({ execute, arguments: describe(`/dev/fdset/${set}`) });
    const args = [
      'lend',
      `--home=${this.#home}`,
      `--ledger=${findHostPathLedger(this.#home)}`,
      `--file=${file}`,
      `--flags=${flags}`,
      `--name=${set}`,
      '--',
      command,
    ];
    await this.#serially(() => this.#commands.run({ program: vmProgram, args }, signal), signal);
  }

  /** Opens a connection whose other end the next command can refer to by name. It closes when the signal aborts. */
  async openStream(name: string, signal: AbortSignal): Promise<Socket> {
    return addAbortSignal(
      signal,
      await acceptSocketInDirectory(this.#home, name, () => this.hand('connect', name, signal), signal),
    );
  }

  /** QEMU serves one connection at a time, and has a very short backlog. */
  #serially(work: () => Promise<unknown>, signal: AbortSignal): Promise<unknown> {
    return raceWithAbort(this.#inOrder(work), signal);
  }

  async #exchange(execute: string, args: object, signal: AbortSignal): Promise<unknown> {
    signal.throwIfAborted();
    // The ID is needed because QEMU sends the response to an abandoned command to whichever client is connected then.
    const id = `${process.pid}-${(this.#lastId += 1)}`;
    const socket = addAbortSignal(signal, await connectSocketInDirectory(this.#home, 'monitor')).setEncoding(
      'utf8',
    );
    let rest = '';
    for await (const chunk of socket as AsyncIterable<string>) {
      if (socket.bytesRead > maxBytes) break;
      const lines = (rest + chunk).split('\n');
      rest = lines.pop() ?? '';
      for (const message of lines.map((line): unknown => JSON.parse(line)).filter(isJsonObject)) {
        if ('QMP' in message)
          socket.write(`{"execute":"qmp_capabilities"}${JSON.stringify({ execute, arguments: args, id })}`);
        if (message['id'] === id) return readAnswer(execute, message);
      }
    }
    throw new HostError('Unavailable', `asking QEMU for ${execute}: it did not respond`);
  }
}

function readAnswer(command: string, { error, return: answer }: Readonly<Record<string, unknown>>): unknown {
  if (!isJsonObject(error)) return answer;
  const code = error['class'] === 'DeviceNotFound' ? 'NotFound' : 'CommandFailed';
  throw new HostError(
    code,
    `asking QEMU for ${command}: ${String(error['desc']).slice(0, longestComplaint)}`,
  );
}
