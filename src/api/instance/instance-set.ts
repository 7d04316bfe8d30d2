import { compareText } from '../../base/compare-text.ts';
import { isJsonObject } from '../../base/json-object.ts';
import { sha256Hex } from '../../base/sha256-hex.ts';
import type { Instance, InstanceSpec } from '../generated/instance.ts';
import type { InstanceSet } from '../generated/instance-set.ts';
import { instances, instanceSets, storageVolumes } from '../generated/resources.ts';
import type { StorageVolume } from '../generated/storage-volume.ts';
import type { OwnerReference } from '../meta.ts';
import { defaultNamespace } from '../names.ts';
import { hasDisposableDisks, instanceSetLabel, restartedAnnotation, templateHashLabel } from './set-marks.ts';

/** Names are derived from the ordinal, so that a replica cannot be created twice. */
export function nameReplica({ metadata }: InstanceSet, ordinal: number): string {
  return `${metadata.name}-${ordinal}`;
}

export function buildReplica(set: InstanceSet, name: string): Instance {
  const { name: setName, namespace = defaultNamespace, uid = '' } = set.metadata;
  const { apiVersion, kind } = instanceSets;
  const { template, restartedAt } = set.spec;
  return {
    apiVersion,
    kind: instances.kind,
    metadata: {
      name,
      namespace,
      labels: {
        ...template.metadata?.labels,
        [instanceSetLabel]: setName,
        [templateHashLabel]: hashTemplate(set),
      },
      ...(restartedAt !== undefined && { annotations: { [restartedAnnotation]: restartedAt } }),
      ownerReferences: [{ apiVersion, kind, name: setName, uid, controller: true, blockOwnerDeletion: true }],
    },
    spec: withClaims(set, template.spec, name), // admission has checked it against the schema of Instances
  };
}

/** The volumes of one replica. They have no owner, so that they outlive it and the set. */
export function buildVolumes({ metadata, spec }: InstanceSet, replica: string): readonly StorageVolume[] {
  return (spec.volumeClaimTemplates ?? []).map((claim) => ({
    apiVersion: storageVolumes.apiVersion,
    kind: storageVolumes.kind,
    metadata: {
      name: nameVolume(claim.metadata.name, replica),
      namespace: metadata.namespace ?? defaultNamespace,
      labels: { [instanceSetLabel]: metadata.name },
    },
    spec: {
      pool: claim.spec.pool,
      ...(claim.spec.size !== undefined && { size: claim.spec.size }),
      ...(claim.spec.contentType !== undefined && { contentType: claim.spec.contentType }),
    },
  }));
}

function nameVolume(claim: string, replica: string): string {
  return `${claim}-${replica}`;
}

function withClaims(set: InstanceSet, spec: InstanceSpec, replica: string): InstanceSpec {
  const claims = (set.spec.volumeClaimTemplates ?? []).map(({ metadata }) => metadata.name);
  if (claims.length === 0) return spec;
  const copy = structuredClone(spec);
  for (const { disk } of Object.values(copy.devices ?? {}))
    if (disk?.volume !== undefined && claims.includes(disk.volume))
      disk.volume = nameVolume(disk.volume, replica);
  return copy;
}

/** Returns the set with the template that has this hash, or undefined if the set's history has no such template. */
export function withTemplateRevision(set: InstanceSet, hash: string | undefined): InstanceSet | undefined {
  const found = set.status?.revisions?.find((revision) => revision.hash === hash);
  if (found === undefined) return hash === hashTemplate(set) ? set : undefined;
  const template = found.template as unknown as InstanceSet['spec']['template']; // it is a stored copy of spec.template
  return { ...set, spec: { ...set.spec, template } };
}

export function readTemplateHash({ metadata }: Instance): string | undefined {
  return metadata.labels?.[templateHashLabel];
}

export const sameTemplateAnnotation = 'muster.dev/same-template';

/** Returns the version of the set's template. A template that has only followed a rename keeps its former version. */
export function hashTemplate(set: InstanceSet): string {
  return findVersion(set, set.spec.template);
}

/** Returns the metadata with which each template of `renamed` has the version that it has in `set`. */
export function keepTemplateHashes(set: InstanceSet, renamed: InstanceSet): InstanceSet['metadata'] {
  const versions = listTemplates(set).map((template) => findVersion(set, template));
  const pairs = [
    // The first pair counts, so the present template keeps its version even if it now equals an earlier one.
    ...listTemplates(renamed).map((template, index) => [digestTemplate(template), versions[index]]),
    // Git may still apply a template with any of the former names.
    ...listHashPairs(set).filter(([, version = '']) => versions.includes(version)),
  ];
  const texts = new Set(pairs.map((pair) => pair.join('=')));
  return {
    ...set.metadata,
    annotations: { ...set.metadata.annotations, [sameTemplateAnnotation]: [...texts].join() },
  };
}

/** Returns the annotation with which the set's template is a new version, although it only differs by a former name. */
export function buildNewRevisionAnnotation(set: InstanceSet): string {
  const version = sha256Hex(JSON.stringify(set.metadata)).slice(0, 10);
  return [[digestTemplate(set.spec.template), version], ...listHashPairs(set)]
    .map((pair) => pair.join('='))
    .join();
}

type Template = InstanceSet['spec']['template'];

function listTemplates({ spec, status }: InstanceSet): readonly Template[] {
  return [spec.template, ...(status?.revisions ?? []).map(({ template }) => template as unknown as Template)]; // stored copies
}

function listHashPairs({ metadata }: InstanceSet): readonly string[][] {
  const pairs = metadata.annotations?.[sameTemplateAnnotation]?.match(/[\da-f]{10}=[\da-f]{10}/g);
  return pairs?.map((pair) => pair.split('=')) ?? [];
}

function findVersion(set: InstanceSet, template: Template): string {
  const digest = digestTemplate(template);
  return listHashPairs(set).find(([own]) => own === digest)?.[1] ?? digest;
}

/**
 * Hashes a template. A changed hash replaces every replica and its disk, so key order must not matter, and this
 * function must never change.
 */
function digestTemplate(template: Template): string {
  const text = JSON.stringify([template.metadata?.labels ?? {}, template.spec], (_key, value: unknown) =>
    isJsonObject(value)
      ? Object.fromEntries(Object.entries(value).toSorted(([a], [b]) => compareText(a, b)))
      : value,
  );
  return sha256Hex(text).slice(0, 10);
}

export function findOwningSet({ metadata }: Instance): OwnerReference | undefined {
  return metadata.ownerReferences?.find(
    ({ kind, controller }) => kind === instanceSets.kind && controller === true,
  );
}

/**
 * Returns the instance as a replica if the set adopts it: it has a replica's name, the set's label and no controller.
 * An orphaning deletion and a restore leave such instances. Unlike a StatefulSet, a set does not adopt an instance that
 * it would delete at once, because an adoption follows no write by a user, who would therefore get no Warning.
 */
export function asAdoptedReplica(set: InstanceSet, orphan: Instance): Instance | undefined {
  const { name, labels, ownerReferences = [], deletionTimestamp } = orphan.metadata;
  if (labels?.[instanceSetLabel] !== set.metadata.name || deletionTimestamp !== undefined) return undefined;
  if (!hasReplica(set, name) || ownerReferences.some(({ controller }) => controller === true))
    return undefined;
  const isReplacing = hasDisposableDisks(set.spec) && set.spec.paused !== true;
  if (isReplacing && readTemplateHash(orphan) !== hashTemplate(set)) return undefined;
  const owners = [...ownerReferences, ...(buildReplica(set, name).metadata.ownerReferences ?? [])];
  return { ...orphan, metadata: { ...orphan.metadata, ownerReferences: owners } };
}

/** Whether the name is that of one of the set's `spec.replicas` replicas. */
export function hasReplica(set: InstanceSet, name: string): boolean {
  const ordinal = Number(/\d+$/.exec(name)?.[0]);
  return ordinal < set.spec.replicas && nameReplica(set, ordinal) === name;
}
