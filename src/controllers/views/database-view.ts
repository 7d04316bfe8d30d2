import type { Clock } from '../../base/clock.ts';
import type { RemovalOptions } from '../../reconcilers/member/removal.ts';
import type { HeartbeatAge } from '../../reconcilers/member/online.ts';
import type { DatabaseRole } from '../../reconcilers/member/role-view.ts';

/** A member that has been silent for this long may be down, so no decision relies on it. */
export const memberSilenceThresholdMs = 3_000;

/** The controllers' interface to the consensus layer, provided by the daemon. */
export interface DatabaseControl {
  listNodes(signal: AbortSignal): Promise<readonly DatabaseNode[]>;
  assignRole(member: string, role: DatabaseRole, signal: AbortSignal): Promise<void>;
  transferLeadership(to: string, signal: AbortSignal): Promise<void>;
  /** Whether this leader hears the member, and has not lately tried a transfer to it, in this term or an earlier one. */
  canTakeOver(member: string): boolean;
  /** Removes the member permanently. Its host then resets itself, unless the removal is forced. */
  remove(member: string, signal: AbortSignal, manner: RemovalOptions): Promise<void>;
  /** Returns the milliseconds since each member was last heard. Omits members that this leader has not heard. */
  lastHeard(): ReadonlyMap<string, number>;
  /** Returns the member through which this one follows the leader, unless it does so directly. */
  findRelay?(member: string): string | undefined;
  readonly departures: DepartureView;
  /** Calls back after each change of nodes or roles, which only the leader makes. Returns a function that unsubscribes. */
  subscribe(changed: () => void): () => void;
}

/** The members that have announced a stop to this leader. */
export interface DepartureView {
  /** The members that are stopping or stopped, until they return. */
  readonly names: ReadonlySet<string>;
  /** Lets the members that wait for their role changes stop. */
  release(names: ReadonlySet<string>): void;
  subscribe(told: () => void): () => void;
}

export interface DatabaseNode {
  readonly id: string;
  readonly name: string;
  readonly role: DatabaseRole;
  readonly isLeader: boolean;
}

/** The cached Raft configuration, for synchronous decisions. */
export interface DatabaseView {
  /** Returns undefined until the first response. */
  nodes(): readonly DatabaseNode[] | undefined;
  readonly nodeOf: (member: string) => DatabaseNode | undefined;
  readonly silenceOf: (member: string) => HeartbeatAge;
  /** Returns the member from which this one receives changes, if this leader has heard it. */
  readonly upstreamOf: (member: string) => string | undefined;
  update(nodes: readonly DatabaseNode[]): void;
}

export interface DatabaseViewOptions {
  readonly database: Pick<DatabaseControl, 'findRelay' | 'lastHeard'>;
  readonly clock: Clock;
  /** This member, which needs no heartbeat. */
  readonly memberName: string;
}

export function createDatabaseView({ database, clock, memberName }: DatabaseViewOptions): DatabaseView {
  const startedMs = clock.monotonicMs();
  const held: { nodes?: readonly DatabaseNode[]; byName?: ReadonlyMap<string, DatabaseNode> } = {};
  let heard: ReadonlyMap<string, number> = new Map();
  let heardUntilMs = -Infinity;

  /** Each result lists all members, and callers query all in a row, so it is cached for 1 ms per hundred members. */
  function lastHeard(): ReadonlyMap<string, number> {
    if (clock.monotonicMs() >= heardUntilMs) {
      heard = database.lastHeard();
      heardUntilMs = clock.monotonicMs() + Math.floor(heard.size / 100);
    }
    return heard;
  }

  return {
    nodes: () => held.nodes,
    nodeOf: (member) => held.byName?.get(member),
    silenceOf(member) {
      if (member === memberName) return { ms: 0, isHeard: true };
      const ms = lastHeard().get(member);
      if (ms !== undefined) return { ms, isHeard: true };
      return { ms: clock.monotonicMs() - startedMs, isHeard: false };
    },
    upstreamOf: (member) =>
      member === memberName || !lastHeard().has(member)
        ? undefined
        : (database.findRelay?.(member) ?? memberName),
    update(nodes) {
      held.nodes = nodes;
      held.byName = new Map(nodes.map((node) => [node.name, node]));
    },
  };
}
