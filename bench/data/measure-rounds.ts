import { SimMembers } from '../../test/support/members/sim-members.ts';
import { observeStandbyRounds } from '../../test/support/workloads/standby-rounds.ts';
import { sum } from './measure-cost.ts';
import { results } from './site.ts';

/** Counts the writes of standby copies every minute. A count does not depend on the drivers, so they are simulated. */
export async function measureRounds(count: number): Promise<void> {
  const sim = await SimMembers.start();
  await using _daemons = sim.daemons;
  const rounds = await observeStandbyRounds(sim, count, 60);
  const sizes = (groups: Map<string, unknown[]>) =>
    [...groups].map(([key, { length }]) => [key, length] as const);
  const figures = {
    'rounds: writes': sum(rounds.map(({ writes }) => writes.length)) / rounds.length,
    'rounds: most in one second': Math.max(
      ...sizes(Map.groupBy(rounds, ({ nextAt }) => nextAt)).map(([, size]) => size),
    ),
  };
  Object.assign(results.figures, figures);
  console.error(figures, sizes(Map.groupBy(rounds, ({ writes }) => writes.join(' '))));
}
