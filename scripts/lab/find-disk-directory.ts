import { statfsSync } from 'node:fs';
import { tmpdir } from 'node:os';

const tmpfsMagic = 0x0102_1994;

/** Returns a directory for the data of test hosts. Debian 13 has a tmpfs on /tmp, which takes no disk limits and no NFS export. */
export function findDiskDirectory(): string {
  return statfsSync(tmpdir()).type === tmpfsMagic ? '/var/tmp' : tmpdir();
}
