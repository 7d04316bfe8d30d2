// rsync with a peer outside the cluster, in the dialect of LXD's migration: the sender is rsync's client, and the transferred
// directory contains `rootfs/`. Whatever else the peer sends goes to a small tmpfs, and is discarded.
import { dirname, join } from 'node:path';
import type { Readable } from 'node:stream';
import type { RsyncOptions, IdShiftRange } from '../../../api/instance/incoming.ts';
import type { Command } from '../../exec/command.ts';
import { HostError } from '../../exec/host-error.ts';
import type { SessionRunner } from '../../exec/session.ts';
import { streamCommandOutput } from '../../exec/stream-command.ts';
import type { OwnedTree } from '../content/as-container-root.ts';
import { scanCopyRequirements } from '../content/scan-copy-requirements.ts';
import { flushFiles } from '../content/copy-files.ts';
import { readTreeOwnership, type OwnerTools } from '../content/tree-owners.ts';
import {
  privilegeLimitOf,
  addAllPrivileges,
  addReadPrivileges,
  copyPrivilegesFor,
} from '../content/tree-rights.ts';
import { diskProgram, withIdmappedMountNoSymlinks } from '../../exec/disk-program.ts';
import { clientScript } from './sync-files.ts';

type Deps = OwnerTools & { readonly sessions: SessionRunner };

export interface PeerReceiveOptions extends RsyncOptions {
  /** The root file system of a stopped container. */
  readonly rootfs: string;
  /** The container is privileged, and has a grant for that. */
  readonly isPrivileged: boolean;
  readonly input: Readable;
}

const nodesLibrary = join(dirname(diskProgram), 'muster-nodes');
// Giving any xattr filter also makes rsync transfer the attributes that hold ACLs.
const sharedOptions = ['--numeric-ids', '--sparse', '--delete', '--xattrs', '--filter=-x security.selinux'];
// The timeout is four hours, because the peer sends no keepalives, and may work on one large file for a long time.
const timeout = '--timeout=14400';
// The exit code for files that vanished at a running sender, which then sends another pass.
const vanished = 24;

// See `native/muster-nodes/muster-nodes.c`.
const withoutNodesScript = `
LD_PRELOAD=/preload "$@"
code=$?
[ ! -d /volume/rootfs/dev ] || find /volume/rootfs/dev -type c -delete || exit
exit $code
`;

/** Yields the sender's side of the protocol for a volume or snapshot that does not change. */
export async function* sendToPeer(
  { files, sessions }: Deps,
  found: OwnedTree,
  { hardLinks, input }: Pick<RsyncOptions, 'hardLinks'> & { readonly input: Readable | undefined },
  signal: AbortSignal,
): AsyncGenerator<Buffer> {
  const needs = await scanCopyRequirements(files, found, signal);
  if (needs.needsArchive)
    throw new HostError(
      'NotSupported',
      'rsync cannot copy the disk: it has an immutable or append-only file, or a path of over 3,500 bytes; export it instead',
    );
  const options = [hardLinks ? '-aH' : '-a', ...sharedOptions, timeout];
  const words = ['sh', '-c', clientScript, 'send', ...options, '/volume/', 'peer:.'];
  const command = enclose(addReadPrivileges(found, copyPrivilegesFor(needs)), 'ro', {}, words);
  yield* streamCommandOutput(sessions, { ...command, doing: 'sending the files' }, signal, input);
}

/** Makes the disk match the peer's, and yields the receiver's side of the protocol. It ends once the disk is flushed. */
export async function* receiveFromPeer(
  deps: Deps,
  reception: PeerReceiveOptions,
  signal: AbortSignal,
): AsyncGenerator<Buffer> {
  const { rootfs, hardLinks, uids, gids, input } = reception;
  const found = await readTreeOwnership(deps, dirname(rootfs), signal);
  // Only a user namespace can translate the IDs.
  const isHostRoot = reception.isPrivileged && found.owner === 0 && (uids ?? gids) === undefined;
  const tree = addAllPrivileges(found, privilegeLimitOf({ ...found.ids, base: found.owner }, isHostRoot));
  const rsync = [
    ...['rsync', '--server', `-l${hardLinks ? 'H' : ''}ogDtpre.iLsfx`, ...sharedOptions, timeout],
    ...['--super', '--modify-window=-1', ...adoptRoot('--usermap', uids), ...adoptRoot('--groupmap', gids)],
    ...(reception.ignoreTimes === true ? ['--ignore-times'] : []),
    ...['.', '/volume/'],
  ];
  const words = isHostRoot ? rsync : ['sh', '-c', withoutNodesScript, 'receive', ...rsync];
  const command = { ...enclose(tree, 'rw', reception, words), tolerated: [vanished] };
  try {
    yield* streamCommandOutput(deps.sessions, { ...command, doing: 'receiving the files' }, signal, input);
  } catch (error) {
    throw explain(error, tree);
  }
  await flushFiles(deps.files, tree.directory, signal);
}

/** Returns an rsync option that maps ID 0, the sender's owner of the files beside `rootfs/`, to the container's root. */
function adoptRoot(option: string, ranges: readonly IdShiftRange[] | undefined): readonly string[] {
  const [root] = ranges ?? [];
  return root === undefined || ranges?.some(({ stored }) => stored === 0)
    ? []
    : [`${option}=0:${root.stored}`];
}

/** The peer's IDs are those of the user namespace, so the kernel translates owners, ACLs and file capabilities. */
function enclose(
  tree: OwnedTree,
  mode: 'ro' | 'rw',
  { uids, gids }: Pick<RsyncOptions, 'gids' | 'uids'>,
  words: readonly string[],
): Command {
  const { directory, owner, ids, storedAs } = tree;
  const rootfs = join(directory, 'rootfs');
  const formatMap = (
    ranges: readonly IdShiftRange[] = [{ inside: 0, stored: 0, count: ids.count }],
  ): string =>
    ranges
      .filter(({ inside }) => inside < ids.count)
      .map(
        ({ inside, stored, count }) =>
          `${stored} ${ids.base + inside} ${Math.min(count, ids.count - inside)}\n`,
      )
      .join('');
  const maps = tree.isHostRoot === true ? ['', ''] : [formatMap(uids), formatMap(gids)];
  const command = { program: diskProgram, args: ['enclose', rootfs, mode, ...maps, nodesLibrary, ...words] };
  if (tree.isHostRoot === true) return command;
  return withIdmappedMountNoSymlinks(
    command,
    owner === storedAs ? directory : rootfs,
    { base: storedAs },
    ids,
  );
}

function explain(error: unknown, { ids }: OwnedTree): unknown {
  if (!(error instanceof HostError)) return error;
  const [, path, cause] =
    /(?:chown|mknod|lsetxattr\()\s?"(?:\/volume\/)?rootfs([^"]*)".*failed: (.*) \(/.exec(error.message) ?? [];
  const advice = {
    'Invalid argument': `it has an ID above ${ids.count - 1}; raise security.idmap.size`,
    'Operation not permitted':
      'only a privileged container can have this device node or attribute; remove it',
  }[cause ?? ''];
  return advice === undefined ? error : new HostError('NotSupported', `cannot copy ${path ?? ''}: ${advice}`);
}
