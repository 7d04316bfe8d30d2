import { mkdir } from 'node:fs/promises';

import { describeTestDirectory } from '../../scripts/lab/checkout.ts';
import { ensureHub, ensureMemberNetwork } from '../../scripts/lab/host-network.ts';
import { createLab } from '../../scripts/lab/lab.ts';

/** Test hosts on which nothing runs yet. They go with the stack. */
export async function makeHosts(stack: AsyncDisposableStack, name: string, count: number) {
  const lab = createLab({ name, directory: describeTestDirectory(`bench-${name}`) });
  const first = lab.member(1);
  const others = Array.from({ length: count - 1 }, (_, index) => lab.member(index + 2));
  // Left by a run that was killed.
  await lab.purge();
  stack.defer(() => lab.purge());
  await mkdir(lab.spec.directory, { recursive: true });
  await ensureHub(lab.spec);
  for (const host of [first, ...others]) await ensureMemberNetwork(lab.spec, host);
  return { lab, first, others };
}
