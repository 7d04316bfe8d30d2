import { globSync } from 'node:fs';
import path from 'node:path';

import type { Random } from '../../proof/random.ts';
import type { Model } from './model.ts';
import type { Run } from './run.ts';

/** What a user does, or what goes wrong. Each is the only export of a file in `actions/` or `faults/`, and has that file's name. */
export interface Action<Args = never> {
  /** How often it is chosen, relative to the others, in steps of 0.2. */
  readonly weight: number;
  /** It goes on in the background of every history, at about this rate. */
  readonly perSecond?: number;
  /** The most times that it is in the opening of a history, where each step waits for the one before. */
  readonly opening?: number;
  /** It is in every history, and not only in those whose seed enables it. */
  readonly isAlways?: true;
  /** It shapes the cluster: it is the first step for one in so many seeds, and occurs nowhere else. */
  readonly firstInOneOf?: number;
  /** It occurs only in declared histories. */
  readonly needsManifests?: true;
  /** The share of the histories that end with it. */
  readonly closing?: number;
  /** The next step waits for it. */
  readonly isExclusive?: true;
  /** Returns arguments as plain data, and updates the model. Undefined if the action makes no sense now. */
  choose(random: Random, model: Model): Args | undefined;
  perform(args: Args, run: Run): Promise<unknown>;
}

export interface Step {
  /** The time since the step before began. */
  readonly afterMs: number;
  readonly action: string;
  readonly args: unknown;
  readonly isAwaited?: true;
}

export interface History {
  /** Also decides the delays within a simulation. */
  readonly seed: number;
  readonly steps: readonly Step[];
}

export type Actions = ReadonlyMap<string, Action<unknown>>;

export function defineAction<Args>(action: Action<Args>): Action<Args> {
  return action;
}

export async function loadActions(): Promise<Actions> {
  const actions = new Map<string, Action<unknown>>();
  for (const file of globSync('../{actions,faults}/*.ts', { cwd: import.meta.dirname }).toSorted()) {
    const loaded = (await import(path.join(import.meta.dirname, file))) as Record<string, Action<unknown>>;
    for (const action of Object.values(loaded)) actions.set(path.basename(file, '.ts'), action);
  }
  return actions;
}
