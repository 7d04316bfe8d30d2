import type { ConditionText } from '../../api/conditions.ts';
import type { Instance } from '../../api/generated/instance.ts';
import { evaluateHealable, type HealableFacts } from '../healing/healable.ts';
import { chooseBackup, type BackupFacts, type BackupIndex, type BackupVerdict } from './choose-backup.ts';
import { evaluateStandbyCopy, type StandbyCopyFacts, type StandbyVerdict } from './evaluate-standby-copy.ts';

export type RecoveryFacts = BackupFacts & HealableFacts & StandbyCopyFacts;

export interface RecoveryQuestion {
  /** The members that fail, besides those that are offline. Default: only the instance's own. */
  readonly lost?: ReadonlySet<string>;
  /** Only a report needs the backups, because no controller restores one. */
  readonly backups?: BackupIndex | undefined;
}

export interface Recovery {
  /** The condition `Healable`, whose reason names the disk that a healing uses. Undefined if healing is not wanted. */
  readonly healable: ConditionText | undefined;
  /** Undefined without `spec.standby`. */
  readonly standby?: StandbyVerdict | undefined;
  readonly backup?: BackupVerdict | undefined;
}

/**
 * Answers what an instance can be brought back from, and as of when. The healer acts on the answer, and the conditions and the
 * loss report state it. `muster doctor`, the page and the metrics read those conditions.
 */
export function planRecovery(
  instance: Instance,
  facts: RecoveryFacts,
  { lost = new Set([instance.status?.member ?? '']), backups }: RecoveryQuestion = {},
): Recovery {
  const standby = instance.spec.standby && evaluateStandbyCopy(instance, facts, lost);
  return {
    healable: evaluateHealable(instance, facts, standby),
    standby,
    backup: backups && chooseBackup(instance, backups, facts, lost),
  };
}
