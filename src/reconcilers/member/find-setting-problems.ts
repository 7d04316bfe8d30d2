import type { SettingProblem } from '../../api/cluster/settings-applied.ts';
import { findCondition } from '../../api/conditions.ts';
import type { Member } from '../../api/generated/member.ts';

export interface MemberSettingFacts {
  readonly hasGroup: (name: string) => boolean;
  readonly hasDevice: (path: string) => boolean;
  readonly hasAddress: (ip: string) => boolean;
}

/** Returns the settings of a Member that are valid, but do not work, also while nothing uses them yet. */
export function findMemberSettingProblems(
  { spec, status }: Member,
  facts: MemberSettingFacts,
): SettingProblem[] {
  const { groups = [], ovn: { tunnelAddress } = {}, update, watchdog } = spec;
  const problems: SettingProblem[] = [];
  const add = (reason: string, field: string, message: string): void =>
    void problems.push({ reason, message: `spec.${field}: ${message}` });
  for (const name of groups.filter((one) => !facts.hasGroup(one)))
    add('ClusterGroupNotFound', 'groups', `cluster group "${name}" does not exist`);
  if (tunnelAddress !== undefined && !facts.hasAddress(tunnelAddress))
    add('AddressNotFound', 'ovn.tunnelAddress', `no interface of this host has ${tunnelAddress}`);
  const armed = findCondition(status, 'WatchdogArmed');
  if (watchdog !== undefined && !facts.hasDevice(watchdog))
    add('WatchdogNotFound', 'watchdog', `this host has no ${watchdog}; load the driver of its watchdog`);
  else if (watchdog !== undefined && armed?.reason === 'Failed')
    add('WatchdogFailed', 'watchdog', armed.message);
  if (status?.update?.state === 'Failed' && status.update.request === update)
    add('UpdateFailed', 'update', status.update.message ?? 'the update failed');
  return problems;
}

/** Returns why QEMU cannot offer a CPU such as `EPYC-Rome,md-clear=on`, given its output for `-cpu help`. */
export function findCpuProblems(baseline: string, help: string): SettingProblem[] {
  // QEMU takes an underscore in a flag for a hyphen.
  const normalize = (word: string): string => word.replaceAll(/[._]/g, '-');
  const known = new Set(help.split(/\s+/).map(normalize));
  const names = baseline.split(',').map((word) => word.replace(/=.*/, ''));
  const unknown = names.filter((name) => !known.has(normalize(name))).join(', ');
  const message = `QEMU has no CPU model or flag ${unknown}; choose from "qemu-system-x86_64 -cpu help"`;
  return unknown === '' ? [] : [{ reason: 'UnknownCPU', message }];
}
