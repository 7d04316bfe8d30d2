import type { KubernetesObject } from '../../api/meta.ts';
import { dropFields } from '../apply-manifest.ts';
import { findDrift, maxDriftFields } from '../git/find-drift.ts';
import type { FightLedger } from './fight-ledger.ts';

export interface Contest {
  readonly fights: FightLedger;
  readonly key: string;
  readonly fieldManager: string;
  /** Returns the live object, and what a forced apply would turn it into. */
  readonly dryRun: (
    object: KubernetesObject,
  ) => Promise<{ readonly live: KubernetesObject | undefined; readonly result: KubernetesObject }>;
}

/**
 * Returns what to apply for a manifest: the same object, a copy without the fields whose revert has to wait, or undefined
 * if the whole object has to wait.
 */
export async function spareContestedFields(
  { fights, key, fieldManager, dryRun }: Contest,
  object: KubernetesObject,
): Promise<KubernetesObject | undefined> {
  if (!fights.mayBackOff(key)) return object;
  const foresee = async (sent: KubernetesObject) => {
    const { live, result } = await dryRun(sent);
    return findDrift(live?.metadata.deletionTimestamp === undefined ? live : undefined, result, fieldManager);
  };
  // The apply that follows reports why the dry run has failed.
  const drift = await foresee(object).catch(() => undefined);
  const waiting = fights.putOff(key, drift);
  if (waiting === undefined) return object;
  const { fields } = waiting;
  const count = drift?.fields?.length ?? 0;
  // A full list of fields may be incomplete.
  if (fields === undefined || count === fields.length || count >= maxDriftFields) return undefined;
  const rest = dropFields(object, fields);
  // An omitted field keeps its value only if the other writer owns all of it, which is not so for a merged list.
  const changed = (await foresee(rest).catch(() => undefined))?.fields;
  return changed === undefined || changed.some((field) => fields.includes(field)) ? undefined : rest;
}
