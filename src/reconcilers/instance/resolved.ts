import { membersWithImage } from '../../api/image/image-source.ts';
import { findConfigProblems, instanceConfigPrefixes } from '../../api/instance/config-keys.ts';
import { isTrue } from '../../api/conditions.ts';
import { imageType, instanceProfiles, instanceType } from '../../api/defaults.ts';
import {
  expandInstance,
  expandWithExistingProfiles,
  type ExpandedInstance,
} from '../../api/instance/expand-instance.ts';
import type { Network } from '../../api/generated/network.ts';
import {
  listDeniedHostAccess,
  describeDeniedHostAccess,
  type HostAccess,
} from '../../api/instance/host-access.ts';
import { findUnmetRequirement } from '../../api/image/requirements.ts';
import type { Image } from '../../api/generated/image.ts';
import type { Instance } from '../../api/generated/instance.ts';
import { findRootDisk } from '../../api/instance/root-disk.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import { describeForbiddenProfileRef } from '../../api/instance/withheld-profile.ts';
import { defaultNamespace } from '../../api/names.ts';
import { admitsNamespace, describeNotAdmitted } from '../../api/network/network.ts';
import { isUseBlockedByDeletion } from '../../api/pending-deletion.ts';
import { ScheduleError, parseInstanceSchedule } from '../../api/formats/schedule.ts';
import type { Profile } from '../../api/generated/profile.ts';
import type { StoragePool } from '../../api/generated/storage-pool.ts';
import { describeNoRootPool } from '../../api/storage/describe-no-root-pool.ts';
import type { Draft } from '../draft.ts';
import { formatTruncatedNames } from '../in-use.ts';
import type { Outcome, Step } from '../step.ts';
import { networksOf, poolsOf, reservationsOf, describeDuplicatePath, volumesOf } from './devices.ts';
import { findTakenAddress, listHeldAddresses, type AddressHolders } from './taken-address.ts';
import { describeUnsupportedSettings } from '../../api/instance/machines.ts';

export interface ResolveReferencesDeps extends AddressHolders {
  readonly images: ReferenceLookup<Image>;
  readonly profiles: ReferenceLookup<Profile>;
  readonly networks: ReferenceLookup<Network>;
  readonly acls: ReferenceLookup;
  readonly pools: ReferenceLookup<StoragePool>;
  readonly volumes: ReferenceLookup;
  readonly members: ReferenceLookup;
  readonly clusterGroups: ReferenceLookup;
  readonly placementGroups: ReferenceLookup;
  readonly snapshots: ReferenceLookup;
  readonly hostAccess: HostAccess;
}

/** The informer cache of one kind, limited to the instance's namespace if the kind is namespaced. */
export interface ReferenceLookup<T extends KubernetesObject = KubernetesObject> {
  readonly get: (name: string) => T | undefined;
  readonly listNames: () => readonly string[];
}

type Blocked = Extract<Outcome, { kind: 'blocked' }>;

/** Checks that all objects that the instance refers to exist. The message names a missing one and lists the available ones. */
export const resolveReferencesStep: Step<Draft<Instance>, ResolveReferencesDeps> = {
  condition: 'Resolved',
  run(draft, deps) {
    draft.status.state ??= 'Pending';
    draft.status.type = instanceType(draft.spec);
    const problem = findReferenceProblem(draft, deps);
    const held = listHeldAddresses(
      draft,
      reservationsOf(expandWithExistingProfiles(draft, deps.profiles.get).devices),
      deps,
    );
    if (held.length > 0) draft.status.heldAddresses = held;
    else delete draft.status.heldAddresses;
    return problem ?? { kind: 'settled' };
  },
};

/** Returns the first reference of the instance that is missing or unsuitable. */
export function findReferenceProblem(instance: Instance, deps: ResolveReferencesDeps): Blocked | undefined {
  const expansion = expandInstance(instance, deps.profiles.get);
  return (
    firstMissing(instance, 'profile', instanceProfiles(instance.spec), deps.profiles) ??
    checkProfileLimits(instance, deps) ??
    checkImage(instance, deps) ??
    checkSchedule(instance) ??
    (expansion.kind === 'expanded'
      ? (checkExpanded(instance, expansion.instance, deps) ??
        checkRequirements(instance, expansion.instance, deps) ??
        checkAddresses(instance, expansion.instance, deps) ??
        checkAcls(instance, expansion.instance, deps))
      : undefined) ??
    checkTargets(instance, deps)
  );
}

function checkProfileLimits(instance: Instance, { profiles }: ResolveReferencesDeps): Blocked | undefined {
  const problem = describeForbiddenProfileRef(instance, profiles.get);
  return problem === undefined ? undefined : blocked('NotAllowed', problem);
}

function checkImage(draft: Instance, { images, snapshots }: ResolveReferencesDeps): Blocked | undefined {
  const { from, image: name } = draft.spec;
  if (draft.spec.renamedFrom !== undefined) return undefined;
  // A copy needs no image, which may be gone by now. Once the copy is placed, its snapshot may be gone too.
  if (from !== undefined) {
    return draft.status?.member === undefined && from.kind === 'Snapshot'
      ? firstMissing(draft, 'snapshot', [from.name], snapshots)
      : undefined;
  }
  if (name === undefined) return undefined;
  const type = instanceType(draft.spec);
  const missing = firstMissing(draft, 'image', [name], images);
  const image = images.get(name);
  if (missing !== undefined || image === undefined) return missing;
  const made = imageType(image);
  if (made !== type) {
    return blocked('ImageTypeMismatch', `image "${name}" is for a ${made}, but the instance is a ${type}`);
  }
  // A placed instance has its root file system already.
  if (draft.status?.member !== undefined || membersWithImage(image).length > 0) return undefined;
  const message = `image "${name}" is not ready: ${imageTrouble(image)}`;
  const isStalled = isTrue(image.status, 'Stalled');
  return { kind: 'blocked', reason: 'ImageNotReady', message, isStalled };
}

function checkRequirements(
  instance: Instance,
  expanded: ExpandedInstance,
  { images }: ResolveReferencesDeps,
): Blocked | undefined {
  const { image: name } = instance.spec;
  const image = name === undefined ? undefined : images.get(name);
  const unmet = image && findUnmetRequirement(image, instance, expanded);
  return unmet === undefined ? undefined : blocked('ImageRequirementNotMet', unmet);
}

function checkSchedule({ spec: { snapshots } }: Instance): Blocked | undefined {
  try {
    parseInstanceSchedule(snapshots?.schedule ?? '', '');
    return undefined;
  } catch (error) {
    if (!(error instanceof ScheduleError)) throw error;
    return blocked('ScheduleNotUnderstood', `spec.snapshots.schedule: ${error.message}`);
  }
}

function checkExpanded(
  instance: Instance,
  expanded: ExpandedInstance,
  { pools, networks, volumes, hostAccess }: ResolveReferencesDeps,
): Blocked | undefined {
  const { config, devices } = expanded;
  const problems = findConfigProblems(config, instanceConfigPrefixes);
  if (problems.length > 0) return blocked('ConfigNotServed', problems.join('; '));
  const unserved = describeUnsupportedSettings(expanded);
  if (unserved !== undefined) return blocked('NotServed', unserved);
  const denied = listDeniedHostAccess(expanded, hostAccess);
  if (denied.length > 0) return blocked('NotAllowed', describeDeniedHostAccess(denied, instance.metadata));
  const twice = describeDuplicatePath(devices);
  if (twice !== undefined) return blocked('PathTaken', twice);
  const root = findRootDisk(devices);
  if (root === undefined) {
    return blocked(
      'NoRootDisk',
      'no disk has the path "/": add one to the instance or to one of its profiles',
    );
  }
  if (root.pool === undefined) return blocked('NoRootDisk', 'the disk with the path "/" has no storage pool');
  const unfit = describeNoRootPool(pools.get(root.pool));
  if (unfit !== undefined) return blocked('NotServed', unfit);
  return (
    firstMissing(instance, 'storage pool', poolsOf(devices), pools) ??
    firstMissing(instance, 'network', networksOf(devices), networks) ??
    checkAdmitted(instance, networksOf(devices).map(networks.get)) ??
    firstMissing(instance, 'storage volume', volumesOf(devices), volumes)
  );
}

function checkAdmitted(
  { metadata }: Instance,
  networks: readonly (Network | undefined)[],
): Blocked | undefined {
  const { namespace = defaultNamespace } = metadata;
  const closed = networks.find((network) => network !== undefined && !admitsNamespace(network, namespace));
  return closed && blocked('NotAllowed', describeNotAdmitted(closed, namespace));
}

function checkAcls(
  instance: Instance,
  { devices }: ExpandedInstance,
  deps: ResolveReferencesDeps,
): Blocked | undefined {
  for (const [name, { nic }] of devices) {
    if (nic?.acls === undefined) continue;
    const type = deps.networks.get(nic.network)?.spec.type;
    if (type !== 'bridge' && type !== 'ovn')
      return blocked('NotServed', `NIC ${name} has acls, which work only on a Network of type bridge or ovn`);
    const missing = firstMissing(instance, 'network ACL', nic.acls, deps.acls);
    if (missing !== undefined)
      return { ...missing, message: `NIC ${name} drops all traffic: ${missing.message}` };
  }
  return undefined;
}

function checkAddresses(
  instance: Instance,
  { devices }: ExpandedInstance,
  holders: AddressHolders,
): Blocked | undefined {
  const taken = findTakenAddress(instance, reservationsOf(devices), holders);
  if (taken === undefined) return undefined;
  const { address, network } = taken;
  return blocked(
    'AddressTaken',
    `address ${address} on network ${network} belongs to another instance; choose another`,
  );
}

function checkTargets(draft: Instance, deps: ResolveReferencesDeps): Blocked | undefined {
  const { member, clusterGroup, placementGroup } = draft.spec.placement ?? {};
  return (
    firstMissing(draft, 'member', given(member), deps.members) ??
    firstMissing(draft, 'cluster group', given(clusterGroup), deps.clusterGroups) ??
    firstMissing(draft, 'placement group', given(placementGroup), deps.placementGroups)
  );
}

/** The reason is the kind with `NotFound`: `StoragePoolNotFound`. */
function firstMissing(
  instance: Instance,
  kind: string,
  names: readonly string[],
  lookup: ReferenceLookup,
): Blocked | undefined {
  for (const name of names) {
    const found = lookup.get(name);
    if (found !== undefined && !isUseBlockedByDeletion(instance, found)) continue;
    const noun = kind.replaceAll(/(?:^| )(\w)/g, (_match, letter: string) => letter.toUpperCase());
    if (found === undefined)
      return blocked(`${noun}NotFound`, `${kind} "${name}" does not exist; ${existing(lookup)}`);
    return blocked(`${noun}Deleting`, `${kind} "${name}" is being deleted`);
  }
  return undefined;
}

function existing({ listNames }: ReferenceLookup): string {
  const names = listNames();
  return names.length === 0 ? 'there is none' : `available: ${formatTruncatedNames(names)}`;
}

function imageTrouble({ status }: Image): string {
  const trouble = status?.conditions?.find((known) => known.status === 'False' && known.type !== 'InUse');
  return trouble?.message ?? 'it has not been imported yet';
}

function given(name: string | undefined): readonly string[] {
  return name === undefined ? [] : [name];
}

/** The outcome is always stalled, because a user has to create the missing object or fix the spec. */
function blocked(reason: string, message: string): Blocked {
  return { kind: 'blocked', reason, message, isStalled: true };
}
