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
  return `# Work on disks, beside LXD

Written by \`npm run bench:storage\`; \`-- --only dir,lvm\` renews only those rows. Milliseconds from the request until the API says that it is done, as the
median of the samples, in which Muster and Debian's LXD take turns. The instance is stopped, and has as many MB as the row says, which cannot be compressed, from an image that was
used in the pool before. Nothing changes between its snapshot and the restore. A clone is a new instance from that snapshot, and is what is deleted. "Load" is
the machine's load average after that driver. The target is at most 100 % in each row; [ADR 124](../adr/0124-where-storage-is-slower-than-lxd.md) is about those above it.

## On the machine itself

Two members of each system. The files have 50 kB each, and a transfer is a clone on the other member.

${tableOf(drivers.filter((name) => !emulatedDrivers.includes(name)))}

## In an emulated host

One member of each system, both in one QEMU guest with one processor and no KVM. **These are not the times of any real host**: its clock counts each instruction as
a nanosecond, and real time only while it waits. Flushing a disk costs nothing. Only the two columns of a row can be compared, and with one sample only roughly.

- The files have 2 MB each, and a transfer is a clone in a second pool of the same driver on the same member. LXD is asked at its socket, Muster over TLS.
- LVM is thin. It and ZFS lie in files. There is no udev. Node only interprets musterd, and but for \`create\` the sample is the first use of its code.
- Ceph has one OSD, outside the guest. Both map RBD with the kernel. LXD mounts CephFS with the kernel, Muster with \`ceph-fuse\`.
- CephFS holds no instances in either system, so its rows are of a volume with the same files.

${tableOf(emulatedDrivers)}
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
