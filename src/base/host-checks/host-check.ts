/** Each is also the type of a condition in which a member reports the check of its own host. */
export const hostCheckTypes = [
  'SysctlsSufficient',
  'KernelModulesAvailable',
  'UserNamespacesUnrestricted',
  'ShutdownUnitActive',
  'LxcfsRunning',
] as const;

export type HostCheckType = (typeof hostCheckTypes)[number];

export interface HostCheck {
  readonly type: HostCheckType;
  readonly isMet: boolean;
  readonly reason: string;
  readonly message: string;
}
