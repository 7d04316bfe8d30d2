import type { Verdict } from './run-history.ts';

export function describeFailure({ history, violations, script }: Verdict): string {
  const broken = violations.map(({ guarantee, message }) => `guarantee ${guarantee}: ${message}`);
  return [`Seed ${history.seed}, in ${history.steps.length} steps:`, script, ...broken].join('\n');
}
