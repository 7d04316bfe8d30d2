import type { Actions, History } from './action.ts';

/** Reads a saved history, which a person may have edited. */
export function parseHistory(text: string, actions: Actions): History {
  const { seed, steps } = (JSON.parse(text) ?? {}) as Partial<History>;
  if (typeof seed !== 'number' || !Array.isArray(steps))
    throw new Error('it needs a "seed" and a list of "steps"');
  for (const [index, step] of (steps as (Partial<History['steps'][number]> | null)[]).entries()) {
    const { afterMs, action = '', args } = step ?? {};
    if (typeof afterMs !== 'number' || afterMs < 0 || typeof args !== 'object' || args === null)
      throw new Error(`step ${index + 1} needs "afterMs" and "args"`);
    if (!actions.has(action)) throw new Error(`step ${index + 1} has the unknown action "${action}"`);
  }
  return { seed, steps };
}
