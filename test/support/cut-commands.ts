import type { Command, CommandRunner } from '../../src/hostagent/exec/command.ts';
import { HostError } from '../../src/hostagent/exec/host-error.ts';

export interface Cut {
  /** musterd ends before that command; a tool is killed when it has run for so long, and musterd hears of it. */
  readonly victim: 'musterd' | 'tool';
  readonly index: number;
  readonly afterMs: number;
}

/** The commands of one life of musterd. Once that is killed none starts or answers, so nothing is undone or tidied. */
export class CutCommands implements CommandRunner {
  /** How long each has taken since `begin`. */
  tookMs: number[] = [];
  readonly #real: CommandRunner;
  readonly #death = Promise.withResolvers<undefined>();
  readonly #burial = Promise.withResolvers<undefined>();
  readonly #life = new AbortController();
  #cut: Cut | undefined;

  constructor(real: CommandRunner) {
    this.#real = real;
  }

  get died(): Promise<undefined> {
    return this.#death.promise;
  }

  begin(cut?: Cut): void {
    this.tookMs = [];
    this.#cut = cut;
  }

  /** Lets what was cut off fail at last, so that its timers end. */
  bury(): void {
    this.#burial.resolve(undefined);
  }

  async run(command: Command, signal: AbortSignal): Promise<string> {
    const { tookMs } = this;
    const index = tookMs.push(0) - 1;
    const cut = this.#cut?.index === index ? this.#cut : undefined;
    if (cut?.victim === 'tool') {
      await Promise.allSettled([this.#real.run({ ...command, timeoutMs: cut.afterMs }, signal)]);
      throw new HostError('CommandFailed', `running ${command.program} was ended by SIGKILL`);
    }
    if (cut?.victim === 'musterd') {
      this.#life.abort();
      this.#death.resolve(undefined);
    }
    const beganMs = performance.now();
    try {
      return await this.#real.run(command, AbortSignal.any([signal, this.#life.signal]));
    } finally {
      tookMs[index] = performance.now() - beganMs;
      if (this.#life.signal.aborted) await this.#burial.promise;
    }
  }
}
