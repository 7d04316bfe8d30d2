import { rmdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { removeCgroup } from './cgroup-places.ts';

/** A cgroup's directories, one in each hierarchy. */
type Places = readonly string[];

/**
 * The parent cgroup of all of this member's containers. liblxc creates a container's cgroup one directory at a
 * time, so the parent must not be removed during a start. The cgroup above it is shared with other members on
 * the host, and is never removed.
 */
export class MemberCgroup {
  readonly #path: string;
  readonly #listRoots: () => Promise<Places>;
  #startCount = 0;
  #tidying = Promise.resolve();

  constructor(path: string, listRoots: () => Promise<Places>) {
    this.#path = path;
    this.#listRoots = listRoots;
  }

  of(container: string): string {
    return `${this.#path}/${container}`;
  }

  /** Returns its possible directories: the usual locations, and the parents of known container cgroups. */
  async list(known: Places): Promise<Places> {
    const usual = (await this.#listRoots()).map((root) => join(root, this.#path));
    return [...new Set([...usual, ...known.map((place) => dirname(place))])];
  }

  /** Runs `start`, in which liblxc creates cgroups, and prevents the parent's removal meanwhile. */
  async whileStarting<T>(start: () => Promise<T>): Promise<T> {
    this.#startCount += 1;
    try {
      await this.#tidying;
      return await start();
    } finally {
      this.#startCount -= 1;
    }
  }

  /** liblxc removes the cgroups that held processes, but leaves their parent directories. */
  async remove(container: string, known: Places): Promise<void> {
    const above = await this.list(known);
    await Promise.all(above.map((place) => removeCgroup(join(place, container))));
    // There is no `await` between this check and the removal, so no start can begin in between.
    if (this.#startCount > 0) return;
    this.#tidying = Promise.allSettled(above.map((place) => rmdir(place))).then(() => undefined);
    await this.#tidying;
  }
}
