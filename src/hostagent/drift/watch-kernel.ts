import { join } from 'node:path';
import { createInterface } from 'node:readline';
import type { Clock } from '../../base/clock.ts';
import { findReleaseRoot } from '../../base/release-root.ts';
import { spawnHelper } from '../exec/spawn-helper.ts';

export interface KernelListener {
  /** `all` stands for any interface. */
  readonly onLink: (name: string) => void;
  /** Gets the table with its family, and the chains that the transaction has added to it. */
  readonly onTable: (name: string, chains: readonly string[]) => void;
  readonly onMounts: () => void;
  /** Changes may have been missed. */
  readonly onLost: () => void;
}

const program = join(findReleaseRoot(import.meta.url), 'build', 'muster-changes');
const restartMs = 1_000;
/** The numbers of linux/netfilter.h. */
const families: Readonly<Record<string, string>> = { 1: 'inet', 5: 'netdev', 7: 'bridge' };

/** Reports the kernel's changes through `native/muster-changes`, until the signal aborts. */
export function watchKernel(clock: Clock, listener: KernelListener, signal: AbortSignal): void {
  if (signal.aborted) return;
  const child = spawnHelper(program);
  const stop = (): void => void child.stdin.end();
  signal.addEventListener('abort', stop, { once: true });
  // The error is followed by "close", which handles it.
  child.on('error', () => undefined);
  child.once('close', () => {
    signal.removeEventListener('abort', stop);
    clock.after(restartMs, () => watchKernel(clock, listener, signal));
  });
  createInterface({ input: child.stdout }).on('line', createLineReader(listener));
}

function createLineReader(listener: KernelListener): (line: string) => void {
  const transaction = new Map<string, string[]>();
  let chains: string[] = [];
  return (line) => {
    const [kind = '', first = '', second = ''] = line.split(' ');
    switch (kind) {
      case 'link':
        listener.onLink(first);
        return;
      case 'table': {
        const table = `${families[first] ?? first} ${second}`;
        chains = transaction.get(table) ?? [];
        transaction.set(table, chains);
        return;
      }
      case 'chain':
        chains.push(first);
        return;
      case 'commit':
        for (const [table, added] of transaction) listener.onTable(table, added);
        transaction.clear();
        return;
      case 'mounts':
        listener.onMounts();
        return;
      default:
        listener.onLost();
    }
  };
}
