import { appendFile, mkdtempDisposable, writeFile } from 'node:fs/promises';
import { machine, tmpdir } from 'node:os';
import path from 'node:path';

import { fillRootfs } from '../../../scripts/build-image.ts';
import { runCommand } from '../../../scripts/lab/run-command.ts';
import type { LabMember } from '../../../scripts/lab/spec.ts';
import { build, ports } from '../scene.ts';

/** Gives the member a BusyBox image that serves HTTP on both ports from its boot on, and returns the Image. */
export async function provideListeningImage({ dataDirectory, name }: LabMember): Promise<object> {
  await using work = await mkdtempDisposable(path.join(tmpdir(), 'muster-image-'));
  const rootfs = path.join(work.path, 'rootfs');
  const file = 'listening.tar';
  await fillRootfs(rootfs);
  for (const port of Object.values(ports))
    await appendFile(path.join(rootfs, 'etc', 'inittab'), `::respawn:/bin/httpd -f -p ${port} -h /mnt\n`);
  await writeFile(path.join(work.path, 'metadata.yaml'), `architecture: ${machine()}\ncreation_date: 1\n`);
  const target = path.join(dataDirectory, 'import', 'default', file);
  await runCommand('tar', ['-cf', target, '-C', work.path, 'metadata.yaml', 'rootfs']);
  return build('Image', 'busybox', { source: { file, member: name } });
}
