import type { Disk } from '../block/block-devices.ts';
import type { PoolUsage } from '../driver.ts';

/** One row of `lvs`, `vgs` or `pvs`, with the requested fields. */
export type Row = Readonly<Partial<Record<string, string>>>;

/** The tag of a volume group, followed by the UID of its pool. */
export const poolTag = 'muster.pool=';
/** The tag of a thin pool that Muster created, followed by the UID of the pool that it was created for. */
export const managedThinPoolTag = 'muster.made=';
/** The tag of a snapshot that exists only while a thick volume is copied. */
export const scratchTag = 'muster.scratch';

export function parseReport(text: string): readonly Row[] {
  const { report } = JSON.parse(text) as { report: Record<string, Row[]>[] }; // the format is defined in lvmreport(7)
  return report.flatMap((part) => Object.values(part).flat());
}

/** Returns the rest of the tag that has this prefix. */
export function readTag(tags: string | undefined, prefix: string): string | undefined {
  return tags
    ?.split(',')
    .find((tag) => tag.startsWith(prefix))
    ?.slice(prefix.length);
}

/** A disk's name is stored in a tag, because it is too long for a logical volume's name. Tags cannot contain "@". */
export function tagDisk(uid: string, name: string): string {
  return `muster.${uid}=${name.replaceAll('@', '/')}`;
}

/** Volumes without this pool's tag belong to others, and are ignored. */
export function readDisks(uid: string, rows: readonly Row[]): readonly Disk[] {
  return rows.flatMap(({ lv_name: id = '', lv_tags: tags }) => {
    const name = readTag(tags, tagDisk(uid, ''))?.replaceAll('/', '@');
    return name === undefined ? [] : [{ name, id }];
  });
}

const thinFaults: Row = {
  out_of_data:
    'the thin pool is full, and writes to new blocks fail: delete something, or enlarge it with lvextend',
  metadata_read_only:
    'the thin pool cannot write its metadata: enlarge that with "lvextend --poolmetadatasize"',
  failed: 'the thin pool has failed: see the kernel log, and "lvconvert --repair"',
};

export function readUsage(disks: readonly Row[], thin: Row | undefined): PoolUsage {
  const { vg_size: size, vg_free: free, vg_missing_pv_count: missing } = disks[0] ?? {};
  const devices = disks.flatMap(({ pv_name: name = '' }) => (name.startsWith('/') ? [name] : []));
  const faults = [
    Number(missing) > 0 ? 'a disk of the volume group is missing: "pvs" shows which' : undefined,
    thinFaults[thin?.['lv_health_status'] ?? ''],
  ].filter((fault) => fault !== undefined);
  if (thin === undefined)
    return {
      totalBytes: Number(size),
      usedBytes: Number(size) - Number(free),
      health: { devices, faults },
      storedOn: devices,
    };
  const totalBytes = Number(thin['lv_size']);
  return {
    totalBytes,
    usedBytes: Math.round((totalBytes * Number(thin['data_percent'])) / 100),
    health: { devices, faults, metadataPercent: Number(thin['metadata_percent']) },
    storedOn: devices,
  };
}
