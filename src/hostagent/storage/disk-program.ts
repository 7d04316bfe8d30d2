import path from 'node:path';
import { findReleaseRoot } from '../../base/release-root.ts';
import type { Command } from '../exec/command.ts';
import type { IdMap } from '../id-map.ts';

/** Ours: see `native/muster-disk/muster-disk.c`. */
export const diskProgram = path.join(findReleaseRoot(import.meta.url), 'build', 'muster-disk');

/** The command for these words as root of a user namespace with these ids. */
export function withIds({ base, count }: IdMap, words: readonly string[]): Command {
  return { program: diskProgram, args: ['as', `${base}`, `${count}`, ...words] };
}

/** The command for these words as root of the host. It writes only in the directory, and follows no link and opens no device there. */
export function sealedIn(directory: string, words: readonly string[]): Command {
  return { program: diskProgram, args: ['seal', directory, ...words] };
}

/** Has what `withBorrowed` shows, as its `rootfs/`. */
export const borrowedDirectory = '/run';

/** The same command, which can read a directory as another process has it. */
export function withBorrowed<T extends Pick<Command, 'args' | 'program'>>(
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

/** The same command, to which files that belong to the ids from `stored` on belong to those of `shown`. */
export function showAs(...showing: Showing): Command {
  const [command, , stored, shown] = showing;
  return stored.base === shown.base ? command : wrap('map', showing);
}

/**
 * Like `showAs`, and no link in the directory is followed. A command that walks through a disk in use also sees the host's files,
 * and root inside can replace a directory by a link to them between two of its steps.
 */
export function showWithoutLinks(...showing: Showing): Command {
  return wrap('confine', showing);
}

function wrap(verb: 'confine' | 'map', [command, directory, stored, shown]: Showing): Command {
  const map = [verb, `${stored.base}`, `${shown.base}`, `${shown.count}`, directory];
  return { ...command, program: diskProgram, args: [...map, command.program, ...command.args] };
}
