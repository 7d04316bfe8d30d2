import { randomBytes } from 'node:crypto';
import { mkdir, rm, writeFile } from 'node:fs/promises';
import { machine } from 'node:os';
import path from 'node:path';

import { buildBusyboxImage } from '../../scripts/build-image.ts';
import { runCommand } from '../../scripts/lab/run-command.ts';
import { timeoutMs } from './system.ts';

// Busybox's own init sleeps for two seconds when it shuts down, which would be all that a stop measures.
const init = `#!/bin/sh
trap 'exit 0' PWR INT TERM
/sbin/udhcpc -f -i eth0 -T 1 -s /usr/share/udhcpc/default.script &
wait
`;
const busyboxBytes = 2e6;

/** Busybox, filled up to a size with files that cannot be compressed. Answers the path of the tarball. */
export async function buildBenchImage(
  directory: string,
  megabytes: number,
  fillerBytes = 50_000,
): Promise<string> {
  const work = path.join(directory, 'image');
  const busybox = path.join(directory, 'busybox.tar.xz');
  await buildBusyboxImage(busybox);
  await mkdir(work);
  await runCommand('tar', ['-xf', busybox, '-C', work]);
  // LXD takes no image without a date.
  await writeFile(path.join(work, 'metadata.yaml'), `architecture: ${machine()}\ncreation_date: 1\n`);
  await rm(path.join(work, 'rootfs/sbin/init'));
  await writeFile(path.join(work, 'rootfs/sbin/init'), init, { mode: 0o755 });
  const fillers = (megabytes * 1e6 - busyboxBytes) / fillerBytes;
  for (let index = 0; index < fillers; index += 1)
    await writeFile(path.join(work, `rootfs/mnt/${index}`), randomBytes(fillerBytes));
  const file = path.join(directory, `${megabytes}.${fillers > 0 ? 'tar' : 'tar.xz'}`);
  await runCommand('tar', ['-caf', file, '-C', work, 'metadata.yaml', 'rootfs'], { timeoutMs });
  await rm(work, { recursive: true });
  return file;
}
