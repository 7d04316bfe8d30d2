import path from 'node:path';
import { findReleaseRoot } from '../../base/release-root.ts';
import type { Command } from './command.ts';
import type { IdMap } from './id-map.ts';

/** Muster's own helper: see `native/muster-disk/muster-disk.c`. */
export const diskProgram = path.join(findReleaseRoot(import.meta.url), 'build', 'muster-disk');

/** See `native/muster-pieces/main.c`. */
export const piecesProgram = path.join(path.dirname(diskProgram), 'muster-pieces');

/** See `native/muster-blocks/muster-blocks.c`. */
export const blocksProgram = path.join(path.dirname(diskProgram), 'muster-blocks');

/** Returns a command that runs `words` as root of a user namespace with this ID map. */
export function inUserNamespace({ base, count }: IdMap, words: readonly string[]): Command {
  return { program: diskProgram, args: ['as', `${base}`, `${count}`, ...words] };
}

/** Returns a command that runs `words` as the host's root. It can write only in the directory, without symlinks or devices. */
export function confinedToDirectory(directory: string, words: readonly string[]): Command {
  return { program: diskProgram, args: ['seal', directory, ...words] };
}

/** `withForeignNamespaceMount` mounts the borrowed directory at `rootfs/` below this path. */
export const foreignMountDirectory = '/run';

/** Wraps a command so that it can read a directory in another process's mount namespace. */
export function withForeignNamespaceMount<T extends Pick<Command, 'args' | 'program'>>(
  { pid, directory }: { readonly pid: number; readonly directory: string },
  command: T,
): T {
  return {
    ...command,
    program: diskProgram,
    args: ['borrow', `${pid}`, directory, command.program, ...command.args],
  };
}

type Showing = readonly [command: Command, directory: string, stored: Pick<IdMap, 'base'>, shown: IdMap];

/** Wraps a command so that it sees files owned by the IDs from `stored` as owned by the IDs of `shown`. */
export function withIdmappedMount(...showing: Showing): Command {
  const [command, , stored, shown] = showing;
  return stored.base === shown.base ? command : wrap('map', showing);
}

/**
 * Like `withIdmappedMount`, but no symlink in the directory is followed. A command that walks a disk in use can also see
 * the host's files, and the container's root could replace a directory with a symlink to them during the walk.
 */
export function withIdmappedMountNoSymlinks(...showing: Showing): Command {
  return wrap('confine', showing);
}

function wrap(verb: 'confine' | 'map', [command, directory, stored, shown]: Showing): Command {
  const map = [verb, `${stored.base}`, `${shown.base}`, `${shown.count}`, directory];
  return { ...command, program: diskProgram, args: [...map, command.program, ...command.args] };
}
