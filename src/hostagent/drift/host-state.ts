import { parseJson } from '../../base/json-object.ts';
import type { CommandRunner } from '../exec/command.ts';
import { type Link, listLinks } from '../system/list-links.ts';

/** A route in the output of `ip -json route show`. */
export interface Route {
  readonly dst: string;
  readonly dev?: string;
  readonly gateway?: string;
}

/** What the kernel reports during one audit. Each listing is read at most once, and only if a setting asks for it. */
export class HostState {
  readonly #commands: CommandRunner;
  readonly #signal: AbortSignal;
  readonly #listings = new Map<string, Promise<unknown>>();
  #links: Promise<ReadonlyMap<string, Link>> | undefined;

  constructor(commands: CommandRunner, signal: AbortSignal) {
    this.#commands = commands;
    this.#signal = signal;
  }

  links(): Promise<ReadonlyMap<string, Link>> {
    return (this.#links ??= listLinks(this.#commands, this.#signal));
  }

  /** Returns the rows that `ip` or `bridge` prints for these words. */
  list<Row>(program: 'bridge' | 'ip', words: string): Promise<readonly Row[]> {
    const key = `${program} ${words}`;
    const rows = this.#listings.get(key) ?? this.#read(program, words);
    this.#listings.set(key, rows);
    return rows as Promise<readonly Row[]>; // the format is defined by iproute2
  }

  async #read(program: string, words: string): Promise<unknown> {
    const args = ['-json', ...words.split(' ')];
    const text = await this.#commands.run({ program, args, outputLimitBytes: 64 * 2 ** 20 }, this.#signal);
    return parseJson(text) ?? [];
  }
}
