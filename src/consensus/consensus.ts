import type { Clock } from '../base/clock.ts';
import type { Logger } from '../base/logger.ts';
import type { MemberListenerRoutes } from './link/member-listener.ts';
import type { HostPort } from './link/split-address.ts';
import type { TlsMaterial } from './link/pinned-tls.ts';
import type { RoleSource } from './membership/assigned-roles.ts';
import type { Membership, Peer } from './membership/membership.ts';
import type { LeaderReports } from './peer/leader-reports.ts';
import type { DiskGauge } from './space/disk-gauge.ts';
import type { LowSpaceWritablePrefixes } from './space/space-rules.ts';
import type { CompactionLimits } from './store/leading/compactor.ts';
import type { StoreReader } from './store/store.ts';
import type { WritableStore } from './store/writable-store.ts';

export interface ConsensusOptions {
  /** Private to this member. Created if it is missing. */
  readonly dataDir: string;
  readonly self: Peer;
  readonly tls: TlsMaterial;
  readonly listen: HostPort;
  /** The peers that a joining host was given, used until `peers.json` exists. */
  readonly initialPeers: readonly Peer[];
  /** True only for the first start of the first member of a cluster. */
  readonly bootstrap: boolean;
  readonly helperPath: string;
  readonly timing?: ConsensusTiming;
  /** Keys that stay writable as long as possible when disks fill. Membership keys always do. */
  readonly keptPrefixes?: LowSpaceWritablePrefixes;
  /** Returns a member's database role according to this member's copy of the store. Only a voter's node knows its own. */
  readonly readRole?: (store: StoreReader, member: string) => string | undefined;
  readonly assignedRoles?: RoleSource;
  readonly clock: Clock;
  readonly logger: Logger;
}

export interface ConsensusTiming {
  /** The latency that dqlite assumes. It starts an election after 15 to 30 times this without a leader. */
  readonly networkLatencyMs?: number;
  /** How long a read or write waits for a leader before it fails with `NoQuorum`. */
  readonly leaderTimeoutMs?: number;
  /** The number of members without a replica that follow the leader directly. The others follow voters and stand-bys. */
  readonly directSpares?: number;
  /** How long after the start of a Raft round reads need no new one. 0 takes a round for each batch of reads. */
  readonly readLeaseMs?: number;
  readonly compaction?: Partial<CompactionLimits>;
}

export interface Consensus {
  readonly store: WritableStore;
  readonly membership: Membership;
  readonly reports: Pick<LeaderReports, 'send' | 'serve'>;
  /** The free space of this member's database. */
  readonly disk: FreeSpaceView;
  /** Receives each connection to the member's port that is not Raft or peer traffic. */
  onApiConnection(serve: MemberListenerRoutes['api']): void;
  /** Listens on an additional address. Rejects if that fails. */
  listen(at: HostPort): Promise<ReplacementListenSocket>;
  /** The actual port, which differs from the requested one if that was 0. */
  readonly port: number;
  /** PID of the database helper while it runs; for tests that kill it. */
  readonly helperPid: number | undefined;
  /**
   * Transfers this member's leadership and, if possible, its vote, before a stop. Takes about a second if no member
   * responds, and at most 15 s. Never rejects.
   */
  leave(): Promise<void>;
  /** Hands leadership over, then stops everything in order. */
  close(): Promise<void>;
}

export type FreeSpaceView = Pick<DiskGauge, 'report' | 'subscribe'>;

/** A new listener that may replace the member's current one. */
export interface ReplacementListenSocket {
  /** Makes this the only listener, and closes the previous one. */
  keep(): Promise<void>;
  close(): Promise<void>;
}
