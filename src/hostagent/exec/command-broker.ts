import path from 'node:path';
import { systemClock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { findReleaseRoot } from '../../base/release-root.ts';
import { createResponseReader, encodeKill, encodeRun, type BrokerResponse } from './broker-protocol.ts';
import {
  defaultOutputLimitBytes,
  defaultTimeoutMs,
  describeCommand,
  type Command,
  type CommandRunner,
} from './command.ts';
import { toCommandError, hungDeviceMessage } from './command-error.ts';
import { HostError } from './host-error.ts';
import { spawnHelper, type HelperProcess } from './spawn-helper.ts';

export interface CommandBroker extends CommandRunner {
  /** Stops the broker and all running commands. */
  close(): void;
}

interface Waiting {
  readonly command: Command;
  readonly resolve: (stdout: string) => void;
  readonly reject: (error: Error) => void;
}

const brokerProgram = path.join(findReleaseRoot(import.meta.url), 'build', 'muster-exec');

/**
 * Starts the broker, a small helper program, immediately: once this process has grown, forking it is slow.
 * `onSpawn` is called for each broker process before it gets its first command.
 */
export function createCommandBroker(logger: Logger, onSpawn?: (pid: number) => void): CommandBroker {
  return new Broker(logger, onSpawn);
}

/** Returns the program and its subcommand for logs. Other arguments are omitted, because a session's contain user input. */
function nameOf({ program, args: [first = ''] }: Command): string {
  return /^[a-z][a-z-]*$/.test(first) ? `${path.basename(program)} ${first}` : path.basename(program);
}

class Broker implements CommandBroker {
  readonly #logger: Logger;
  readonly #onSpawn: ((pid: number) => void) | undefined;
  readonly #waiting = new Map<number, Waiting>();
  /**
   * Commands that were killed but have not exited. An identical command is rejected, so that hung processes do not pile up.
   */
  readonly #stuck = new Map<number, string>();
  #process: HelperProcess | undefined;
  #lastId = 0;
  #isClosed = false;

  constructor(logger: Logger, onSpawn?: (pid: number) => void) {
    this.#onSpawn = onSpawn;
    this.#logger = logger;
    this.#process = this.#start();
  }

  async run(command: Command, signal: AbortSignal): Promise<string> {
    signal.throwIfAborted();
    if (this.#isClosed) throw new HostError('Busy', `running ${describeCommand(command)}: shutting down`);
    this.#refuseStuck(command);
    this.#process ??= this.#start();
    const id = (this.#lastId += 1);
    const startMs = systemClock.monotonicMs();
    const kill = (): void => {
      this.#process?.stdin.write(encodeKill(id));
    };
    signal.addEventListener('abort', kill, { once: true });
    try {
      const limits = { timeoutMs: defaultTimeoutMs, outputLimitBytes: defaultOutputLimitBytes };
      const request = encodeRun({ id, command: { ...limits, ...command } });
      return await new Promise<string>((resolve, reject) => {
        this.#waiting.set(id, { command, resolve, reject });
        this.#process?.stdin.write(request);
      });
    } catch (error) {
      signal.throwIfAborted();
      throw error;
    } finally {
      signal.removeEventListener('abort', kill);
      const ms = Math.round(systemClock.monotonicMs() - startMs);
      this.#logger.debug({ program: nameOf(command), ms }, 'ran a program');
    }
  }

  close(): void {
    this.#isClosed = true;
    this.#process?.stdin.end();
  }

  #start(): HelperProcess {
    const started = spawnHelper(brokerProgram);
    started.stdout.on(
      'data',
      createResponseReader((answer) => this.#settle(answer)),
    );
    started.on('error', (error) => {
      this.#lose(started, error.message);
    });
    started.on('exit', (code, signal) => {
      this.#lose(started, `exited with ${signal ?? `code ${code ?? 0}`}`);
    });
    if (started.pid !== undefined) this.#onSpawn?.(started.pid);
    return started;
  }

  #refuseStuck(command: Command): void {
    if (this.#stuck.size === 0) return;
    const described = describeCommand(command);
    if (![...this.#stuck.values()].includes(described)) return;
    throw new HostError(
      'Timeout',
      `running ${command.program}: an earlier attempt is still hung and cannot be killed: ${hungDeviceMessage}`,
      { failed: { command: described, stderrTail: '' } },
    );
  }

  #settle(answer: BrokerResponse): void {
    const { id, ending, isStuck, stdout } = answer;
    if (ending.kind === 'gone') this.#forgetStuck(id);
    const waiting = this.#waiting.get(id);
    if (waiting === undefined) return;
    this.#waiting.delete(id);
    if (isStuck) this.#keepStuck(id, waiting.command);
    const error = toCommandError(waiting.command, answer);
    if (error === undefined) waiting.resolve(stdout);
    else waiting.reject(error);
  }

  #keepStuck(id: number, command: Command): void {
    const described = describeCommand(command);
    this.#stuck.set(id, described);
    this.#logger.warn(
      { command: described, stuck: this.#stuck.size },
      `a command cannot be killed: ${hungDeviceMessage}`,
    );
  }

  #forgetStuck(id: number): void {
    this.#logger.info({ command: this.#stuck.get(id) }, 'a command that could not be killed has exited');
    this.#stuck.delete(id);
  }

  #lose(lost: HelperProcess, reason: string): void {
    if (this.#process !== lost) return;
    this.#process = undefined;
    if (!this.#isClosed) this.#logger.error({ reason }, 'the command broker exited, starting a new one');
    for (const { command, reject } of this.#waiting.values()) {
      reject(
        new HostError('CommandFailed', `running ${describeCommand(command)}: the command broker ${reason}`),
      );
    }
    this.#waiting.clear();
    this.#stuck.clear();
  }
}
