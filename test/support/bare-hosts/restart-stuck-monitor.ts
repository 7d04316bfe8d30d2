import type { BareHost } from './bare-host.ts';

/** Four times the age at which Ceph warns, so that a request that is only slow can complete. */
const stuckSeconds = 120;

/**
 * A monitor waits for ever for a forwarded request that the leader has dropped (https://tracker.ceph.com/issues/58194), and Ceph
 * warns about it until that monitor restarts. This prints such requests and stops the monitor, which musterd then starts again.
 */
export async function restartStuckMonitor(host: BareHost): Promise<void> {
  const files = `/var/lib/muster/ceph/run/mon.${host.name}`;
  const answer = await host.run(`ceph --admin-daemon ${files}.asok ops`);
  const { ops } = JSON.parse(answer) as { ops: { age: number }[] };
  const stuck = ops.filter(({ age }) => age > stuckSeconds);
  if (stuck.length === 0) return;
  console.log(`      restarting mon.${host.name}, which lists as blocked: ${JSON.stringify(stuck)}`);
  await host.run(`kill "$(cat ${files}.pid)"`);
}
