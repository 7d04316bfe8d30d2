import { listChosenServers } from '../../api/cluster/git-servers.ts';
import { clusters, images, instances, storageVolumes } from '../../api/generated/resources.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import { lxdImageMetadataAnnotation } from '../../api/names.ts';
import { findReferences, isDependency } from '../../api/references/find-references.ts';
import { formatKey, keyInNamespaceOf, keyOf } from '../../api/resource.ts';
import { compareText } from '../../base/compare-text.ts';
import { cleanObject, withoutFields } from './clean-object.ts';
import { isSameObject, listInitialObjects, withUnsetDefaults } from './default-objects.ts';
import { createGeneratedFinder } from './find-generated.ts';
import { isKind } from './kind-rules.ts';
import type { ExportItem } from './read-objects.ts';
import { identify, splitByRepository, type RepositorySplit } from './split-by-repository.ts';

export interface Manifest extends ExportItem {
  /** The object as the cluster has it. */
  readonly live: KubernetesObject;
}

export interface ExportPlan {
  readonly manifests: readonly Manifest[];
  readonly repositories: RepositorySplit;
  /** The default objects that this cluster lacks. */
  readonly deletedDefaults: readonly KubernetesObject[];
  /** The Images whose content was uploaded or published, which a manifest would wait for in vain. */
  readonly importedImages: readonly KubernetesObject[];
  /** The instances that no manifest can create, because they have neither an image nor another source. */
  readonly sourceless: readonly KubernetesObject[];
}

/** Decides which objects an export has, and what each manifest says. `defaults` are the release's default manifests. */
export function planExport(items: readonly ExportItem[], defaults: readonly KubernetesObject[]): ExportPlan {
  const all = items.map(({ object }) => object);
  const isGenerated = createGeneratedFinder(all);
  const repositories = splitByRepository(all);
  const ofUsers = items.filter(({ object }) => !isGenerated(object) && !repositories.isLeftOut(object));
  const chosen = ofUsers.filter(({ object }) => !isImported(object));
  const initials = listInitialObjects(
    defaults,
    chosen.map(({ object }) => object),
  );
  const initialOf = new Map(initials.map((object) => [identify(object), object]));
  const imageKeys = new Set(chosen.flatMap(({ object }) => (isKind(object, images) ? [keyOf(object)] : [])));
  const cleaned = chosen.map((item) => ({
    rule: item.rule,
    live: item.object,
    object: withoutServers(withoutUsedOrigin(cleanObject(item), imageKeys), item.object),
  }));
  const isUnusedCache = createCacheFinder(cleaned.map(({ object }) => object));
  const manifests = cleaned
    .filter(({ object }) => !isSameObject(object, initialOf.get(identify(object))) && !isUnusedCache(object))
    .map((one) => ({ ...one, object: withUnsetDefaults(one.object, initialOf.get(identify(one.object))) }))
    .toSorted((left, right) => compareText(identify(left.object), identify(right.object)));
  const present = new Set(all.map(identify));
  return {
    manifests: manifests.filter(({ object }) => !lacksSource(object)),
    sourceless: manifests.map(({ object }) => object).filter(lacksSource),
    importedImages: ofUsers.map(({ object }) => object).filter(isImported),
    deletedDefaults: initials.filter((object) => !present.has(identify(object))),
    repositories,
  };
}

/** An upload names no member, except through LXD's API. A file that a user has put on a member does. */
function isImported(object: KubernetesObject): boolean {
  if (!isKind(object, images)) return false;
  const { file, member, snapshot } = object.spec.source;
  if (file === undefined) return snapshot !== undefined;
  return member === undefined || object.metadata.annotations?.[lxdImageMetadataAnnotation] !== undefined;
}

/** Drops `spec.from`, whose source a new cluster lacks, unless the object is invalid without it. */
function withoutUsedOrigin(object: KubernetesObject, imageKeys: ReadonlySet<string>): KubernetesObject {
  if (isKind(object, instances)) {
    const rest = withoutFields(object, ['spec.from']);
    return object.spec.from?.kind === 'Empty' || lacksSource(rest) ? object : rest;
  }
  if (!isKind(object, storageVolumes)) return object;
  const { from, contentType } = object.spec;
  const hasImage = from?.kind === 'Image' && imageKeys.has(keyInNamespaceOf(object, from.name));
  return hasImage || contentType === 'iso' ? object : withoutFields(object, ['spec.from']);
}

function lacksSource(object: KubernetesObject): boolean {
  if (!isKind(object, instances)) return false;
  const { type, image, from } = object.spec;
  return type !== 'virtual-machine' && image === undefined && from === undefined;
}

/** Drops the entries of `gitServers` that do not count, because a manifest would put them in force. */
function withoutServers(object: KubernetesObject, live: KubernetesObject): KubernetesObject {
  if (!isKind(object, clusters) || !isKind(live, clusters)) return object;
  const gitServers = listChosenServers(live);
  if (gitServers.length === 0) return withoutFields(object, ['spec.gitServers']);
  const cluster = { ...object, spec: { ...object.spec, gitServers } };
  return cluster;
}

function createCacheFinder(objects: readonly KubernetesObject[]): (object: KubernetesObject) => boolean {
  const targets = objects.flatMap((one) =>
    findReferences(one, isDependency).flatMap((found) => found.targets),
  );
  const used = new Set(targets.filter(({ kind }) => kind === images.kind).map(formatKey));
  return (object) => isKind(object, images) && object.spec.cached === true && !used.has(keyOf(object));
}
