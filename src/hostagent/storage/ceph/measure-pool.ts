import type { PoolUsage } from '../driver.ts';
import { askJson, type CephTools } from './ceph-tools.ts';

/** The health checks that endanger data. Ceph's own messages are not used, because they contain counts that keep changing. */
const dangers = {
  MON_DOWN: 'a monitor is down',
  OSD_DOWN: 'an OSD is down',
  OSD_NEARFULL: 'an OSD is nearly full',
  OSD_BACKFILLFULL: 'an OSD is too full for backfill',
  OSD_FULL: 'an OSD is full, and writes are blocked',
  PG_DAMAGED: 'a scrub has found damaged data',
};

interface Usage {
  readonly stats: { readonly total_avail_bytes: number };
  readonly pools: readonly {
    readonly name: string;
    readonly stats: Readonly<Record<'max_avail' | 'stored', number>>;
  }[];
}

/** Returns the usage as users see it, without Ceph's replicas. */
export async function measurePool({ ceph, osdPool, pool }: CephTools): Promise<PoolUsage> {
  const { pools, stats } = await askJson<Usage>(ceph, ['df']);
  const own = pools.find(({ name }) => name === (pool.settings?.ceph?.dataPool ?? osdPool))?.stats;
  const { checks } = await askJson<{ checks: object }>(ceph, ['health']);
  const found = Object.entries(dangers).filter(([check]) => check in checks);
  const health = { faults: found.map(([, danger]) => `${danger}: see "ceph health detail"`) };
  // A new pool appears in Ceph's statistics only after a few seconds.
  if (own === undefined) return { totalBytes: stats.total_avail_bytes, usedBytes: 0, health };
  return { totalBytes: own.stored + own.max_avail, usedBytes: own.stored, health };
}
