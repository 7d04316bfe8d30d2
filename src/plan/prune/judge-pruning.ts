import { namespaces } from '../../api/builtin.ts';
import { images, profiles } from '../../api/generated/resources.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import { defaultNamespace } from '../../api/names.ts';
import type { Effect } from '../../api/plan.ts';
import { findRemovalRule } from '../../api/removal/find-removal-rule.ts';
import { viewStore, type StoreView } from '../../apiserver/admission/store-view.ts';
import { valueAt } from '../../base/json-object.ts';
import type { StoreReader } from '../../consensus/store/store.ts';
import { formatRef, keyOfObject, refOf, type ObjectRef } from '../../manifests/object-ref.ts';
import { listRemovedObjects } from '../../manifests/plan-directory.ts';
import type { PruneJudge, PruneRequest, Retention } from '../../manifests/prune-judge.ts';
import { sourceOf } from '../../manifests/source-of.ts';
import { isDeleting } from '../../reconcilers/finalizers.ts';
import { Dependents } from './dependents.ts';
import { describeDependentLoss, describeLoss } from './describe-loss.ts';
import { findExemption, findOwnRetention, isLossAccepted } from './find-own-retention.ts';
import { listHolds, type Hold } from './list-holds.ts';
import { listLimited } from './list-limited.ts';
import { indexNeeds } from './list-needs.ts';

/** A removed object that its own state does not keep. */
interface Candidate {
  readonly object: KubernetesObject;
  /** The objects that would be deleted with it. */
  readonly dependents: readonly KubernetesObject[];
  readonly holds: readonly Hold[];
}

/** Decides which of the objects that have left the manifests are deleted, and in which order. It writes nothing. */
export class PruningJudgement implements PruneJudge {
  readonly objects: readonly KubernetesObject[];
  readonly #store: StoreReader;
  readonly #view: StoreView;
  readonly #request: PruneRequest;
  readonly #declared: ReadonlySet<string>;
  readonly #removed = new Map<string, KubernetesObject>();
  readonly #kept = new Map<string, Retention>();
  readonly #candidates = new Map<string, Candidate>();
  /** By object, the candidates whose deletion deletes it, including itself. */
  readonly #deletedBy = new Map<string, string[]>();

  constructor(store: StoreReader, request: PruneRequest) {
    this.#store = store;
    this.#view = viewStore(store);
    this.#request = request;
    this.#declared = new Set([...request.after.values()].flat().map(formatRef));
    const missing = request.unapplied?.filter((ref) => this.#read(ref, this.#view) === undefined);
    const missingKinds = new Set(missing?.map(({ kind }) => kind));
    const inputs = { ...request, view: this.#view, declared: this.#declared, missingKinds };
    for (const ref of listRemovedObjects(request.before, this.#declared)) {
      const live = this.#read(ref, this.#view);
      // Another source or a user may have taken it over.
      if (live === undefined || sourceOf(live) !== request.source || isDeleting(live.metadata)) continue;
      this.#removed.set(formatRef(ref), live);
      const retention = findOwnRetention(inputs, live);
      if (retention !== undefined) this.#kept.set(formatRef(ref), retention);
    }
    this.#findCandidates();
    this.#keepHeld();
    this.objects = this.#sortHoldersFirst();
  }

  findRetention(object: KubernetesObject): Retention | undefined {
    const key = keyOfObject(object);
    const retention = this.#kept.get(key);
    const other = retention && this.#findDeleter(key);
    return other ? { reason: 'Waiting', other, describe: (name) => `it is deleted with ${name}` } : retention;
  }

  findBlocker(object: KubernetesObject): KubernetesObject | undefined {
    const now = viewStore(this.#store);
    return this.#candidates
      .get(keyOfObject(object))
      ?.holds.find(({ holder, isBlocking }) => isBlocking && this.#read(refOf(holder), now) !== undefined)
      ?.holder;
  }

  keep(object: KubernetesObject, retention: Retention): void {
    this.#kept.set(keyOfObject(object), retention);
    this.#keepHeld();
  }

  #findCandidates(): void {
    const open = [...this.#removed].filter(([key]) => !this.#kept.has(key));
    if (open.length === 0) return;
    const uids = new Set(open.map(([, { metadata }]) => metadata.uid));
    const finder = new Dependents(this.#store, this.#request.kinds.list());
    const inputs = {
      view: this.#view,
      needs: indexNeeds(this.#view, findScope(open.map(([, object]) => object))),
      removed: this.#removed,
      isDeclared: (one: KubernetesObject): boolean =>
        [refOf(one), ...listOwners(one)].some((ref) => this.#declared.has(formatRef(ref))),
    };
    for (const [key, object] of open) {
      const dependents = finder.listAll(object, (uid) => uids.has(uid));
      this.#candidates.set(key, { object, dependents, holds: listHolds(object, dependents, inputs) });
      for (const gone of [key, ...dependents.map(keyOfObject)])
        this.#deletedBy.set(gone, [...(this.#deletedBy.get(gone) ?? []), key]);
      const other = isLossAccepted(this.#request, object) ? undefined : this.#findLost(object, dependents);
      if (other === undefined) continue;
      const describe = (name: string): string =>
        `${name} would be deleted with it, and a revert would not bring that back`;
      this.#kept.set(key, { reason: 'HoldsState', other, describe });
    }
  }

  /** Returns a dependent whose state would be lost. Only disks outweigh a revocation. */
  #findLost(object: KubernetesObject, dependents: readonly KubernetesObject[]): KubernetesObject | undefined {
    const isRevocation = findRemovalRule(object)?.holds === 'access';
    return dependents.find((one) => {
      if (isDeleting(one.metadata) || (isRevocation && findRemovalRule(one)?.holds !== 'data')) return false;
      return (
        (this.#removed.has(keyOfObject(one)) ? describeLoss(one) : describeDependentLoss(one)) !== undefined
      );
    });
  }

  /** Repeats until nothing changes, because an object that is kept holds others in turn. */
  #keepHeld(): void {
    for (let count = -1; count !== this.#kept.size;) {
      count = this.#kept.size;
      for (const [key, candidate] of this.#candidates) {
        const retention = this.#kept.has(key) ? undefined : this.#findHold(candidate);
        if (retention !== undefined) this.#kept.set(key, retention);
      }
    }
  }

  #findHold(candidate: Candidate): Retention | undefined {
    const hold = candidate.holds.find(({ holder }) => this.#stays(holder));
    const other = hold?.holder ?? candidate.dependents.find((one) => this.#mustOutlive(one));
    if (other === undefined) return undefined;
    const describe = (name: string): string => {
      if (hold === undefined) return `${name} would be deleted with it`;
      return hold.reason === 'Limit' ? `it applies to ${name}` : `${name} uses it`;
    };
    return {
      reason: hold?.reason ?? 'InUse',
      other,
      describe,
      later: this.#findLaterEffect(candidate, hold),
    };
  }

  /** The deletion follows in a sync that nobody approves, so the commit's plan has to show its harm. */
  #findLaterEffect({ object, dependents }: Candidate, hold: Hold | undefined): Effect | undefined {
    // A rename passes the disk on.
    if (valueAt(hold?.holder, ['spec', 'renamedFrom']) === object.metadata.name) return undefined;
    const holds = findRemovalRule(object)?.holds;
    const isLost = holds !== 'request' && describeLoss(object) !== undefined;
    if (isLost || this.#findLost(object, dependents) !== undefined)
      return { type: 'Erase', message: 'it is deleted with its data once nothing relies on it' };
    const outlasts = (one: KubernetesObject): boolean =>
      !this.#removed.has(keyOfObject(one)) && (one.kind === namespaces.kind || hold?.reason === 'InUse');
    return listLimited(object, this.#view).some(outlasts)
      ? { type: 'AtRisk', message: 'its limits are lifted once nothing relies on it' }
      : undefined;
  }

  /** Whether the object must not be deleted with its owner or its namespace, even where a loss is accepted. */
  #mustOutlive(object: KubernetesObject): boolean {
    const key = keyOfObject(object);
    if (this.#declared.has(key) || object.metadata.uid === this.#request.repository?.metadata.uid)
      return true;
    if (!this.#removed.has(key)) return false;
    return findExemption(this.#request, object) !== undefined || this.#kept.get(key)?.reason === 'NotDeleted';
  }

  #stays(object: KubernetesObject): boolean {
    return !this.#isEnding(object) && this.#findDeleter(keyOfObject(object)) === undefined;
  }

  #findDeleter(key: string): KubernetesObject | undefined {
    const deleter = this.#deletedBy.get(key)?.find((one) => !this.#kept.has(one));
    return deleter === undefined ? undefined : this.#removed.get(deleter);
  }

  /** Also true for an object that the garbage collector or the deletion of its namespace has yet to reach. */
  #isEnding(object: KubernetesObject): boolean {
    const home = this.#view.get(namespaces, { name: object.metadata.namespace ?? '' });
    if (isDeleting(object.metadata) || (home !== undefined && isDeleting(home.metadata))) return true;
    const owners = listOwners(object);
    const isGone = (ref: ObjectRef): boolean =>
      this.#request.kinds.find(ref) !== undefined && this.#read(ref, this.#view) === undefined;
    return owners.length > 0 && owners.every(isGone);
  }

  /** If a holder cannot be deleted, what it holds is then still there to be kept. */
  #sortHoldersFirst(): readonly KubernetesObject[] {
    const seen = new Set<string>();
    const sorted: KubernetesObject[] = [];
    const visit = (key: string): void => {
      const object = this.#removed.get(key);
      if (object === undefined || seen.has(key)) return;
      seen.add(key);
      for (const { holder } of this.#candidates.get(key)?.holds ?? [])
        for (const deleter of this.#deletedBy.get(keyOfObject(holder)) ?? []) visit(deleter);
      sorted.push(object);
    };
    for (const key of this.#removed.keys()) visit(key);
    return sorted;
  }

  #read(ref: ObjectRef, view: StoreView): KubernetesObject | undefined {
    const resource = this.#request.kinds.find(ref);
    // The objects of a kind that no longer exists were deleted with it.
    const live = resource && view.get(resource, resource.namespaced ? ref : { name: ref.name });
    // A user's kind may be stored in a version that is not served.
    return live && { ...live, apiVersion: ref.apiVersion };
  }
}

function listOwners({
  metadata: { namespace, ownerReferences = [] },
}: KubernetesObject): readonly ObjectRef[] {
  return ownerReferences.map(({ apiVersion, kind, name }) => ({
    apiVersion,
    kind,
    name,
    ...(namespace !== undefined && { namespace }),
  }));
}

/** Returns the namespaces whose objects can need these, or undefined for all. */
function findScope(objects: readonly KubernetesObject[]): ReadonlySet<string> | undefined {
  const isShared = ({ kind, metadata: { namespace } }: KubernetesObject): boolean =>
    namespace === undefined ||
    (namespace === defaultNamespace && [images.kind, profiles.kind].includes(kind));
  return objects.some(isShared)
    ? undefined
    : new Set(objects.flatMap(({ metadata }) => metadata.namespace ?? []));
}
