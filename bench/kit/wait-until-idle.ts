import { setTimeout as delay } from 'node:timers/promises';

import type { BenchCluster } from './bench-cluster.ts';

const limitSeconds = 45;

/** The controllers go on after what was created; what is measured next is not to wait for them. */
export async function waitUntilIdle(cluster: BenchCluster, report: (line: string) => void): Promise<void> {
  const read = () =>
    Promise.all(cluster.members.map(async (member) => (await cluster.usage(member)).cpuSeconds));
  for (let seconds = 0; seconds < limitSeconds; seconds += 1) {
    const before = await read();
    await delay(1_000);
    if ((await read()).every((used, index) => used - (before[index] ?? 0) < 0.25)) return;
  }
  report(`the members are still busy after ${limitSeconds} s`);
}
