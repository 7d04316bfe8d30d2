import type { Run } from './plan-runs.ts';

/** The weight that one CPU takes. It exceeds 100, because runs are seldom busy at the same moment. */
export const weightPerCpu = 125;

/** The share of one CPU, in percent, that a run uses on average with all its daemons and guests. By run, or else by level. */
export const weights: Readonly<Record<string, number>> = {
  unit: 100,
  conformance: 80,
  simulated: 80,
  'main-job': 80,
  fuzz: 100,
  histories: 100,
  browser: 100,
  proof: 90,
  timing: 100,
  hostile: 100,
  host: 60,
  cluster: 60,
  'cluster/stored-formats.test.ts': 90,
  integration: 70,
  'integration/consensus': 40,
  'integration/daemon': 60,
  'integration/membership': 60,
  smoke: 70,
  'smoke/cloud.test.ts': 110,
  'smoke/failover.test.ts': 40,
  'smoke/guest.test.ts': 100,
  slow: 50,
  'slow/large-fields.test.ts': 100,
  long: 50,
  // Its emulator has two CPUs and a raised priority, so it starves the runs beside it.
  'long/hosts/stock-host.test.ts': 200,
  // It emulates two hosts with two CPUs each. With half a CPU, their API misses the client's timeout.
  'long/hosts/hosts-from-machines.test.ts': 250,
};

/** The long runs that keep a CPU busy: they emulate whole hosts, install a system, load a database, or run Ceph. */
const busyLongRuns =
  /^long\/(?:storage|hosts|vms\/(?:kvm-|debian-|stock-)|networks\/(?:gre|nics|joined-)|backups\/database-|ceph\/|.*-kernel)/;

export function weigh({ name, level }: Run): number {
  return weights[name] ?? (busyLongRuns.test(name) ? 100 : weights[level.name]) ?? 100;
}
