import { createRandom, type Random } from '../../proof/random.ts';
import type { Actions, History, Step } from './action.ts';
import { Model } from './model.ts';

/** Mostly shorter than an action takes, and sometimes long enough for a standby copy or a healing. */
const pausesMs = [0, 0, 10, 10, 50, 50, 200, 200, 500, 500, 1_000, 1_000, 2_000, 2_000, 4_000, 8_000, 20_000];

/** The seed also decides which actions exist at all: a few that meet often find more than all of them together. */
export function generateHistory(actions: Actions, seed: number, length: number): History {
  const random = createRandom(seed).fork('history');
  const model = new Model();
  const steps: Step[] = [];
  for (const [name, action] of actions)
    for (let left = random.between(0, action.opening ?? 0); left > 0; left -= 1) {
      const args = action.choose(random, model);
      if (args !== undefined) steps.push({ afterMs: 0, action: name, args, isAwaited: true });
    }
  const share = random.pick([0.25, 0.4, 0.7]);
  const enabled = [...actions].filter(([, { isAlways }]) => isAlways === true || random.next() < share);
  const tickets = enabled.flatMap((entry) => Array.from({ length: entry[1].weight }, () => entry));
  for (const opened = steps.length; steps.length < opened + length;) {
    const [name, action] = random.pick(tickets);
    const args = action.choose(random, model);
    const afterMs = steps.length === opened ? 15_000 : pickPause(random);
    if (args === undefined) continue;
    steps.push({ afterMs, action: name, args });
    model.nowMs += afterMs;
  }
  return { seed, steps };
}

function pickPause(random: Random): number {
  return random.between(0, random.pick(pausesMs));
}
