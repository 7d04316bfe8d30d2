import { createRandom, type Random } from '../../proof/random.ts';
import type { Actions, History, Step } from './action.ts';
import { Model } from './model.ts';

/** Mostly shorter than an action takes. */
const pausesMs = [0, 0, 10, 10, 50, 50, 200, 200, 500, 500, 1_000, 1_000, 2_000, 2_000, 4_000, 8_000, 20_000];
const openingMs = 10_000;
const closingMs = 20_000;
const maxInPause = 8;

/** The seed also decides which actions exist at all: a few that meet often find more than all of them together. */
export function generateHistory(all: Actions, seed: number, length = 60): History {
  const random = createRandom(seed).fork('history');
  const model = new Model();
  const steps: Step[] = [];
  for (const [name, action] of all)
    if (action.firstInOneOf !== undefined && (seed + 1) % action.firstInOneOf === 0)
      steps.push({ afterMs: 0, action: name, args: action.choose(random, model), isAwaited: true });
  const actions = new Map(
    [...all].filter(
      ([, { firstInOneOf, needsManifests }]) =>
        firstInOneOf === undefined && (needsManifests === undefined || model.isDeclared),
    ),
  );
  for (const [name, action] of actions)
    for (let left = random.between(0, action.opening ?? 0); left > 0; left -= 1) {
      const args = action.choose(random, model);
      if (args !== undefined) steps.push({ afterMs: 500, action: name, args, isAwaited: true });
    }
  const share = random.pick([0.25, 0.4, 0.7]);
  const enabled = [...actions].filter(([, { isAlways }]) => isAlways === true || random.next() < share);
  const tickets = enabled.flatMap((entry) => Array.from({ length: entry[1].weight * 5 }, () => entry));
  let pauseMs = openingMs;
  for (let count = 0; count < length;) {
    const [name, action] = random.pick(tickets);
    const args = action.choose(random, model);
    if (args === undefined) continue;
    steps.push(...fillPause(actions, { random, model }, { afterMs: pauseMs, action: name, args }));
    pauseMs = model.waitMs + random.between(0, random.pick(pausesMs));
    model.nowMs += pauseMs;
    model.waitMs = 0;
    count += 1;
  }
  for (const [name, action] of actions) {
    const args = random.next() < (action.closing ?? 0) ? action.choose(random, model) : undefined;
    if (args !== undefined) steps.push({ afterMs: closingMs, action: name, args, isAwaited: true });
  }
  return { seed, steps };
}

/** Returns the step, after the background actions that fall into its pause. */
function fillPause(
  actions: Actions,
  { random, model }: { readonly random: Random; readonly model: Model },
  last: Step,
): readonly Step[] {
  const timed = [...actions].flatMap(([name, action]) => {
    const count = Math.min(
      maxInPause,
      Math.floor((last.afterMs / 1_000) * (action.perSecond ?? 0) + random.next()),
    );
    return Array.from({ length: count }, () => ({
      atMs: random.between(0, last.afterMs),
      action: name,
      args: action.choose(random, model),
    }));
  });
  const all = [
    ...timed.toSorted((a, b) => a.atMs - b.atMs),
    { atMs: last.afterMs, action: last.action, args: last.args },
  ];
  return all.map(({ atMs, action, args }, index) => ({
    afterMs: atMs - (all[index - 1]?.atMs ?? 0),
    action,
    args,
  }));
}
