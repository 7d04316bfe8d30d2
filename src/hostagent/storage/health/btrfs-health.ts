import { formatTimestamp } from '../../../api/formats/timestamp.ts';
import { listDirectory } from '../../exec/list-directory.ts';
import { readText } from '../../exec/read-text.ts';
import type { PoolHealth } from '../driver.ts';

const counted = '/sys/fs/btrfs';

/** Returns the health of the btrfs on this device. Devices have the kernel's names, such as `sda2`. */
export async function readBtrfsHealth(device: string, directory: string): Promise<PoolHealth> {
  for (const uuid of await listDirectory(counted)) {
    const devices = await listDirectory(`${counted}/${uuid}/devices`);
    if (!devices.includes(device)) continue;
    const scrub = parseScrub(await readText(`/var/lib/btrfs/scrub.status.${uuid}`));
    return { devices, faults: await listFaults(`${counted}/${uuid}/devinfo`, directory), ...scrub };
  }
  return {};
}

async function listFaults(devices: string, directory: string): Promise<readonly string[]> {
  const faults: string[] = [];
  for (const id of await listDirectory(devices)) {
    if (Number(await readText(`${devices}/${id}/missing`)) === 1)
      faults.push(`device ${id} of its btrfs is missing; see "btrfs filesystem show ${directory}"`);
    else if (/ [1-9]/.test(await readText(`${devices}/${id}/error_stats`)))
      faults.push(
        `device ${id} of its btrfs has had errors; see "btrfs device stats ${directory}", and clear this warning with its --reset`,
      );
  }
  return faults;
}

/** Parses the status file of `btrfs scrub`, which has one line per device. */
function parseScrub(text: string): Pick<PoolHealth, 'scrub'> {
  const read = (key: string): readonly number[] =>
    [...text.matchAll(new RegExp(`\\|${key}:(\\d+)`, 'g'))].map(([, value]) => Number(value));
  const sum = (key: string): number => read(key).reduce((all, one) => all + one, 0);
  const [startSeconds] = read('t_start');
  if (startSeconds === undefined) return {};
  const outcome =
    read('finished').includes(0) || sum('canceled') > 0
      ? 'has not finished'
      : `repaired ${sum('corrected_errors')} errors and left ${sum('uncorrectable_errors')}`;
  return { scrub: `scrub of ${formatTimestamp(startSeconds * 1_000)} ${outcome}` };
}
