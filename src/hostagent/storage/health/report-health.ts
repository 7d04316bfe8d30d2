import type { StoragePool, StoragePoolStatusMember } from '../../../api/generated/storage-pool.ts';
import type { AgentTools } from '../../shared/agent-tools.ts';
import type { HostEncryption } from '../../system/host-encryption.ts';
import type { PoolUsage } from '../driver.ts';
import type { SmartCheck } from './smart-check.ts';

export interface HealthDeps extends Pick<AgentTools, 'events' | 'memberName'> {
  readonly checkSmart: SmartCheck;
  /** Absent where storage is simulated. */
  readonly encryption?: HostEncryption | undefined;
}

type PartHealth = Pick<StoragePoolStatusMember, 'encryption' | 'metadataPercent' | 'scrub' | 'warnings'>;
type Warning = NonNullable<PartHealth['warnings']>[number];

const warnPercent = 85;
// Hysteresis, so that a pool near the threshold does not warn again every minute.
const calmPercent = 83;

/** Returns the health fields of this member's status entry, and records an Event for each new warning. */
export async function reportHealth(
  { checkSmart, encryption, events, memberName }: HealthDeps,
  stored: StoragePool,
  usage: PoolUsage,
  signal: AbortSignal,
): Promise<PartHealth> {
  const told = stored.status?.members?.find(({ name }) => name === memberName);
  const health = evaluateHealth(usage, await checkSmart(usage.health?.devices ?? [], signal), told);
  const before = told?.warnings ?? [];
  const now = health.warnings ?? [];
  for (const { reason, message } of now) {
    if (!before.some((one) => one.message === message))
      events.record(stored, 'Warning', reason, `${memberName}: ${message}`);
  }
  if (before.length > 0 && now.length === 0)
    events.record(stored, 'Normal', 'Healthy', `${memberName}: no more warnings`);
  return {
    ...health,
    ...(encryption && { encryption: await encryption.read(usage.storedOn ?? [], signal) }),
  };
}

/** Returns the most severe warning first. A warning's text stays constant, because each change causes a write and an Event. */
export function evaluateHealth(
  { totalBytes, usedBytes, health = {} }: PoolUsage,
  failingDisks: readonly string[],
  told: PartHealth = {},
): PartHealth {
  const { faults = [], metadataPercent, scrub } = health;
  const ifFull = (percent: number, reason: Warning['reason'], message: string): readonly Warning[] => {
    const hasWarned = told.warnings?.some((one) => one.reason === reason) === true;
    return percent >= (hasWarned ? calmPercent : warnPercent) ? [{ reason, message }] : [];
  };
  const warnings = [
    ...faults.map((message): Warning => ({ reason: 'Faulty', message })),
    ...failingDisks.map((disk): Warning => ({
      reason: 'DiskFailing',
      message: `SMART reports that ${disk} is failing; replace it`,
    })),
    ...ifFull(
      metadataPercent ?? 0,
      'MetadataNearlyFull',
      `the thin pool's metadata is ${warnPercent} % full; enlarge it with "lvextend --poolmetadatasize"`,
    ),
    ...ifFull(
      (100 * usedBytes) / totalBytes,
      'NearlyFull',
      `the pool is ${warnPercent} % full; delete or move volumes and snapshots, or enlarge it`,
    ),
  ];
  return {
    ...(metadataPercent === undefined ? {} : { metadataPercent: Math.floor(metadataPercent) }),
    ...(scrub === undefined ? {} : { scrub }),
    ...(warnings.length === 0 ? {} : { warnings }),
  };
}
