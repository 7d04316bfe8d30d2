/** The names of the host checks. Each is also the type of the condition in which a member reports that check for its host. */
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
