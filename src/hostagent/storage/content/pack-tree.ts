import { join } from 'node:path';
import { Readable } from 'node:stream';
import type { SessionRunner } from '../../exec/session.ts';
import { readCommand } from '../../exec/stream-command.ts';
import { asRootOf, type OwnedTree } from './as-root-of.ts';

/** The files of a tree as a gzipped tarball, with the owners that they have inside. The same tree gives the same bytes. */
export function packTree(sessions: SessionRunner, tree: OwnedTree, signal: AbortSignal): Readable {
  const tar = [
    ...['tar', '--create', '--file=-', '--use-compress-program=gzip -1 -n', '--sort=name'],
    ...[
      '--numeric-owner',
      '--sparse',
      '--xattrs',
      '--xattrs-include=*',
      `--directory=${join(tree.folder, 'rootfs')}`,
      '.',
    ],
  ];
  const command = { ...asRootOf(tree, tar), doing: `packing ${tree.folder}` };
  return Readable.from(readCommand(sessions, command, signal), { objectMode: false });
}
