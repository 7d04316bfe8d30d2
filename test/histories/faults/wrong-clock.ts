import { setTimeout as sleep } from 'node:timers/promises';
import { defineAction } from '../history/action.ts';
import { members } from '../world.ts';

const dayMs = 86_400_000;
const skewed = new WeakSet<object>();

/** One host at a time has a wrong clock. That excuses nothing, so only a restart is recorded as a fault. */
export const wrongClock = defineAction({
  weight: 1,
  choose: (random) => ({
    host: random.pick(['leader', ...members]),
    days: random.pick([-40, 2, 40, 4_000]),
    isRestarted: random.pick([false, true]),
    seconds: random.pick([10, 45]),
  }),
  async perform({ host, days, isRestarted, seconds }, run) {
    const { world } = run;
    const member = host === 'leader' ? world.findLeader() : host;
    if (member === undefined || skewed.has(run)) return;
    skewed.add(run);
    run.say(`# ${member}: its clock is ${days} days off`);
    world.setClockSkew?.(member, days * dayMs);
    if (isRestarted)
      await run.fault(
        member,
        'kill -9 musterd',
        1,
        () => world.killDaemon(member),
        () => world.start(member),
      );
    await sleep(seconds * 1_000, undefined, { signal: run.ending.signal }).catch(() => undefined);
    world.setClockSkew?.(member, 0);
    skewed.delete(run);
  },
});
