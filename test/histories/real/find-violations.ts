import path from 'node:path';

import type { TestCluster } from '../../support/cluster.ts';
import { findOverlaps } from '../../support/runs/find-overlaps.ts';
import { grantedPath } from '../scene.ts';
import { listGuests } from './containers.ts';

/** Guarantee 2, as the kernel has it. A disk's name is the same on all hosts, and containers on one member may share a volume. */
export async function findDamage(cluster: TestCluster): Promise<readonly string[]> {
  const uses = (await listGuests(cluster)).flatMap(({ member, name, mounts }) =>
    [...mounts].filter(([at]) => at !== grantedPath).map(([, directory]) => ({ member, name, directory })),
  );
  const isRemoved = ({ directory }: { readonly directory: string }): boolean =>
    directory.endsWith('//deleted');
  const byDisk = Map.groupBy(
    uses.filter((use) => !isRemoved(use)),
    ({ directory }) => path.basename(path.dirname(directory)),
  );
  return [
    // Without the duration, which grows, an overlap is the same harm at each look.
    ...findOverlaps(cluster.runs.list()).map((overlap) => overlap.replace(/ for \d+ ms$/, '')),
    ...uses.filter(isRemoved).map(({ name, directory }) => `${name} uses ${directory}`),
    ...[...byDisk]
      .filter(([, users]) => new Set(users.map(({ member }) => member)).size > 1)
      .map(
        ([disk, users]) =>
          `${disk} is written by ${users.map(({ name, member }) => `${name} on ${member}`).join(' and ')}`,
      ),
  ];
}
