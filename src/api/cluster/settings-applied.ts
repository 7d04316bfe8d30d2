// The conditions that report a valid setting which does not work. Each is present only while it is False.
import { setCondition, type ObjectWithConditions } from '../conditions.ts';

/** Of the Cluster or a Member, about its own spec. */
export const settingsCondition = 'SettingsApplied';

/** Of a Member, about a setting of the Cluster that its host carries out. */
export const hostSettingConditions = {
  cpuBaselines: 'CPUBaselineSupported',
  wireGuardPort: 'WireGuardUp',
  zonePort: 'ZoneServerUp',
} as const;

/** The conditions of a Member that are a problem when False. */
export const failingSettingConditions = [settingsCondition, ...Object.values(hostSettingConditions)];

/** The reason of `Listening` on a member that holds the virtual address, but cannot open its port. */
export const virtualPortReason = 'CannotListenOnVirtualAddress';
export const upgradePausedReason = 'UpgradePaused';

export interface SettingProblem {
  readonly reason: string;
  /** Names the field. */
  readonly message: string;
}

const maxShown = 5;

/** Returns a copy of the object whose condition reports the problems, with the reason of the first one. */
export function withSettingProblems<T extends ObjectWithConditions>(
  object: T,
  type: string,
  problems: readonly SettingProblem[],
  nowMs: number,
): T {
  const [first] = problems;
  const status = { ...object.status, conditions: object.status?.conditions?.slice() };
  if (first === undefined) status.conditions = status.conditions?.filter((one) => one.type !== type);
  else {
    const shown = problems.slice(0, maxShown).map(({ message }) => message);
    const more = problems.length > maxShown ? [`and ${problems.length - maxShown} more`] : [];
    const text = { status: 'False', reason: first.reason, message: [...shown, ...more].join('; ') } as const;
    setCondition(status, { type, ...text, observedGeneration: object.metadata.generation }, nowMs);
  }
  return { ...object, status };
}
