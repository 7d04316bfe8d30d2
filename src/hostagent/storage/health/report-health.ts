import type { StoragePool } from '../../../api/generated/storage-pool.ts';
import type { AgentTools } from '../../agent-tools.ts';
import type { PoolUsage } from '../driver.ts';
import { evaluateHealth, type PartHealth } from './evaluate-health.ts';
import type { SmartCheck } from './smart-check.ts';

export interface HealthDeps extends Pick<AgentTools, 'events' | 'memberName'> {
  readonly checkSmart: SmartCheck;
}

/** Returns the health fields of this member's status entry, and records an Event for each new warning. */
export async function reportHealth(
  { checkSmart, events, memberName }: HealthDeps,
  stored: StoragePool,
  usage: PoolUsage,
  signal: AbortSignal,
): Promise<PartHealth> {
  const told = stored.status?.members?.find(({ name }) => name === memberName);
  const health = evaluateHealth(usage, await checkSmart(usage.health?.devices ?? [], signal), told);
  const [before, now] = [told?.warnings ?? [], health.warnings ?? []];
  for (const { reason, message } of now) {
    if (!before.some((one) => one.message === message))
      events.record(stored, 'Warning', reason, `${memberName}: ${message}`);
  }
  if (before.length > 0 && now.length === 0)
    events.record(stored, 'Normal', 'Healthy', `${memberName}: no more warnings`);
  return health;
}
