import { isKeptExpired } from '../../api/declared/expired.ts';
import { instances } from '../../api/generated/resources.ts';
import type { Scenario } from '../scenario.ts';

/** Records each existing instance that a change makes expire sooner, because a revert may come too late. */
export function forecastExpiry(scenario: Scenario): void {
  for (const { before, after } of scenario.listTransitions(instances)) {
    const { expiresAt } = after?.spec ?? {};
    if (before?.status?.member === undefined || after === undefined || expiresAt === undefined) continue;
    if (isKeptExpired(after) || Date.parse(expiresAt) >= Date.parse(before.spec.expiresAt ?? '')) continue;
    scenario.note(after, {
      type: 'Erase',
      message: `it expires at ${expiresAt}, which erases its root disk and snapshots`,
    });
  }
}
