import { readFile } from 'node:fs/promises';

import { describeError } from '../../base/describe-error.ts';
import type { Logger } from '../../base/logger.ts';
import { replaceFile } from '../../base/replace-file.ts';
import { systemCodeOf } from '../../base/system-code-of.ts';
import { ConsensusError } from '../consensus-error.ts';
import type { Peer, PeerDirectory } from './membership.ts';

/** Reads the copy of the peer directory that is used until the store is available. Returns an empty list if there is none. */
export async function readPeersFile(path: string): Promise<readonly Peer[]> {
  try {
    return JSON.parse(await readFile(path, 'utf8')) as readonly Peer[];
  } catch (cause) {
    if (systemCodeOf(cause) === 'ENOENT') return [];
    throw new ConsensusError('Closed', `reading the list of members in ${path}`, { cause });
  }
}

/** Replaces the file in one step, so that a crash leaves the old list or the new one. */
export async function writePeersFile(path: string, peers: readonly Peer[]): Promise<void> {
  await replaceFile(path, `${JSON.stringify(peers, undefined, 2)}\n`, 0o600);
}

export interface PeersMirror {
  /** Lists this peer first. After a start in a large cluster, a member asks the first peer before any other. */
  readonly putFirst: (peer: Peer) => void;
  /** Stops following the directory, and waits for the last write. */
  readonly close: () => Promise<void>;
}

/** Keeps the file in sync with the peer directory. */
export function mirrorPeers(path: string, directory: PeerDirectory, logger: Logger): PeersMirror {
  let written = '';
  let firstId = directory.list()[0]?.id;
  const write = async (): Promise<void> => {
    const peers = movePeersToFront(directory.list(), ({ id }) => id === firstId);
    const text = JSON.stringify(peers);
    if (text === written) return;
    try {
      await writePeersFile(path, peers);
      written = text;
    } catch (error) {
      // The store still has the list; the next change tries again.
      logger.error({ path, cause: describeError(error) }, 'the list of members could not be written');
    }
  };
  let writing = write();
  const update = (): void => {
    writing = writing.then(write);
  };
  const unsubscribe = directory.subscribe(update);
  return {
    putFirst({ id }) {
      firstId = id;
      update();
    },
    async close() {
      unsubscribe();
      await writing;
    },
  };
}

export function movePeersToFront(peers: readonly Peer[], isFirst: (peer: Peer) => boolean): readonly Peer[] {
  return [...peers.filter(isFirst), ...peers.filter((peer) => !isFirst(peer))];
}
