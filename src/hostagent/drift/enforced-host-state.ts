import { KeyedMutex } from '../../base/keyed-mutex.ts';
import type { CommandRunner } from '../exec/command.ts';
import type { HostExpectation, ExpectationGroup, Baseline } from './expectation.ts';
import { HostState } from './host-state.ts';

/** The object that gets the Events, and whose reconcile restores what has no fix. An instance has its name on this host. */
export interface DriftOwner {
  readonly kind: 'Instance' | 'Member' | 'Network';
  readonly name: string;
}

export interface WantedState {
  readonly owner: DriftOwner;
  readonly groups: readonly ExpectationGroup[];
  /** An equal version keeps the present expectations, with what they remember. */
  readonly version: string;
  /** False once the expectations no longer apply, as when the instance has exited. */
  readonly isActive?: () => boolean;
}

export interface DriftListener {
  /** Something new should be audited soon. */
  readonly onKept: (key: string) => void;
  readonly onRepaired: (owner: DriftOwner, what: readonly string[]) => void;
  /** The list of what is missing has changed. */
  readonly onMissing: (owner: DriftOwner) => void;
}

interface Missing {
  readonly owner: DriftOwner;
  readonly expectations: readonly HostExpectation[];
}

const fixesAtOnce = 8;

/**
 * What Muster has set on this host, apart from nftables. The code that sets something keeps it here, and suspends it before a
 * change. Repairs need neither the API nor any reconcile.
 */
export class EnforcedHostState {
  /** Absent unless the agent runs. */
  listener: DriftListener | undefined;
  readonly #commands: CommandRunner;
  readonly #wanted = new Map<string, WantedState>();
  readonly #missing = new Map<string, Missing>();
  /** By key: what the last fix has left unmet. Repeating that fix at once could cause its own next event. */
  readonly #futile = new Map<string, string>();
  /** By key: what a fix has run for, until it is reported. The key may be suspended before that. */
  readonly #fixed = new Map<string, ReadonlySet<string>>();
  readonly #baselines = new Map<string, Map<string, Baseline>>();
  readonly #turns = new KeyedMutex();

  constructor(commands: CommandRunner) {
    this.#commands = commands;
  }

  has(key: string, version: string): boolean {
    return this.#wanted.get(key)?.version === version;
  }

  keep(key: string, wanted: WantedState): void {
    if (this.has(key, wanted.version)) return;
    this.#wanted.set(key, wanted);
    this.listener?.onKept(key);
  }

  /** Resolves when no fix runs any more. What is missing is remembered, so that its repair is reported after `keep`. */
  async suspend(key: string): Promise<void> {
    this.#wanted.delete(key);
    if (this.#turns.isTaken(key)) await this.#turns.run(key, () => Promise.resolve());
  }

  /** For a reconcile that is about to repair something itself, which no audit may have seen yet. */
  async auditAndSuspend(key: string, signal: AbortSignal): Promise<void> {
    await this.audit([key], signal).catch(() => signal.throwIfAborted());
    await this.suspend(key);
  }

  async release(key: string): Promise<void> {
    await this.suspend(key);
    this.#forget(key);
  }

  /** By device ID. They outlive `suspend`, so that another change does not make a loss look normal. */
  baselinesOf(key: string): Map<string, Baseline> {
    const baselines = this.#baselines.get(key) ?? new Map<string, Baseline>();
    this.#baselines.set(key, baselines);
    return baselines;
  }

  /** Lets the next audit repeat the fixes that had no effect. */
  allowRetries(): void {
    this.#futile.clear();
  }

  #forget(key: string): void {
    for (const byKey of [this.#wanted, this.#missing, this.#futile, this.#fixed, this.#baselines])
      byKey.delete(key);
  }

  /** Returns the keys that have such an expectation. */
  select(isChosen: (expectation: HostExpectation) => boolean): readonly string[] {
    return [...this.#wanted]
      .filter(([, { groups }]) => groups.some((group) => group.some(isChosen)))
      .map(([key]) => key);
  }

  watches(name: string): boolean {
    return this.select(({ link }) => link === name).length > 0;
  }

  ownerOf(key: string): DriftOwner | undefined {
    return this.#wanted.get(key)?.owner;
  }

  /** What the last audits could not restore, by key. */
  listMissing(): ReadonlyMap<string, Missing> {
    return this.#missing;
  }

  /** Returns what the owner still lacks. Runs no command if it lacked nothing. */
  async recheck({ kind, name }: DriftOwner, signal: AbortSignal): Promise<readonly HostExpectation[]> {
    const keys = [...this.#missing]
      .filter(([, { owner }]) => owner.kind === kind && owner.name === name)
      .map(([key]) => key);
    for (const key of keys) this.#futile.delete(key);
    await this.audit(keys, signal);
    return keys.flatMap((key) => (this.#wanted.has(key) ? (this.#missing.get(key)?.expectations ?? []) : []));
  }

  /** Returns the keys with a polled expectation that is not met. */
  async poll(signal: AbortSignal): Promise<readonly string[]> {
    const state = new HostState(this.#commands, signal);
    const keys: string[] = [];
    for (const [key, { groups }] of this.#wanted) {
      const polled = groups.map((group) => group.filter(({ isPolled }) => isPolled));
      if ((await findUnmet(polled, state)).length > 0) keys.push(key);
    }
    return keys;
  }

  /** Compares with the kernel, runs the fixes, and compares again. */
  async audit(keys: readonly string[], signal: AbortSignal): Promise<void> {
    const before = new HostState(this.#commands, signal);
    const drifted: (readonly [string, WantedState, readonly HostExpectation[]])[] = [];
    // A listing that fails must not keep the other keys from their repair.
    const errors: unknown[] = [];
    // Chosen before the first listing, which must not be older than an expectation.
    for (const [key, wanted] of keys.map((one) => [one, this.#wanted.get(one)] as const)) {
      if (wanted === undefined) continue;
      const unmet = await findUnmet(wanted.groups, before).catch((error: unknown) => void errors.push(error));
      if (unmet === undefined) continue;
      if (unmet.length === 0) this.#report(key, wanted, [], []);
      else drifted.push([key, wanted, unmet]);
    }
    for (let at = 0; at < drifted.length; at += fixesAtOnce)
      await Promise.all(drifted.slice(at, at + fixesAtOnce).map((one) => this.#fix(...one, signal)));
    const hasFixes = drifted.some(([, , unmet]) => unmet.some(({ fix }) => fix !== undefined));
    const after = hasFixes ? new HostState(this.#commands, signal) : before;
    for (const [key, wanted, unmet] of drifted)
      this.#report(key, wanted, unmet, await findUnmet(wanted.groups, after));
    if (errors.length > 0) throw errors[0];
  }

  #fix(
    key: string,
    wanted: WantedState,
    unmet: readonly HostExpectation[],
    signal: AbortSignal,
  ): Promise<void> {
    return this.#turns.take(key, signal, async () => {
      const script = [...new Set(unmet.flatMap(({ fix }) => fix ?? []))].join('\n');
      if (
        script === '' ||
        this.#futile.get(key) === [...listNames(unmet)].join() ||
        !this.#applies(key, wanted)
      )
        return;
      this.#fixed.set(key, listNames(unmet));
      // A line that fails does not stop the others, and shows in the comparison that follows.
      await this.#commands
        .run(
          { program: 'sh', args: [], input: { kind: 'text', text: `{\n${script}\n} </dev/null\n` } },
          signal,
        )
        .catch(() => signal.throwIfAborted());
    });
  }

  #applies(key: string, wanted: WantedState): boolean {
    if (this.#wanted.get(key) !== wanted) return false;
    if (wanted.isActive?.() !== false) return true;
    this.#forget(key);
    return false;
  }

  #report(
    key: string,
    wanted: WantedState,
    found: readonly HostExpectation[],
    left: readonly HostExpectation[],
  ): void {
    if (!this.#applies(key, wanted)) return;
    const { groups, owner } = wanted;
    const earlier = listNames(this.#missing.get(key)?.expectations ?? []);
    if (left.length === 0) this.#missing.delete(key);
    else this.#missing.set(key, { owner, expectations: left });
    // A fix that has only uncovered the rest of its group was not futile.
    this.#futile.set(key, left.every((one) => found.includes(one)) ? [...listNames(left)].join() : '');
    const checked = groups.filter(
      (group) => !group.some((one) => one.isRequired === true && left.includes(one)),
    );
    const repaired = earlier
      .union(listNames(found))
      .union(this.#fixed.get(key) ?? new Set<string>())
      .intersection(listNames(checked.flat()))
      .difference(listNames(left));
    this.#fixed.delete(key);
    if (repaired.size > 0) this.listener?.onRepaired(owner, [...repaired]);
    if (earlier.symmetricDifference(listNames(left)).size > 0) this.listener?.onMissing(owner);
  }
}

function listNames(expectations: readonly HostExpectation[]): Set<string> {
  return new Set(expectations.map(({ what }) => what));
}

async function findUnmet(
  groups: readonly ExpectationGroup[],
  state: HostState,
): Promise<readonly HostExpectation[]> {
  const unmet: HostExpectation[] = [];
  for (const group of groups)
    for (const expectation of group) {
      if (await expectation.isMet(state)) continue;
      unmet.push(expectation);
      if (expectation.isRequired === true) break;
    }
  return unmet;
}

const byHost = new WeakMap<CommandRunner, EnforcedHostState>();

/** A command runner stands for its host, and all drivers of a host share one. */
export function enforcedHostStateOf(commands: CommandRunner): EnforcedHostState {
  const kept = byHost.get(commands) ?? new EnforcedHostState(commands);
  byHost.set(commands, kept);
  return kept;
}
