import { join } from 'node:path';
import { findReleaseRoot } from '../../base/release-root.ts';
import type { IdMap } from './id-map.ts';
import { withIdmappedMount } from './disk-program.ts';
import type { Command } from './command.ts';

/** Muster's own helper: see `native/muster-vm/main.c`. */
export const vmProgram = join(findReleaseRoot(import.meta.url), 'build', 'muster-vm');

/** The only directory that a jailed program can write to, which is its working directory. */
export interface Jail {
  readonly directory: string;
  /** The program runs as the first of these IDs. */
  readonly ids: IdMap;
  /** The host user ID under which the program's files are stored on disk. */
  readonly storedAs: number;
}

/** `options` and `verb` are passed to muster-vm. */
export function inJail(
  { directory, ids, storedAs }: Jail,
  words: readonly string[],
  options: readonly string[] = [],
  verb: 'jail' | 'start' | 'tpm' = 'jail',
): Command {
  const args = [verb, `--user=${ids.base}`, `--disk=${directory}`, ...options, '--', ...words];
  return withIdmappedMount({ program: vmProgram, args }, directory, { base: storedAs }, ids);
}
