/**
 * Kills instances whose run leases have expired, and keeps them from booting, even while musterd is down. Instances are
 * identified by their names on this host.
 */
export interface LeaseWatchdog {
  /** The lease clock, which is monotonic across restarts of musterd. */
  nowMs(): number;
  /** Returns each lease's expiry, including those that an earlier musterd wrote. */
  list(): ReadonlyMap<string, number>;
  put(name: string, untilMs: number): void;
  remove(name: string): void;
  /** Starts the guard if necessary, and resolves when it watches all leases. At least one lease must exist. */
  confirm(watchdog: string | undefined, signal: AbortSignal): Promise<LeaseWatchdogReport>;
}

export interface LeaseWatchdogReport {
  readonly isArmed: boolean;
  /** Why the requested watchdog is not armed. */
  readonly problem?: string;
}
