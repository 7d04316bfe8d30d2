import type { Actions, History } from './action.ts';
import { generateHistory } from './generate.ts';

const maxPauseMs = 3_600_000;
const sampledSeeds = 300;
const sampled = new WeakMap<Actions, ReturnType<typeof sampleArguments>>();

/** Reads a saved history, which a person may have edited. */
export function parseHistory(text: string, actions: Actions): History {
  const { seed, steps } = (JSON.parse(text) ?? {}) as Partial<History>;
  if (typeof seed !== 'number' || !Array.isArray(steps))
    throw new Error('it needs a "seed" and a list of "steps"');
  const samples = sampled.get(actions) ?? sampleArguments(actions);
  sampled.set(actions, samples);
  for (const [index, step] of (steps as (Partial<History['steps'][number]> | null)[]).entries()) {
    const { afterMs, action = '', args } = step ?? {};
    const refuse = (problem: string): never => {
      throw new Error(`step ${index + 1} ${problem}`);
    };
    if (typeof afterMs !== 'number' || afterMs < 0 || afterMs > maxPauseMs)
      refuse(`needs "afterMs", a number from 0 to ${maxPauseMs}`);
    if (!actions.has(action)) refuse(`has the unknown action "${action}"`);
    const shape = typeof args === 'object' && args !== null ? describeShape(args) : refuse('needs "args"');
    const known = samples.get(action) ?? new Set([shape]);
    if (!known.has(shape))
      refuse(`has the arguments ${shape}, but ${action} takes ${[...known].join(' or ')}`);
  }
  return { seed, steps };
}

/** An action declares no schema, so its valid arguments are those that it generates. */
function sampleArguments(actions: Actions): ReadonlyMap<string, ReadonlySet<string>> {
  const samples = new Map<string, Set<string>>();
  for (let seed = 0; seed < sampledSeeds; seed += 1)
    for (const { action, args } of generateHistory(actions, seed).steps)
      samples.set(action, (samples.get(action) ?? new Set<string>()).add(describeShape(args as object)));
  return samples;
}

function describeShape(args: object): string {
  const fields = Object.entries(args).flatMap(([name, value]) =>
    value === undefined ? [] : `${name}: ${typeof value}`,
  );
  return `{${fields.toSorted().join(', ')}}`;
}
