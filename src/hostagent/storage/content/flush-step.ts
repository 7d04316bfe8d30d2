import { stallTimeoutMs } from '../../exec/command.ts';
import type { PoolRef, StorageStep } from '../driver.ts';
import { type PoolFiles, volumesOf } from '../pool-files.ts';

/**
 * What makes each step of a directory-based pool durable. New files are flushed before they get their final name, so most
 * steps need only the directory. Flushing the file system also waits for the writes of every running instance.
 */
const scopes: Readonly<Record<StorageStep['action'], 'directory' | 'fileSystem' | 'nothing'>> = {
  attachVolume: 'nothing',
  closePool: 'nothing',
  createPool: 'fileSystem',
  createSnapshot: 'directory',
  createVolume: 'directory',
  deleteImage: 'directory',
  deletePool: 'fileSystem',
  deleteSnapshot: 'directory',
  deleteVolume: 'directory',
  detachVolume: 'nothing',
  growDisk: 'fileSystem',
  keepBase: 'directory',
  limitVolume: 'fileSystem',
  openPool: 'nothing',
  rebuildVolume: 'directory',
  releaseSpace: 'fileSystem',
  removeLeftovers: 'directory',
  renameVolume: 'directory',
  restoreSnapshot: 'directory',
};

// A pool that has been deleted leaves only a parent to flush.
const flushScript =
  'at=$1; shift; until [ -e "$at" ]; do at=$(dirname -- "$at"); done; exec sync "$@" -- "$at"';

export async function flushStep(
  files: PoolFiles,
  pool: PoolRef,
  { action }: StorageStep,
  signal: AbortSignal,
): Promise<void> {
  if (scopes[action] === 'nothing') return;
  const isFileSystem = scopes[action] === 'fileSystem';
  const args = ['-c', flushScript, 'flush', volumesOf(pool), ...(isFileSystem ? ['-f'] : [])];
  // A name has changed by now, so a late cancellation must neither fail the step nor leave that name unflushed.
  await files.run('sh', args, isFileSystem ? signal : new AbortController().signal, stallTimeoutMs);
}
