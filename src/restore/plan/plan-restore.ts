import { configMaps, namespaces, secrets, type Secret } from '../../api/builtin.ts';
import { hasFeature } from '../../api/cluster/features.ts';
import type { Image } from '../../api/generated/image.ts';
import type { Instance } from '../../api/generated/instance.ts';
import {
  images,
  instances,
  networkForwards,
  networks,
  profiles,
  storageVolumes,
  instanceSets,
} from '../../api/generated/resources.ts';
import type { SnapshotOf } from '../../api/generated/snapshot.ts';
import { expandWithExistingProfiles } from '../../api/instance/expand-instance.ts';
import { keepTemplateHashes } from '../../api/instance/instance-set.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import { defaultProfile, systemNamespace } from '../../api/names.ts';
import { exportedAnnotation } from '../../api/storage/snapshot-content.ts';
import { findObject, kindsAfterDisks, kindsBeforeDisks, selectKind } from '../kinds.ts';
import { describeRestoreSubject, type Item } from '../sources/read-contents.ts';
import { selectRestoredMetadata, buildRestoredObject } from './restored-metadata.ts';
import { nameRestoredInstance, planInstance } from './plan-instance.ts';
import { VolumePlanner } from './plan-volumes.ts';
import {
  findItem,
  isOnline,
  type RestorePlanFacts,
  type PlannedDisk,
  type PlannedImage,
  type RestorePlan,
} from './restore-plan.ts';
import { dropDanglingReferences, indexReferenceTargets, type ReferenceExists } from './restore-references.ts';

/** Decides what a restore creates and overwrites. Throws if the request does not fit the backup or the cluster. */
export function planRestore(facts: RestorePlanFacts): RestorePlan {
  checkRequest(facts);
  const { request, contents, present } = facts;
  const { of } = request;
  const { originals, notes, ...scope } = selectInstances(facts);
  const first = selectDependencies(facts, originals);
  const volumes = new VolumePlanner(facts, new Set(originals.map((one) => nameRestoredInstance(facts, one))));
  const setting = { facts, available: [...first, ...present], volumes };
  const planned = originals.map((original) => planInstance(setting, original));
  for (const volume of selectKind(contents.objects, storageVolumes)) {
    const { name } = volume.metadata;
    const isWanted =
      of.kind === 'Namespace'
        ? findItem(facts, volume) !== undefined
        : of.kind === volume.kind && of.name === name;
    if (isWanted && !volumes.names.has(name)) volumes.planAlone(volume);
  }
  checkDisks(facts, [...volumes.planned, ...planned]);
  const withImages = planImages(facts, planned);
  const isWhole = of.kind === 'Namespace' && request.isolated !== true;
  // Forwards are not restored into another namespace, because the original forwards may still hold their listen addresses.
  const last = (isWhole ? selectMissing(facts, kindsAfterDisks) : []).filter(
    ({ kind }) => kind !== networkForwards.kind || facts.namespace === of.namespace,
  );
  const exists = indexReferenceTargets(facts, [...present, ...contents.objects]);
  const adapted = last.map((one) => adaptOwner(facts, one, exists));
  return {
    first,
    ...withImages,
    volumes: volumes.planned,
    leftAlone: [
      ...scope.leftAlone,
      ...volumes.leftAlone.map((name) => ({ kind: 'StorageVolume', name }) as const),
    ],
    missing: [...scope.missing, ...listMissingVolumes(facts, volumes)],
    last: adapted.map(({ object }) => object),
    notes: [...notes, ...volumes.notes, ...[...planned, ...adapted].flatMap((one) => one.notes)],
  };
}

/** A set's template keeps its version, or its unchanged manifest would replace the restored disks. */
function adaptOwner(facts: RestorePlanFacts, given: KubernetesObject, exists: ReferenceExists) {
  const { object, notes } = dropDanglingReferences(given, exists);
  const [before, after] = selectKind([given, object], instanceSets);
  const metadata =
    before && after && after !== before && hasFeature(facts, 'templateRenames')
      ? keepTemplateHashes(before, after)
      : object.metadata;
  return {
    object: { ...object, metadata },
    notes: notes.map((note) => `${object.kind} ${metadata.name}: ${note}`),
  };
}

function checkRequest(facts: RestorePlanFacts): void {
  const { request, namespace, present } = facts;
  const { of, to = {}, isolated, overwrite, keepVolumes } = request;
  const target = findObject(present, namespaces, namespace);
  const problems = [
    [
      of.kind === 'Namespace' && to.name !== undefined,
      'a namespace gets another name with --target-project, not --as',
    ],
    [
      of.kind === 'StorageVolume' && [keepVolumes, isolated].includes(true),
      '--keep-volumes and --isolated do not apply to a volume',
    ],
    [
      isolated === true && [overwrite, keepVolumes].includes(true),
      'an isolated restore cannot overwrite or attach what exists',
    ],
    [
      of.kind === 'Namespace' && [of.namespace, namespace].includes(systemNamespace),
      `${systemNamespace} is restored only with the whole cluster`,
    ],
    [
      target?.metadata.deletionTimestamp !== undefined,
      `namespace ${namespace} is being deleted; wait until it is gone`,
    ],
    [
      target === undefined && of.kind !== 'Namespace',
      `namespace ${namespace} does not exist; create it, or restore the whole namespace`,
    ],
    [
      to.member !== undefined && !isOnline(facts, to.member),
      `member ${to.member ?? ''} does not exist or is not online`,
    ],
  ] as const;
  const [, problem] = problems.find(([isTrue]) => isTrue) ?? [];
  if (problem !== undefined) throw new Error(problem);
}

function selectInstances(facts: RestorePlanFacts) {
  const { of, overwrite = false } = facts.request;
  const notes: string[] = [];
  const leftAlone: SnapshotOf[] = [];
  const missing: string[] = [];
  const all = selectKind(facts.contents.objects, instances);
  const originals = all.filter((one) => {
    const name = nameRestoredInstance(facts, one);
    const exists = findObject(facts.present, instances, name) !== undefined;
    // Its name belongs to another instance of the backup by now.
    const isDisplaced =
      name === one.metadata.name &&
      all.some((other) => other !== one && nameRestoredInstance(facts, other) === name);
    if (exists && !overwrite && of.kind === 'Instance')
      throw new Error(`instance ${name} already exists; pass --as NEW or --overwrite`);
    if (isDisplaced) {
      missing.push(
        `the earlier instance ${name} is not restored, because another one was renamed to ${name}; rename that first`,
      );
      return false;
    }
    if (exists && !overwrite) notes.push(`instance ${name} exists, and is left as it is`);
    else if (findItem(facts, one) !== undefined) return true;
    else if (isMissing(facts, one))
      missing.push(`instance ${name} is not restored: the backup lacks its disk`);
    else notes.push(`instance ${name} is not restored: the backup lacks its disk`);
    if (exists) leftAlone.push({ kind: 'Instance', name });
    return false;
  });
  return { originals, notes, leftAlone, missing };
}

/** Whether the backup has failed to save this disk. One that its schedule does not select is in no restore's scope. */
function isMissing({ contents }: RestorePlanFacts, { metadata }: KubernetesObject): boolean {
  return contents.missing?.includes(metadata.uid ?? '') === true;
}

function listMissingVolumes(facts: RestorePlanFacts, planner: VolumePlanner): readonly string[] {
  const { contents, present, request } = facts;
  const isNeeded = (name: string): boolean =>
    (request.overwrite === true && request.keepVolumes !== true) ||
    findObject(present, storageVolumes, name) === undefined;
  return (request.of.kind === 'Namespace' ? selectKind(contents.objects, storageVolumes) : [])
    .filter(
      (one) => isMissing(facts, one) && !planner.names.has(one.metadata.name) && isNeeded(one.metadata.name),
    )
    .map(({ metadata }) => `volume ${metadata.name} is not restored: the backup lacks its content`);
}

function selectDependencies(
  facts: RestorePlanFacts,
  originals: readonly Instance[],
): readonly KubernetesObject[] {
  const { request, contents } = facts;
  // When a single instance is restored, `contents` has only the objects that the instance refers to.
  if (request.isolated === true) return selectMissing(facts, [namespaces, configMaps, secrets]);
  if (request.of.kind !== 'Namespace') return [];
  const used = new Set(
    originals
      .flatMap((one) => [
        ...expandWithExistingProfiles(one, (name) =>
          findObject(contents.objects, profiles, name),
        ).devices.values(),
      ])
      .map(({ nic }) => nic?.network),
  );
  return selectMissing(facts, kindsBeforeDisks).filter(
    ({ kind, metadata }) => kind !== networks.kind || used.has(metadata.name),
  );
}

function selectMissing(
  { contents, present, namespace }: RestorePlanFacts,
  kinds: typeof kindsAfterDisks,
): readonly KubernetesObject[] {
  return kinds.flatMap((resource) =>
    selectKind(contents.objects, resource)
      .filter(({ metadata }) => metadata.ownerReferences === undefined)
      .filter((one) => (one as Secret).type !== 'kubernetes.io/service-account-token') // only a Secret has a type
      .map((one) => buildRestoredObject(one, namespace))
      .filter(({ metadata }) => findObject(present, resource, metadata.name) === undefined),
  );
}

/** Whether a namespace gets this object when it is created, so that the restore has to replace it. */
export function comesWithNamespace({ kind, metadata }: KubernetesObject): boolean {
  return kind === profiles.kind && metadata.name === defaultProfile;
}

function checkDisks(facts: RestorePlanFacts, disks: readonly PlannedDisk[]): void {
  const { of, to = {} } = facts.request;
  if (disks.length === 0 && of.kind !== 'Namespace')
    throw new Error(`the backup does not contain ${describeRestoreSubject(of)}`);
  for (const { object, existing, pool, member } of disks) {
    const { name } = object.metadata;
    if (!facts.pools.some(({ metadata }) => metadata.name === pool))
      throw new Error(`${name} needs pool ${pool}, which does not exist; choose one with --storage`);
    if (existing === undefined) continue;
    if (existing.metadata.deletionTimestamp !== undefined)
      throw new Error(`${name} is being deleted; wait until it is gone`);
    if ((to.pool ?? pool) !== pool || (to.member ?? member) !== member)
      throw new Error(
        `${name} is overwritten where it is, in pool ${pool} on ${member ?? ''}; move it first`,
      );
  }
}

/**
 * Plans the Images, which an instance needs even if it has a disk. If no Image is available, the instance's disk serves as one.
 */
function planImages(
  facts: RestorePlanFacts,
  planned: readonly PlannedDisk<Instance>[],
): Pick<RestorePlan, 'images' | 'instances'> {
  const { request, contents, present, namespace } = facts;
  const used = new Set(
    planned.filter(({ existing }) => existing === undefined).map(({ object }) => object.spec.image),
  );
  const wanted = selectKind(contents.objects, images).flatMap((original) => {
    const { name, annotations = {} } = original.metadata;
    const item = findItem(facts, original);
    const isWanted =
      used.has(name) || (request.of.kind === 'Namespace' && !(exportedAnnotation in annotations));
    return item && isWanted && findObject(present, images, name) === undefined
      ? [planImage(facts, original, item)]
      : [];
  });
  const withImages = planned.map((one) => {
    const { object, original, item, existing } = one;
    const { image, type } = object.spec;
    const isThere =
      findObject([...present, ...wanted.map((other) => other.object)], images, image) !== undefined;
    if (
      existing !== undefined ||
      item === undefined ||
      isThere ||
      (image === undefined && type === 'virtual-machine')
    )
      return one;
    const name = `${object.metadata.name}-${item.digest?.slice(7, 15) ?? ''}`;
    const metadata = { name, namespace, annotations: { [exportedAnnotation]: 'true' } };
    const spec = { source: { file: name }, type, expiresAt: original.metadata.creationTimestamp };
    if (findObject(present, images, name) === undefined)
      wanted.push(
        planImage(facts, { apiVersion: images.apiVersion, kind: images.kind, metadata, spec }, item),
      );
    return { ...one, object: { ...object, spec: { ...object.spec, image: name } } };
  });
  return { images: wanted, instances: withImages };
}

/**
 * The image is uploaded like a file. Its remote and expiry are set last, or it would be downloaded, or deleted while unused.
 */
function planImage({ namespace, request }: RestorePlanFacts, original: Image, item: Item): PlannedImage {
  const { apiVersion, kind, metadata } = original;
  const { source, type, description, cached, expiresAt, autoUpdate, digest = null } = original.spec;
  const spec = { source: { file: metadata.name }, digest: item.digest, type, description };
  const isDownloaded = (source.remote ?? source.url) !== undefined && request.isolated !== true;
  return {
    object: { apiVersion, kind, metadata: selectRestoredMetadata(metadata, metadata.name, namespace), spec },
    item,
    specAfterwards: {
      cached,
      expiresAt,
      ...(isDownloaded && { source: { file: null, ...source }, digest, autoUpdate }),
    },
  };
}
