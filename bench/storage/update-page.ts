import { medianOf } from '../kit/latencies.ts';
import { formatFigure, formatMarkdownTable } from '../kit/markdown-table.ts';
import { drivers, emulatedDrivers, type Row } from './order.ts';

const header = ['', 'Muster', 'LXD', '% of LXD', 'samples', 'MB', 'load'];

/** The page with these rows, and with those that it has of other drivers. */
export function updatePage(
  page: string,
  rows: readonly Row[],
  { megabytes, load }: Readonly<Record<'load' | 'megabytes', number>>,
): string {
  const cellsOf = (driver: string): readonly (readonly string[])[] => {
    const fresh = rows.filter((row) => row.driver === driver);
    if (fresh.length > 0) return fresh.map((row) => [...formatRow(row), `${megabytes}`, load.toFixed(1)]);
    const lines = page.split('\n').filter((line) => line.startsWith(`| ${driver}: `));
    return lines.map((line) => line.split(/ *\| */).slice(1, -1));
  };
  const tableOf = (names: readonly string[]): string => formatMarkdownTable(header, names.flatMap(cellsOf));
  return `# Storage operations compared with LXD

Written by \`npm run bench:storage\`; \`-- --only dir,lvm\` updates only those rows. Times are median milliseconds from the request until the API reports completion; Muster and Debian's LXD take turns, after one round of warm-up.

The instance is stopped and holds the given amount of incompressible data, from an image that is already in the pool. Nothing changes between the snapshot and the restore.
"Clone" creates an instance from that snapshot, and "delete" deletes it. "Load" is the host's load average after that driver.
**A delete does less work in Muster**, which moves the disk to [the trash](../how-to/undo-a-mistake.md) and erases it later. LXD erases it at once.
[ADR 124](../adr/0124-reuse-listings-of-local-pools.md) explains where Muster does more work than LXD.

## On the host

Two members of each system. The files have 50 kB each, and a transfer is a clone on the other member.

${tableOf(drivers.filter((name) => !emulatedDrivers.includes(name)))}

## In an emulated host

One member of each system, both in one QEMU guest with one CPU and no KVM. **These are not the times of a real host**: the guest's clock counts each instruction as
one nanosecond, and real time only while it waits. Disk flushes are free. Compare only the two columns of a row.

- The files have 2 MB each, and a transfer is a clone in a second pool of the same driver on the same member. LXD is called on its Unix socket, Muster over TLS.
- LVM uses a thin pool. LVM and ZFS are backed by files, and there is no udev. musterd runs as it is shipped, with Node's compilers.
- Ceph has one OSD, outside the guest. LXD mounts CephFS with the kernel, Muster with \`ceph-fuse\`. \`--only ceph\` measures RBD, which both map with the kernel.
- CephFS holds no instances in either system, so its rows measure a volume with the same files.

${tableOf(emulatedDrivers)}

## Where the time goes

\`npm run bench:storage -- --only lvm,zfs --profile\` prints each program and API write of an operation.

- **A restore** keeps the former disk in the trash. On \`dir\` it therefore copies every file, while LXD runs \`rsync\` in place.
  With the trash off, it [links the files that are unchanged](../adr/0123-copy-only-files-that-differ.md).
- **A transfer on btrfs** runs \`btrfs send\` and \`btrfs receive\` in both systems. In Muster, the stream also passes through \`muster-session\` on each side.
- **On CephFS**, snapshots, restores and clones take several times as long as LXD's. How much of that is due to \`ceph-fuse\` has not been measured.
`;
}

function formatRow({ driver, what, oursMs, theirsMs }: Row): readonly string[] {
  const ours = medianOf(oursMs);
  const beside =
    typeof theirsMs === 'string'
      ? [theirsMs, formatFigure(NaN)]
      : [medianOf(theirsMs), Math.round((100 * ours) / medianOf(theirsMs))].map(formatFigure);
  return [`${driver}: ${what}`, formatFigure(ours), ...beside, `${oursMs.length}`];
}
