import { describeFailure } from './describe-failure.ts';
import type { Peer, Row } from './peer.ts';

/** Runs the parts of the benchmark, so that a failure costs only the figures of its own part and of a peer that stays down. */
export class Attempts {
  /** One sentence for each failure. */
  readonly problems: string[] = [];
  readonly #lost = new Set<Peer>();
  readonly #report: (line: string) => void;

  constructor(report: (line: string) => void) {
    this.#report = report;
  }

  async run<T>(name: string, work: () => Promise<T>): Promise<T | undefined> {
    this.#report(`${Math.round(performance.now() / 1_000)} s: ${name}`);
    try {
      return await work();
    } catch (error) {
      this.#note(`The part "${name}" failed.`, error);
      return undefined;
    }
  }

  /** Each row has the samples of all `peers`, in their order. Those of a lost peer are empty. */
  async measure(
    name: string,
    peers: readonly Peer[],
    work: (present: readonly Peer[]) => Promise<readonly Row[]>,
  ): Promise<readonly Row[]> {
    const present = peers.filter((peer) => !this.#lost.has(peer));
    const rows = await this.run(name, () => work(present));
    if (rows === undefined) await Promise.all(present.map((peer) => this.#recover(peer, name)));
    return (rows ?? []).map((row) => ({
      ...row,
      samples: peers.map((peer) => row.samples[present.indexOf(peer)] ?? []),
    }));
  }

  async #recover(peer: Peer, part: string): Promise<void> {
    try {
      for (const member of peer.members) await peer.findDaemon(member).catch(() => peer.revive(member));
      await peer.waitForLeader();
    } catch (error) {
      this.#lost.add(peer);
      this.#note(
        `${peer.name} did not come back after "${part}", and is left out of the later parts.`,
        error,
      );
    }
  }

  #note(problem: string, error: unknown): void {
    this.problems.push(problem);
    this.#report(`${problem}\n${describeFailure(error)}`);
  }
}
