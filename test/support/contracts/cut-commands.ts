import type { Command, CommandRunner } from '../../../src/hostagent/exec/command.ts';
import { HostError } from '../../../src/hostagent/exec/host-error.ts';

export interface Cut {
  /** musterd ends before that command; a tool is killed when it has run for so long, and musterd hears of it. */
  readonly victim: 'musterd' | 'tool';
  /** Whether it is the last of these. */
  readonly isDue: (steps: readonly Started[]) => boolean;
  readonly afterMs: number;
}

export interface Started {
  /** Without numbers and ids, which differ from run to run. */
  readonly line: string;
  tookMs: number;
}

/** The commands of one life of musterd. Once that is killed none starts or answers, so nothing is undone or tidied. */
export class CutCommands implements CommandRunner {
  /** Since `begin`. */
  steps: Started[] = [];
  hasCut = false;
  readonly #real: CommandRunner;
  readonly #isStep: (line: string) => boolean;
  readonly #running = new Set<Promise<string>>();
  readonly #death = Promise.withResolvers<unknown>();
  readonly #burial = Promise.withResolvers<undefined>();
  readonly #life = new AbortController();
  #cut: Cut | undefined;

  constructor(real: CommandRunner, isStep: (line: string) => boolean = () => true) {
    this.#real = real;
    this.#isStep = isStep;
  }

  /** And what it had started has ended. */
  get died(): Promise<unknown> {
    return this.#death.promise;
  }

  begin(cut?: Cut): void {
    this.steps = [];
    this.hasCut = false;
    this.#cut = cut;
  }

  /** Lets what was cut off fail at last, so that its timers end. */
  bury(): void {
    this.#burial.resolve(undefined);
  }

  async run(command: Command, signal: AbortSignal): Promise<string> {
    const line = [command.program, ...command.args].join(' ');
    const step = { line: line.replaceAll(/[0-9a-f-]{12,}|\d+/g, '#'), tookMs: 0 };
    const cut = this.#isStep(line) ? this.#note(step) : undefined;
    if (cut?.victim === 'tool') {
      await Promise.allSettled([this.#real.run({ ...command, timeoutMs: cut.afterMs }, signal)]);
      throw new HostError('CommandFailed', `running ${command.program} was killed by SIGKILL`);
    }
    if (cut?.victim === 'musterd') {
      this.#life.abort();
      this.#death.resolve(Promise.allSettled(this.#running));
    }
    const beganMs = performance.now();
    const running = this.#real.run(command, AbortSignal.any([signal, this.#life.signal]));
    this.#running.add(running);
    try {
      return await running;
    } finally {
      this.#running.delete(running);
      step.tookMs = performance.now() - beganMs;
      if (this.#life.signal.aborted) await this.#burial.promise;
    }
  }

  #note(step: Started): Cut | undefined {
    this.steps.push(step);
    if (this.hasCut || this.#cut?.isDue(this.steps) !== true) return undefined;
    this.hasCut = true;
    return this.#cut;
  }
}
