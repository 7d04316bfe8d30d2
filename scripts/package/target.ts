import path from 'node:path';

import { root } from '../root.ts';

/** The system that a package is for. */
export interface Target {
  readonly suite: string;
  /** In Debian's words. */
  readonly architecture: string;
  /** Of a suite that is not Debian's. */
  readonly mirror?: string | undefined;
}

export const packagesDirectory = path.join(root, 'build', 'packages');

const architectures = new Map([
  ['amd64', { node: 'x64', triplet: 'x86_64-linux-gnu' }],
  ['arm64', { node: 'arm64', triplet: 'aarch64-linux-gnu' }],
]);

/** What Node and the compiler call the architecture, and whether it is this machine's. */
export function describeArchitecture({ architecture }: Target) {
  const names = architectures.get(architecture);
  if (names === undefined)
    throw new Error(
      `there is no architecture "${architecture}"; take ${[...architectures.keys()].join(' or ')}`,
    );
  return { ...names, isOwn: names.node === process.arch };
}
