import { setTimeout as delay } from 'node:timers/promises';

import { findPrograms, sampleProcesses } from '../kit/sample-processes.ts';
import type { Peer, Row } from './peer.ts';

// They hold the namespaces of a test host of LXD or Incus, and would not be on a real one.
const scaffolding = new Set(['sh', 'unshare']);

/** What the three members of each system cost together while nobody asks them anything. All are measured at the same time. */
export async function measureRest(
  peers: readonly Peer[],
  state: string,
  [settleSeconds, seconds]: readonly [number, number],
): Promise<readonly Row[]> {
  await delay(settleSeconds * 1_000);
  const costs = await Promise.all(
    peers.map(async ({ members }) => {
      const found = await findPrograms(members);
      const pids = found.filter(({ program }) => !scaffolding.has(program)).map(({ pid }) => pid);
      const before = await sampleProcesses(pids);
      await delay(seconds * 1_000);
      const after = await sampleProcesses(pids);
      const used =
        after.cpuSeconds - before.cpuSeconds + (after.childrenCpuSeconds - before.childrenCpuSeconds);
      return { percent: (100 * used) / seconds, megabytes: after.pssBytes / 1e6 };
    }),
  );
  return [
    { what: `${state}: CPU`, unit: '% of a core', samples: costs.map(({ percent }) => [percent]) },
    { what: `${state}: memory`, unit: 'MB', samples: costs.map(({ megabytes }) => [megabytes]) },
  ];
}
