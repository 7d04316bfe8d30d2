import type { RecoveryFacts } from '../../../src/reconcilers/recovery/plan-recovery.ts';
import { buildMember } from '../build-objects.ts';

/** A cluster that heals, and whose members are all online. */
export function buildRecoveryFacts(differences: Partial<RecoveryFacts> = {}): RecoveryFacts {
  const { nowMs = 0 } = differences;
  return {
    isHealingOn: true,
    checksStandbys: true,
    devices: new Map(),
    evacuation: 'auto',
    hasImage: true,
    hasSnapshots: false,
    isPoolShared: false,
    freeVolumes: [],
    volumes: [],
    localVolumes: [],
    getMember: (name) => buildMember(name),
    getPool: () => undefined,
    lastHeardMs: nowMs,
    nowMs,
    ...differences,
  };
}
