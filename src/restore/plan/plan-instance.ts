import { restoredFromAnnotation } from '../../api/cluster/backup.ts';
import { instanceProfiles, instanceType, wantsRunning } from '../../api/defaults.ts';
import type { Instance, InstanceCloudInit, InstanceSpec } from '../../api/generated/instance.ts';
import { instances, instanceSets, profiles, storageVolumes } from '../../api/generated/resources.ts';
import { identityOf, findByIdentity } from '../../api/identity.ts';
import { keepCloudInitId } from '../../api/instance/cloud-init-id.ts';
import { listBootDependencies } from '../../api/instance/boot-dependencies.ts';
import { findDisruptionClaim, claimRemovesInstance } from '../../api/instance/claim.ts';
import { findDefaultHwaddr } from '../../api/instance/device-names.ts';
import { expandWithExistingProfiles } from '../../api/instance/expand-instance.ts';
import { findOwningSet, hasReplica } from '../../api/instance/instance-set.ts';
import { describeOutOfService, markOutOfService } from '../../api/instance/out-of-service.ts';
import { instanceSetLabel } from '../../api/instance/set-marks.ts';
import { hwaddrsAnnotation } from '../../api/instance/kept-hwaddrs.ts';
import { withPinnedHardwareVersion } from '../../api/instance/machines.ts';
import { withoutOneShotRequests } from '../../api/instance/without-one-shot-requests.ts';
import type { KubernetesObject, ObjectMeta } from '../../api/meta.ts';
import { keyOf } from '../../api/resource.ts';
import { findSubvolumeLoss } from '../../api/storage/subvolume-loss.ts';
import { listWriters, withReadOnlyVolumes } from '../../api/storage/volume-writers.ts';
import { findObject, selectKind } from '../kinds.ts';
import {
  changeDevices,
  findRootPool,
  isolateSpec,
  listVolumeNames,
  withoutExclusiveResources,
  dropConflictingAddresses,
  type AdaptedSpec,
  type GetProfile,
} from './adapt-spec.ts';
import { buildRestoredDiskMetadata } from './restored-metadata.ts';
import type { VolumePlanner } from './plan-volumes.ts';
import { findItem, type RestorePlanFacts, type PlannedDisk } from './restore-plan.ts';
import {
  dropDanglingReferences,
  indexReferenceTargets,
  listMissingDependencies,
} from './restore-references.ts';

interface Setting {
  readonly facts: RestorePlanFacts;
  /** The objects in the target namespace, and those that the restore creates before its instances. */
  readonly available: readonly KubernetesObject[];
  readonly volumes: VolumePlanner;
}

/** In the restore of a namespace, an instance that was renamed since is still the same one. */
export function nameRestoredInstance(
  { namespace, present, request }: RestorePlanFacts,
  { metadata }: Instance,
): string {
  const isInPlace = request.of.kind === 'Namespace' && namespace === metadata.namespace;
  const living = isInPlace ? findByIdentity(selectKind(present, instances), identityOf(metadata)) : undefined;
  return request.to?.name ?? living?.metadata.name ?? metadata.name;
}

/** Plans one instance and its volumes. */
export function planInstance(
  { facts, available, volumes }: Setting,
  original: Instance,
): PlannedDisk<Instance> & Pick<AdaptedSpec, 'notes'> {
  const { to = {} } = facts.request;
  const name = nameRestoredInstance(facts, original);
  const existing = findObject(facts.present, instances, name);
  // Reject an instance that is being renamed. Its new name would otherwise be reported as a second instance that uses
  // its volumes.
  if (existing?.status?.renamedTo !== undefined)
    throw new Error(`instance ${name} is claimed by ${findDisruptionClaim(existing)?.holder ?? ''}`);
  const getProfile: GetProfile = (profile) => findObject(available, profiles, profile);
  const adapted = adaptIdentity(facts, original, name, getProfile);
  const placed =
    existing === undefined
      ? place(facts, { ...original, spec: adapted.spec })
      : keepFixed(facts, adapted.spec, existing, getProfile);
  checkReferences(facts, name, placed.spec, available);
  const wanted = existing?.status?.member ?? placed.spec.placement?.member;
  const member = volumes.planAttached(name, listVolumeNames(placed.spec, getProfile), wanted);
  const rootPool = existing === undefined ? to.pool : findRootPool(existing.spec, getProfile);
  const attached = changeDevices(placed.spec, getProfile, (device) => {
    const { disk } = device;
    if (disk?.path === '/' && rootPool !== undefined) disk.pool = rootPool;
    if (disk?.volume === undefined) return device;
    disk.volume = volumes.names.get(disk.volume) ?? disk.volume;
    const planned = volumes.planned.find(({ object }) => object.metadata.name === disk.volume);
    if (disk.pool !== undefined && planned !== undefined) disk.pool = planned.pool;
    return device;
  });
  const isBeside = isBesideOriginal(facts, original, name);
  const { spec, notes: readOnly } = withReadOnlyVolumes(attached, getProfile, (volume) => {
    const others = listWriters(volume, selectKind(facts.present, instances), getProfile);
    const isShared = findObject(facts.present, storageVolumes, volume)?.spec.shared === true;
    return (
      others.length > 0 &&
      !others.includes(name) &&
      volumes.leftAlone.includes(volume) &&
      (isBeside || !isShared)
    );
  });
  const pool = findRootPool(spec, getProfile);
  if (pool === undefined)
    throw new Error(`instance ${name} would have no root disk: none of its profiles has one`);
  const metadata = buildMetadata(
    facts,
    original,
    name,
    expandWithExistingProfiles({ spec }, getProfile).cloudInit,
  );
  if (isBeside && facts.namespace === original.metadata.namespace)
    metadata.labels = markOutOfService(metadata.labels ?? {});
  const hwaddrs = chooseHwaddrs(facts, original, name, getProfile);
  if (hwaddrs.size > 0)
    metadata.annotations = {
      ...metadata.annotations,
      [hwaddrsAnnotation]: JSON.stringify(Object.fromEntries(hwaddrs)),
    };
  const object = { apiVersion: original.apiVersion, kind: original.kind, metadata, spec };
  const notes = [
    ...adapted.notes,
    ...placed.notes,
    ...readOnly,
    ...describeOutOfService(name, metadata.labels),
    ...noteOwner(facts, original, name),
    ...noteNamesake(facts, original, existing),
    ...noteSubvolumes(facts, original, pool),
  ].map((note) => `instance ${name}: ${note}`);
  return { object, original, item: findItem(facts, original), existing, pool, member, notes };
}

function adaptIdentity(
  facts: RestorePlanFacts,
  original: Instance,
  name: string,
  getProfile: GetProfile,
): AdaptedSpec {
  if (facts.request.isolated === true) {
    const notes = original.spec.security?.privileged === true ? ['it is not privileged while isolated'] : [];
    const { mustSurvive: _declared, ...spec } = isolateSpec(
      original,
      selectKind(facts.contents.objects, profiles),
    );
    if (spec.boot?.after === undefined) return { spec, notes };
    // An instance would wait forever for a dependency that is not restored with it.
    const restored = selectKind(facts.contents.objects, instances).filter((one) => findItem(facts, one));
    const after = listBootDependencies(original, restored).map(({ metadata }) => metadata.name);
    return { spec: { ...spec, boot: { ...spec.boot, after } }, notes };
  }
  // A request that an instance has from its creation counts as done. Without it, the unchanged manifest would erase the disk.
  const { rebuild, restore } = name === original.metadata.name ? original.spec : {};
  const spec = withPinnedHardwareVersion({
    ...withoutOneShotRequests(original.spec),
    ...(rebuild !== undefined && { rebuild }),
    ...(restore && { restore }),
  });
  if (isBesideOriginal(facts, original, name)) return withoutExclusiveResources(spec, getProfile);
  return dropConflictingAddresses(
    spec,
    facts.instances.filter((one) => keyOf(one) !== `${facts.namespace}/${name}`),
  );
}

function isBesideOriginal(facts: RestorePlanFacts, original: Instance, name: string): boolean {
  const neighbors = facts.instances.filter(
    ({ metadata }) => metadata.namespace === original.metadata.namespace,
  );
  const living =
    findByIdentity(neighbors, identityOf(original.metadata)) ??
    findObject(neighbors, instances, original.metadata.name);
  return living !== undefined && keyOf(living) !== `${facts.namespace}/${name}`;
}

/**
 * Returns the original's default MAC addresses that are still free, if this instance replaces it. The guest's network
 * configuration and its DHCP lease depend on them.
 */
function chooseHwaddrs(
  facts: RestorePlanFacts,
  { metadata, spec }: Instance,
  name: string,
  getProfile: GetProfile,
): ReadonlyMap<string, string> {
  if (facts.request.isolated === true || facts.namespace !== metadata.namespace || name !== metadata.name)
    return new Map();
  const isTaken = ([device, hwaddr]: readonly [string, string]): boolean =>
    facts.instances.some(
      (one) =>
        (one.spec.devices?.[device]?.nic?.hwaddr ?? findDefaultHwaddr(one.metadata, device)) === hwaddr,
    );
  return new Map(
    [...expandWithExistingProfiles({ spec }, getProfile).devices]
      .filter(([, { nic }]) => nic !== undefined && nic.hwaddr === undefined)
      .map(([device]) => [device, findDefaultHwaddr(metadata, device)] as const)
      .filter((entry) => !isTaken(entry)),
  );
}

function noteSubvolumes(
  { contents, pools }: RestorePlanFacts,
  original: Instance,
  to: string,
): readonly string[] {
  const getProfile: GetProfile = (name) => findObject(contents.objects, profiles, name);
  const getPool = (name: string | undefined) => pools.find(({ metadata }) => metadata.name === name);
  const loss = findSubvolumeLoss(getPool(findRootPool(original.spec, getProfile)), getPool(to));
  return loss !== undefined && expandWithExistingProfiles(original, getProfile).security.nesting === true
    ? [loss]
    : [];
}

function noteNamesake(
  { request }: RestorePlanFacts,
  { metadata }: Instance,
  existing: Instance | undefined,
): readonly string[] {
  // After a prune or a replacement, that is what the trash is for.
  if (request.trashItem !== undefined || existing?.metadata.name !== metadata.name) return [];
  return identityOf(existing.metadata) === identityOf(metadata)
    ? []
    : ['the backup is of an earlier instance of that name'];
}

function noteOwner(
  { contents, present, request }: RestorePlanFacts,
  original: Instance,
  name: string,
): readonly string[] {
  const owner = original.metadata.labels?.[instanceSetLabel];
  if (owner === undefined || request.isolated === true || name !== original.metadata.name) return [];
  const set = findObject(
    [...present, ...(request.of.kind === 'Namespace' ? contents.objects : [])],
    instanceSets,
    owner,
  );
  return set !== undefined && hasReplica(set, name)
    ? []
    : [`it runs by itself until a set ${owner} has a replica of that name, which then adopts it`];
}

function place(facts: RestorePlanFacts, instance: Instance): AdaptedSpec {
  const { contents, present, request } = facts;
  const { member } = request.to ?? {};
  const spec = { ...instance.spec, ...(member !== undefined && { placement: { member } }) };
  const coming = request.of.kind === 'Namespace' ? contents.objects : [];
  const { object, notes } = dropDanglingReferences(
    { ...instance, spec },
    indexReferenceTargets(facts, [...present, ...coming]),
  );
  return { spec: object.spec, notes };
}

/**
 * Returns the spec of an overwritten instance. It keeps the existing fields that are immutable, or whose change would move the
 * instance or put its disk at risk.
 */
function keepFixed(
  { keepsSpec, request }: RestorePlanFacts,
  spec: InstanceSpec,
  existing: Instance,
  getProfile: GetProfile,
): AdaptedSpec {
  const fail = (cause: string): never => {
    throw new Error(
      `instance ${existing.metadata.name} cannot be overwritten: ${cause}; delete it, or pass --as NEW`,
    );
  };
  const [before, after] = [existing.spec, spec].map(
    (one) => expandWithExistingProfiles({ spec: one }, getProfile).security,
  );
  const claim = findDisruptionClaim(existing);
  if (claim !== undefined && claimRemovesInstance(claim))
    throw new Error(`instance ${existing.metadata.name} is claimed by ${claim.holder}`);
  if (existing.status?.imageDigest === undefined && findOwningSet(existing) !== undefined)
    throw new Error(
      `instance ${existing.metadata.name} cannot be overwritten: its set has recreated it, and it has no disk yet; if it waits for a lost volume, run "muster backup restore" without a selection`,
    );
  if (existing.status?.imageDigest === undefined) fail('it has no disk yet');
  if (existing.spec.ephemeral === true) fail('it is ephemeral, so stopping it would delete it');
  if (instanceType(existing.spec) !== instanceType(spec)) fail(`it is a ${instanceType(existing.spec)}`);
  if ((before?.privileged ?? false) !== (after?.privileged ?? false))
    fail('only one of the two is privileged');
  const set = findOwningSet(existing);
  if (set !== undefined)
    return { spec: existing.spec, notes: [`it keeps the spec that set ${set.name} gave it`] };
  if (keepsSpec === true) return { spec: existing.spec, notes: [] };
  const { image, from, placement, rebuild, rebuildOnImageUpdate, renamedFrom, restore, moveToPool } =
    existing.spec;
  const fixed = { image, from, placement, rebuild, rebuildOnImageUpdate, renamedFrom, restore, moveToPool };
  const security = existing.spec.security?.protectedFromDeletion === true && {
    ...spec.security,
    protectedFromDeletion: true,
  };
  // An instance is often stopped only to be deleted, and an undo must not stop its successor.
  const { running } = request.trashItem !== undefined && wantsRunning(existing.spec) ? existing.spec : spec;
  const { ephemeral, expiresAt } = existing.spec;
  return {
    spec: { ...spec, ...fixed, running, ephemeral, expiresAt, ...(security && { security }) },
    notes: [],
  };
}

function checkReferences(
  facts: RestorePlanFacts,
  name: string,
  spec: InstanceSpec,
  available: readonly KubernetesObject[],
): void {
  const expanded = expandWithExistingProfiles({ spec }, (profile) =>
    findObject(available, profiles, profile),
  );
  const { namespace, request } = facts;
  const whole = {
    ...spec,
    ...expanded,
    profiles: instanceProfiles(spec),
    devices: Object.fromEntries(expanded.devices),
  };
  const instance = { kind: instances.kind, metadata: { namespace }, spec: whole };
  const missing = listMissingDependencies(instance, indexReferenceTargets(facts, available));
  if (missing.length > 0)
    throw new Error(
      `instance ${name} needs what namespace ${namespace} lacks: ${missing.join(', ')}; create that first${request.trashItem === undefined ? ', or restore the whole namespace' : ''}`,
    );
}

function buildMetadata(
  facts: RestorePlanFacts,
  original: Instance,
  name: string,
  cloudInit: InstanceCloudInit,
): ObjectMeta {
  const { request, namespace } = facts;
  const { labels: carried = {}, annotations } = buildRestoredDiskMetadata(facts, original, name);
  // It gets this label last, because its set would adopt it at once.
  const { [instanceSetLabel]: _set, ...labels } = carried;
  const keepsId = name === original.metadata.name || request.isolated === true;
  return {
    name,
    namespace,
    labels: request.isolated === true ? {} : labels,
    annotations: {
      ...(keepsId && keepCloudInitId(original, cloudInit)),
      ...annotations,
      [restoredFromAnnotation]: original.metadata.name,
    },
  };
}
