import type { Run } from './plan-runs.ts';
import type { TestOptions } from './read-options.ts';
import { needsConda, needsZfs, notInCi } from './rotation.ts';

/** Returns the scripts in `scripts/`, with their arguments, that install what the runs need. */
export function listSetupSteps(
  suite: TestOptions['suite'],
  runs: readonly Run[],
): readonly (readonly string[])[] {
  const extents = runs.map(({ level }) => level.setup ?? 'full');
  const largest = (['long', 'full', 'tests'] as const).find((extent) => extents.includes(extent)) ?? 'basic';
  const steps = [['setup', largest]];
  const needs = runs.map(({ name }) => notInCi[name]);
  if (suite === 'long' || needs.includes(needsConda)) steps.push(['install-conda-tools']);
  if (needs.includes(needsZfs)) steps.push(['build-zfs']);
  return steps;
}
