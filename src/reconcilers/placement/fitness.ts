import { canRun } from '../../api/image/architecture.ts';
import { memberSettings } from '../../api/defaults.ts';
import type { Member } from '../../api/generated/member.ts';
import { grantsGpu, grantsUsb, type HostAccess } from '../../api/instance/host-access.ts';
import { matchesHardware, type HardwareIdentifiers } from '../../api/instance/matches-hardware.ts';
import { findUnschedulableReason } from '../member/availability.ts';
import { isMemberInGroups } from '../../api/access/restriction.ts';

/** What an instance requires of a member, regardless of other instances. Plain data, so equal needs share a result. */
export interface MemberRequirements {
  /** The member was named explicitly, so its scheduling mode and groups are ignored. */
  readonly isNamed: boolean;
  readonly clusterGroup: string | undefined;
  /** The groups that its namespace's Restriction allows. These apply to a named member too. */
  readonly allowedGroups?: readonly string[] | undefined;
  /** The architecture of the instance's image, and the architecture that the instance requests. */
  readonly architectures: readonly string[];
  readonly isMachine?: boolean;
  readonly pools: readonly string[];
  readonly networks: readonly string[];
  /** The instance's required devices, and the member hardware that the cluster grants it. */
  readonly hardware: readonly (HardwareIdentifiers & { readonly name: string; readonly type: string })[];
  readonly grants: Pick<HostAccess, 'gpus' | 'usb'>;
  /** The volumes that cannot follow the instance. A volume without a member has not been placed yet. */
  readonly volumes: readonly {
    readonly name: string;
    readonly member: string | undefined;
    readonly sharedWith?: string | undefined;
  }[];
}

/** Returns the created parts of a pool or network, by member. */
export type GetPerMemberStatus = (
  kind: 'network' | 'pool',
  name: string,
) => ReadonlyMap<string, { readonly totalBytes?: number | undefined }>;

/** Returns why the member cannot run an instance with these needs, or undefined. The text completes "member a …". */
export function findUnmetRequirement(
  member: Member,
  need: MemberRequirements,
  partsOf: GetPerMemberStatus,
): string | undefined {
  return (
    findUnschedulableReason(member) ??
    restrictionTrouble(member, need) ??
    schedulingTrouble(member, need) ??
    architectureTrouble(member, need) ??
    machineTrouble(member, need) ??
    deviceTrouble(member, need, partsOf) ??
    hardwareTrouble(member, need)
  );
}

function restrictionTrouble(member: Member, { allowedGroups }: MemberRequirements): string | undefined {
  return isMemberInGroups(member, allowedGroups)
    ? undefined
    : "is not in any of the clusterGroups that the namespace's Restriction allows";
}

function schedulingTrouble(
  { spec }: Member,
  { isNamed, clusterGroup, allowedGroups }: MemberRequirements,
): string | undefined {
  if (isNamed) return undefined;
  const { scheduling, groups } = memberSettings(spec);
  if (scheduling === 'manual') return 'accepts only instances that target it by name';
  if (clusterGroup !== undefined)
    return groups.includes(clusterGroup) ? undefined : `is not in group ${clusterGroup}`;
  return scheduling === 'group' && allowedGroups === undefined
    ? 'accepts only instances that target its groups'
    : undefined;
}

function architectureTrouble({ status }: Member, { architectures }: MemberRequirements): string | undefined {
  const host = status?.architecture;
  return host === undefined || architectures.every((wanted) => canRun(host, wanted))
    ? undefined
    : `has architecture ${host}`;
}

function machineTrouble({ status }: Member, { isMachine }: MemberRequirements): string | undefined {
  return isMachine === true && status?.virtualMachines === undefined
    ? 'does not support virtual machines (they need x86_64, qemu-system-x86, qemu-utils, ovmf and genisoimage)'
    : undefined;
}

function deviceTrouble(
  { metadata }: Member,
  { pools, volumes, networks }: MemberRequirements,
  partsOf: GetPerMemberStatus,
): string | undefined {
  const pool = pools.find((name) => !partsOf('pool', name).has(metadata.name));
  if (pool !== undefined) return `has not created storage pool ${pool}`;
  const volume = volumes.find(({ member }) => member !== metadata.name);
  if (volume !== undefined) return describeMissing(volume);
  const network = networks.find((name) => !partsOf('network', name).has(metadata.name));
  return network === undefined ? undefined : `has not created network ${network}`;
}

function describeMissing({ name, member, sharedWith }: MemberRequirements['volumes'][number]): string {
  if (member === undefined) return `does not have volume ${name} yet`;
  const why = sharedWith === undefined ? '' : ` and stays there because ${sharedWith} uses it too`;
  return `does not have volume ${name}, which is on ${member}${why}`;
}

function hardwareTrouble({ status }: Member, { hardware, grants }: MemberRequirements): string | undefined {
  const granted = (status?.hardware ?? []).filter((one) =>
    one.type === 'gpu' ? grantsGpu(grants, one.pci) : grantsUsb(grants, one),
  );
  const missing = hardware.find(
    (asked) => !granted.some((one) => one.type === asked.type && matchesHardware(asked, one)),
  );
  return (
    missing && `has no ${missing.type} device that matches "${missing.name}" and that the cluster allows`
  );
}
