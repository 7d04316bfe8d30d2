/**
 * The store's interface to dqlite. A connection reaches only this member's node, which executes statements only while
 * it leads. Otherwise they fail with a `DatabaseError` that `isNotLeader` recognizes.
 */
export interface DatabaseClient {
  connect(signal: AbortSignal): Promise<DatabaseConnection>;
}

export type SqlValue = Uint8Array | bigint | number | string | null;

export interface ExecResult {
  readonly lastInsertId: number;
  readonly rowsAffected: number;
}

export interface QueryResult {
  readonly columns: readonly string[];
  /** Integers arrive as numbers; revisions stay far below 2^53. */
  readonly rows: readonly (readonly (Uint8Array | number | string | null)[])[];
}

/** Role codes of the Raft configuration, as dqlite numbers them. */
export const raftRoles = { voter: 0, 'stand-by': 1, spare: 2 } as const;
export type RaftRole = keyof typeof raftRoles;

export interface RaftNode {
  readonly id: string;
  /** The logical address: `member:<id>`. */
  readonly address: string;
  readonly role: RaftRole;
}

/**
 * One connection. dqlite handles its requests one at a time, so others queue here. A request that is aborted while
 * queued is never sent. Aborting a sent request closes the connection, because its late response could not be told
 * from the next one; that also makes dqlite cancel the query and roll back.
 */
export interface DatabaseConnection {
  /**
   * Runs one or more statements without a result; parameters belong to the first. dqlite 1.11 takes at
   * most 255 parameters a statement (it counts them in one byte; 1.13 and later know a wider format).
   * A statement outside BEGIN and COMMIT is one Raft entry.
   */
  exec(sql: string, params: readonly SqlValue[], signal: AbortSignal): Promise<ExecResult>;
  query(sql: string, params: readonly SqlValue[], signal: AbortSignal): Promise<QueryResult>;
  /** Returns the leader that this node knows, or undefined. Always undefined on spares. */
  leader(signal: AbortSignal): Promise<{ readonly id: string; readonly address: string } | undefined>;
  cluster(signal: AbortSignal): Promise<readonly RaftNode[]>;
  addNode(id: string, address: string, signal: AbortSignal): Promise<void>;
  assignRole(id: string, role: RaftRole, signal: AbortSignal): Promise<void>;
  removeNode(id: string, signal: AbortSignal): Promise<void>;
  /** Transfers the leadership to another voter. With ID 0, dqlite chooses one. */
  transfer(id: string, signal: AbortSignal): Promise<void>;
  /** The database file and its write-ahead log as they are on this node. */
  dump(signal: AbortSignal): Promise<ReadonlyMap<string, Uint8Array>>;
  readonly closed: boolean;
  onClose(callback: (reason: Error) => void): void;
  close(): void;
}

/** A statement or request that dqlite refused. Codes are SQLite's (extended) or dqlite's own. */
export class DatabaseError extends Error {
  override readonly name = 'DatabaseError';
  readonly code: number;

  constructor(code: number, message: string) {
    super(message);
    this.code = code;
  }
}

// SQLITE_IOERR with dqlite's extensions 40 (not leader) and 41 (leadership lost), both old and new codes.
const notLeaderCode = 10_250;
const leadershipLostCode = 10_506;
// dqlite answers membership requests with plain SQLITE_ERROR-like codes and these words.
const notLeaderText = /not (the )?leader|leadership lost|lost leadership/i;

// Raft's error message for a configuration change that is requested while another is in progress.
const configurationBusyText = /configuration change is already in progress/i;

export function isConfigurationBusy(error: unknown): boolean {
  return error instanceof DatabaseError && configurationBusyText.test(error.message);
}

/** Whether the node is not, or is no longer, the leader. After `leadership lost`, the statement's outcome is unknown. */
export function isNotLeader(error: unknown): boolean {
  if (!(error instanceof DatabaseError)) return false;
  return (
    error.code === notLeaderCode || error.code === leadershipLostCode || notLeaderText.test(error.message)
  );
}
