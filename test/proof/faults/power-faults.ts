import type { FaultCluster, FaultMember } from '../cluster/fault-cluster.ts';
import { pickVictim, type ActiveFault, type Fault } from './fault.ts';

/** One host loses power: its processes end, and its disk keeps only what has reached it. */
export const powerCut: Fault = {
  name: 'power-cut',
  durationMs: [500, 2_500],
  inject: (context) => cutPower(context.cluster, [pickVictim(context)]),
};

/** The rack loses power, so no member can get from another what it has not synced. */
export const powerCutAll: Fault = {
  name: 'power-cut-all',
  durationMs: [200, 800],
  inject: ({ cluster }) => cutPower(cluster, cluster.members),
};

async function cutPower(cluster: FaultCluster, victims: readonly FaultMember[]): Promise<ActiveFault> {
  await cluster.cutPower(victims);
  return {
    what: victims.map(({ name }) => name).join(', '),
    async heal() {
      await Promise.all(victims.map((victim) => cluster.start(victim)));
    },
  };
}
