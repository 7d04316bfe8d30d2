import { ConsensusError } from '../../../src/consensus/consensus-error.ts';
import type { DatabaseRole } from '../../../src/consensus/membership/membership.ts';
import type { CommitTarget } from '../../../src/consensus/store/commit-target.ts';
import { evaluateTransaction, startPendingBatch } from '../../../src/consensus/store/leading/decide.ts';
import { RevisionHistory } from '../../../src/consensus/store/state/history.ts';
import { KeySpace } from '../../../src/consensus/store/state/key-space.ts';
import { StoreState, type CommittedRevision } from '../../../src/consensus/store/state/store-state.ts';
import type { CommitResult, StoredEntry, Transaction } from '../../../src/consensus/store/store.ts';
import type { Random } from '../../proof/random.ts';
import type { Replica } from './replica.ts';
import { outside } from './virtual-time.ts';

interface Term {
  readonly number: number;
  readonly leader: Replica;
}

const hopMs = 0.5;

/**
 * Stands for dqlite and the links between members, which `test/proof` checks: one log, and a leader whenever most voters
 * reach each other. Everything above the commit target is the real store.
 */
export class Raft {
  readonly committed: StoreState;
  readonly roles: Map<string, DatabaseRole>;
  /** When each member last followed the current term. */
  readonly heardMs = new Map<string, number>();
  /** Called after each commit, before its writer hears of it. */
  onCommit: (writer: Replica, transaction: Transaction) => void = () => undefined;
  readonly #random: Random;
  readonly #baseRevision: number;
  readonly #log: CommittedRevision[] = [];
  readonly #replicas = new Set<Replica>();
  #term: Term | undefined;
  #lastTerm = 0;
  #isElecting = false;

  constructor(entries: readonly StoredEntry[], voters: readonly string[], random: Random) {
    this.#baseRevision = Math.max(0, ...entries.map(({ revision }) => revision));
    this.committed = loadState(entries, this.#baseRevision);
    this.roles = new Map(voters.map((name) => [name, 'voter']));
    this.#random = random;
  }

  get leader(): Replica | undefined {
    return this.#term?.leader;
  }

  copyState(): StoreState {
    return loadState(this.committed.range('').entries, this.committed.revision);
  }

  join(replica: Replica): void {
    this.#replicas.add(replica);
    replica.daemon.onKill(() => {
      this.reconsider();
      this.#replicas.delete(replica);
    });
    this.reconsider();
  }

  /** Call this when a member has started, stopped, or been cut off or reconnected. Members notice after a timeout. */
  reconsider(): void {
    for (const replica of this.#replicas) {
      if (this.#follows(replica, this.#term)) this.heardMs.set(replica.name, performance.now());
      outside.after(this.#random.between(50, 1_400), () => this.#update(replica));
    }
    if (this.#isElecting) return;
    this.#isElecting = true;
    outside.after(this.#random.between(700, 1_400), () => {
      this.#isElecting = false;
      if (this.#term !== undefined && this.#hasQuorum(this.#term.leader)) return;
      const candidates = this.listCandidates();
      this.elect(candidates.length === 0 ? undefined : this.#random.pick(candidates));
    });
  }

  listCandidates(): readonly Replica[] {
    return [...this.#replicas].filter((one) => this.roles.get(one.name) === 'voter' && this.#hasQuorum(one));
  }

  /** Begins a new term, or ends the current one if there is no leader. */
  elect(leader: Replica | undefined): void {
    this.#term = leader && { number: (this.#lastTerm += 1), leader };
    this.heardMs.clear();
    for (const replica of this.#replicas)
      outside.after(this.#random.between(1, 50), () => this.#update(replica));
  }

  isHeard(name: string): boolean {
    return [...this.#replicas].some((one) => one.name === name && this.#follows(one, this.#term));
  }

  /** Commits without a member, as a join does on the leader. */
  write(transaction: Transaction, transactionId: string): CommitResult {
    const draft = startPendingBatch(this.committed.revision);
    const { result, write } = evaluateTransaction(transaction, transactionId, draft, (key) =>
      this.committed.get(key),
    );
    if (write === undefined) return result;
    this.#log.push(write);
    this.committed.apply([write]);
    for (const replica of this.#replicas) this.#feed(replica, this.#random.between(1, 4) * hopMs);
    return result;
  }

  #feed(replica: Replica, delayMs: number): void {
    const term = this.#term;
    if (!this.#follows(replica, term)) return;
    replica.daemon.after(replica === term?.leader ? 0 : delayMs, () => {
      if (this.#isConnected(replica, term))
        replica.state.apply(this.#log.slice(replica.state.revision - this.#baseRevision));
    });
  }

  #hasQuorum(leader: Replica): boolean {
    const voters = [...this.roles.keys()].filter((name) => this.roles.get(name) === 'voter');
    const reached = [...this.#replicas].filter((one) => voters.includes(one.name) && one.reaches(leader));
    return 2 * reached.length > voters.length;
  }

  #follows(replica: Replica, term: Term | undefined): boolean {
    return term !== undefined && replica.target?.term === term.number;
  }

  #isConnected(replica: Replica, term: Term | undefined): boolean {
    return (
      term !== undefined &&
      term === this.#term &&
      replica.reaches(term.leader) &&
      this.#hasQuorum(term.leader)
    );
  }

  #update(replica: Replica): void {
    const term = this.#isConnected(replica, this.#term) ? this.#term : undefined;
    if (!replica.daemon.isAlive) return;
    const isSame = term?.number === replica.target?.term;
    // After a short cut, the member has lost its connection to the same leader, and with it some answers.
    if (!isSame || replica.hasLostAnswers)
      replica.daemon.run(() => replica.follow(term && this.#createTarget(replica, term)));
    this.#feed(replica, 0);
  }

  #createTarget(replica: Replica, term: Term): CommitTarget {
    const ask = <T>(delayMs: number, answer: () => T, signal: AbortSignal): Promise<T> =>
      replica.ask(signal, (reply) =>
        outside.after(delayMs, () => {
          if (this.#isConnected(replica, term) && replica.target === target) reply(answer);
          else replica.hasLostAnswers = true;
        }),
      );
    const commit = (transaction: Transaction, transactionId: string): CommitResult => {
      if (transaction.term !== undefined && transaction.term !== term.number)
        throw new ConsensusError('Fenced', `committing for term ${transaction.term}`);
      const result = this.write(transaction, transactionId);
      if (result.kind === 'committed') this.onCommit(replica, transaction);
      return result;
    };
    const target: CommitTarget = {
      term: term.number,
      leader: term.leader.name,
      isLocal: replica === term.leader,
      settledRevision: this.committed.revision,
      submit: (transaction, id, signal) =>
        ask(this.#random.between(2, 12), () => commit(transaction, id), signal),
      readPoint: (signal) => ask(hopMs, () => this.committed.revision, signal),
    };
    return target;
  }
}

function loadState(entries: readonly StoredEntry[], revision: number): StoreState {
  const state = new StoreState(() => performance.now());
  const keys = new KeySpace();
  for (const entry of entries) keys.set(entry);
  state.install({ revision, keys, history: new RevisionHistory(revision) });
  return state;
}
