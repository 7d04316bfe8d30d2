import { findMember, stopMember } from '../../../scripts/lab/member-process.ts';
import { sendSignal, waitUntilGone } from '../../../scripts/lab/processes.ts';
import { block } from '../../proof/cluster/firewall.ts';
import { findStoreProcesses } from '../../proof/cluster/member-processes.ts';
import type { TestCluster } from '../../support/cluster.ts';
import { members } from '../world.ts';
import { findHost } from './containers.ts';
import { cutPower, setLink } from './cut-power.ts';

const endMs = 30_000;

/** The faults of real hosts, and which of them are in force. */
export class Hosts {
  readonly #cluster: TestCluster;
  /** The members whose musterd should be running. */
  readonly #started = new Set<string>(members);
  readonly #paused = new Set<string>();
  /** For each member that is cut off, how to undo that. */
  readonly #cuts = new Map<string, () => Promise<void>>();
  #networkChange: Promise<unknown> = Promise.resolve();

  constructor(cluster: TestCluster) {
    this.#cluster = cluster;
  }

  isWell(member: string): boolean {
    return this.#started.has(member) && !this.#paused.has(member) && !this.#cuts.has(member);
  }

  /** Returns the members whose musterd has ended by itself. */
  async listCrashed(): Promise<readonly string[]> {
    const crashed: string[] = [];
    for (const member of [...this.#started])
      if ((await findMember(findHost(this.#cluster, member))) === undefined && this.#started.has(member))
        crashed.push(member);
    return crashed;
  }

  async start(member: string): Promise<void> {
    const host = findHost(this.#cluster, member);
    await setLink(host, 'up');
    await this.#cluster.lab.start(host);
    this.#started.add(member);
  }

  async stop(member: string): Promise<void> {
    this.#started.delete(member);
    await stopMember(findHost(this.#cluster, member));
  }

  async kill(member: string): Promise<void> {
    this.#started.delete(member);
    const daemon = await findMember(findHost(this.#cluster, member));
    if (daemon !== undefined && (await sendSignal(daemon, 'SIGKILL'))) await waitUntilGone(daemon, endMs);
  }

  /** Resolves when the pause has begun. The database pauses too, or a leader would keep its office and block all writes. */
  async pause(member: string, forMs: number): Promise<void> {
    const processes = await findStoreProcesses(findHost(this.#cluster, member), 'both');
    const send = (signal: NodeJS.Signals) => Promise.all(processes.map((one) => sendSignal(one, signal)));
    this.#paused.add(member);
    await send('SIGSTOP');
    setTimeout(() => void send('SIGCONT').then(() => this.#paused.delete(member)), forMs);
  }

  powerOff(member: string): Promise<void> {
    this.#started.delete(member);
    return this.#serially(async () => {
      await cutPower(this.#cluster.lab.spec, findHost(this.#cluster, member));
      // The rules were in the network namespace that is gone.
      for (const other of [...this.#cuts.keys()]) await this.#cut(other);
    });
  }

  setCutOff(member: string, isCutOff: boolean): Promise<void> {
    return this.#serially(async () => {
      if (isCutOff) return this.#cut(member);
      await this.#cuts.get(member)?.();
      this.#cuts.delete(member);
    });
  }

  async #cut(member: string): Promise<void> {
    const host = findHost(this.#cluster, member);
    const others = members.filter((name) => name !== member).map((name) => findHost(this.#cluster, name));
    const blocks = others.flatMap((other) => [
      { at: host, from: other },
      { at: other, from: host },
    ]);
    this.#cuts.set(member, await block(blocks, member));
  }

  /** A cut changes the namespaces of all members, so none may be replaced meanwhile. */
  #serially(change: () => Promise<void>): Promise<void> {
    const done = this.#networkChange.then(change);
    this.#networkChange = done.catch(() => undefined);
    return done;
  }
}
