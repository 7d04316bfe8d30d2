import { cp, mkdir, readdir, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';

import { runCommand } from './run-command.ts';

export interface GuestBoot {
  /** Of Debian's kernel, as scripts/setup has unpacked it. */
  readonly flavour: 'amd64' | 'cloud-amd64';
  readonly modules: readonly string[];
  /** Runs in busybox as the first process, once the modules are loaded. */
  readonly script: string;
}

/** Writes `vmlinuz` and `initrd` into the directory. */
export async function writeGuestKernel(
  directory: string,
  { flavour, modules, script }: GuestBoot,
): Promise<void> {
  const kernel = path.join(import.meta.dirname, '../../build/kernels', flavour);
  const [version = ''] = await readdir(path.join(kernel, 'lib/modules'));
  const tree = path.join(directory, 'initrd.tree');
  for (const name of ['bin', 'dev', 'root']) await mkdir(path.join(tree, name), { recursive: true });
  await cp('/bin/busybox', path.join(tree, 'bin/busybox'));
  const needed = await runCommand('modprobe', [
    '-d',
    kernel,
    '-S',
    version,
    '--show-depends',
    '-a',
    ...modules,
  ]);
  const files = [...new Set(needed.match(/(?<=^insmod )\S+/gm))];
  for (const file of files) await cp(file, path.join(tree, path.basename(file)));
  const lines = [
    '#!/bin/busybox sh',
    '/bin/busybox --install -s /bin',
    'mkdir /proc && mount -t proc proc /proc',
    'mount -t devtmpfs dev /dev',
    // In an asynchronous scan, disks race for their names.
    ...files.map(
      (file) => `insmod /${path.basename(file)}${file.includes('/scsi_mod.') ? ' scan=sync' : ''}`,
    ),
    script,
  ];
  await writeFile(path.join(tree, 'init'), lines.join('\n'), { mode: 0o755 });
  await runCommand('sh', ['-c', 'cd "$1" && find . | busybox cpio -o -H newc >../initrd', 'pack', tree]);
  await rm(tree, { recursive: true });
  await cp(path.join(kernel, 'boot', `vmlinuz-${version}`), path.join(directory, 'vmlinuz'));
}
