import { existsSync, globSync } from 'node:fs';
import path from 'node:path';

import { root } from '../../../scripts/root.ts';
import { incusTree } from '../../../scripts/lab/debian-tree.ts';

export type OldKind = 'incus' | 'lxd';

/** Debian's packages, which `scripts/setup` unpacks and does not install: `lxc` for all tests, `lxd` for `long` and `bench`. */
export const lxdPrograms = path.join(root, 'build/lxd/usr/bin');

export interface OldPrograms {
  /** The Debian that the daemon runs in; empty for the machine's own. */
  readonly tree: string;
  readonly daemon: string;
  readonly clientName: 'incus' | 'lxc';
  /** Runs outside the tree, so that it sees the files that a test sees. */
  readonly client: readonly string[];
  readonly variablePrefix: string;
}

export function findOldPrograms(kind: OldKind): OldPrograms {
  const home = kind === 'lxd' ? lxdPrograms : incusTree;
  const needed = kind === 'lxd' ? path.join(home, 'lxd') : home;
  if (!existsSync(needed)) throw new Error(`${needed} is missing: run "sh scripts/setup long"`);
  if (kind === 'lxd') {
    const daemon = path.join(home, 'lxd');
    const client = path.join(home, 'lxc');
    return { tree: '', daemon, clientName: 'lxc', client: [client], variablePrefix: 'LXD' };
  }
  const [loader = ''] = globSync(`${home}/usr/lib/*-linux-gnu/ld-linux*`);
  return {
    tree: home,
    daemon: '/usr/libexec/incus/incusd',
    clientName: 'incus',
    client: [loader, '--library-path', path.dirname(loader), path.join(home, 'usr/bin/incus')],
    variablePrefix: 'INCUS',
  };
}
