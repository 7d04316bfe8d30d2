import { isDeepStrictEqual } from 'node:util';
import { apiError, isApiError } from '../../api/api-error.ts';
import type { InstanceSet } from '../../api/generated/instance-set.ts';
import type { Instance } from '../../api/generated/instance.ts';
import { instances, instanceSets, storageVolumes } from '../../api/generated/resources.ts';
import { findOwningSet, asAdoptedReplica } from '../../api/instance/instance-set.ts';
import { retryAnnotation, instanceSetLabel } from '../../api/instance/set-marks.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import { keyOf, resourcePath, type Resource } from '../../api/resource.ts';
import { isProtectedFromDeletion } from '../../apiserver/admission/protection.ts';
import { storedBytesInclude } from '../../apiserver/builtin-controllers/ownership-index.ts';
import { prefixOf } from '../../apiserver/registry/storage-key.ts';
import { decodeStoredJson } from '../../apiserver/schema/decode-json.ts';
import { isDeleting } from '../../reconcilers/finalizers.ts';
import { planReplicas } from '../../reconcilers/instanceset/plan-replicas.ts';
import { mergeDiff } from '../../runtime/commit.ts';
import type { ApiRequest } from '../../runtime/request.ts';
import type { Scenario } from '../scenario.ts';
import { recordDataErasure } from './deletions.ts';
import type { InPlaceUpdates } from './hosts.ts';
import { isRunning, buildRestartEffect } from './instance-effects.ts';
import {
  createMissingReplicas,
  listSetsWithChangedQuota,
  type SendAsController,
} from './refused-replicas.ts';

// The number of replicas is limited, because each is an object in the plan's memory.
const maxReplicas = 10_000;

/** Carries out the end state of each set's rollout. Without `send`, writes skip admission and nothing is created. */
export async function forecastInstanceSetRollouts(
  scenario: Scenario,
  send: SendAsController | undefined,
): Promise<InPlaceUpdates> {
  const inPlace = new Map<string, InstanceSet>();
  const sets = [...listConcernedSets(scenario)];
  // A rollout that waits for a replica which the quota has rejected continues once that replica fits.
  for (const set of listSetsWithChangedQuota(scenario)) {
    if (send === undefined || sets.some((one) => keyOf(one) === keyOf(set))) continue;
    const plan = planReplicas(set, listOwned(scenario, set));
    if (await createMissingReplicas(scenario, set, plan, send)) sets.push(set);
  }
  if (sets.reduce((sum, { spec }) => sum + spec.replicas, 0) > maxReplicas)
    throw apiError(
      'BadRequest',
      `the changed sets have more than ${maxReplicas} replicas together; plan them in parts`,
    );
  for (const set of sets) {
    const writer = new ReplicaWriter(scenario, set, send);
    const plan = planReplicas(asResumed(scenario, set), listOwned(scenario, set));
    for (const instance of plan.remove) await writer.scaleDown(instance);
    for (const { before, after } of plan.scale)
      if (await writer.update(before, after)) inPlace.set(keyOf(after), set);
    for (const { before, after } of plan.replace) await writer.replace(before, after);
    for (const { before, after } of plan.update)
      if (await writer.update(before, after)) inPlace.set(keyOf(after), set);
    for (const instance of plan.restart) scenario.note(instance, buildRestartEffect('the rollout'), set);
    for (const volume of plan.volumes)
      if (scenario.viewAfter().get(storageVolumes, volume.metadata) === undefined)
        await writer.create(storageVolumes, volume);
    for (const instance of plan.create) await writer.create(instances, instance);
    for (const instance of plan.surge) await writer.surge(instance);
  }
  return inPlace;
}

/**
 * Plans a template change of a paused set as if the set were resumed. The resume is often in no manifest, so no plan
 * would otherwise show the change's effects.
 */
function asResumed({ before }: Scenario, set: InstanceSet): InstanceSet {
  const isKept = isDeepStrictEqual(before.get(instanceSets, set.metadata)?.spec.template, set.spec.template);
  return isKept ? set : { ...set, spec: { ...set.spec, paused: false } };
}

/** The sets whose spec is written, and those with a replica that is deleted, or gets other labels or owners. */
function listConcernedSets(scenario: Scenario): readonly InstanceSet[] {
  const view = scenario.viewAfter();
  const written = scenario
    .listTransitions(instanceSets)
    .flatMap(({ before, after }) =>
      isDeepStrictEqual(before && readRequest(before), after && readRequest(after)) ? [] : (after ?? []),
    );
  const owners = scenario.listTransitions(instances).flatMap(({ before, after }) => {
    if (before === undefined || isDeepStrictEqual(readMembership(before), after && readMembership(after)))
      return [];
    const name = findOwningSet(after ?? before)?.name;
    return (name && view.get(instanceSets, { ...before.metadata, name })) || [];
  });
  const byKey = new Map([...written, ...owners].map((set) => [keyOf(set), set]));
  return [...byKey.values()].filter(({ metadata }) => !isDeleting(metadata));
}

function readRequest({ metadata, spec }: InstanceSet): object {
  return { spec, retry: metadata.annotations?.[retryAnnotation] };
}

function readMembership({ metadata: { labels, ownerReferences } }: Instance): object {
  return { labels, ownerReferences };
}

/** Returns the instances that the InstanceSet owns, including those that it would adopt. */
function listOwned({ store }: Scenario, set: InstanceSet): readonly Instance[] {
  const { namespace = '', name, uid = '' } = set.metadata;
  return store
    .range(`${prefixOf(instances)}${namespace}/`)
    .entries.filter(
      (entry) =>
        storedBytesInclude(entry, uid) || storedBytesInclude(entry, `"${instanceSetLabel}":"${name}"`),
    )
    .map(({ value }) => decodeStoredJson(value) as Instance) // validated when written
    .map((instance) => asAdoptedReplica(set, instance) ?? instance)
    .filter((instance) => findOwningSet(instance)?.uid === uid && !isDeleting(instance.metadata));
}

/** Simulates the writes of one set's controller, and records their effects or rejections. */
class ReplicaWriter {
  readonly #scenario: Scenario;
  readonly #set: InstanceSet;
  readonly #send: SendAsController | undefined;

  constructor(scenario: Scenario, set: InstanceSet, send: SendAsController | undefined) {
    this.#scenario = scenario;
    this.#set = set;
    this.#send = send;
  }

  async create<T extends KubernetesObject>(resource: Resource<T>, object: T): Promise<void> {
    const { metadata } = object;
    if (this.#send === undefined) return;
    // A replica that is being deleted is gone before the controller creates it again.
    const namesake = this.#scenario.viewAfter().get(resource, metadata);
    if (namesake !== undefined && isDeleting(namesake.metadata)) this.#scenario.remove(resource, metadata);
    const path = resourcePath(resource, { namespace: metadata.namespace ?? '' });
    if (await this.#try(object, { method: 'POST', path, body: object }))
      this.#scenario.note(object, { type: 'Create', message: 'created' }, this.#set);
  }

  /** A surge replica counts against quotas and capacity in addition to the others. */
  async surge(instance: Instance): Promise<void> {
    if (
      this.#send === undefined ||
      this.#scenario.viewAfter().get(instances, instance.metadata) !== undefined
    )
      return;
    await this.create(instances, instance);
    if (this.#scenario.isWritten(instances, instance.metadata))
      this.#scenario.note(
        instance,
        { type: 'Delete', message: 'deleted again when the rollout is complete' },
        this.#set,
      );
  }

  async scaleDown(instance: Instance): Promise<void> {
    if (!(await this.#remove(instance))) return;
    this.#scenario.note(instance, { type: 'Delete', message: 'the set is scaled down' }, this.#set);
    recordDataErasure(this.#scenario, instance, this.#set);
  }

  async replace(before: Instance, after: Instance): Promise<void> {
    if (!(await this.#remove(before))) return;
    const when = this.#set.spec.paused === true ? ' when the set is resumed' : '';
    const message = `the root disk and its snapshots are erased, because the replica is replaced${when}`;
    if (before.status?.member !== undefined) this.#scenario.noteErasure(before, message, this.#set);
    if (isRunning(before)) this.#scenario.note(before, buildRestartEffect('the rollout'), this.#set);
    await this.create(instances, after);
  }

  async #remove(instance: Instance): Promise<boolean> {
    // Without `send` the write skips admission, so this case has to be checked here.
    if (this.#send === undefined && isProtectedFromDeletion(instance, this.#scenario.store)) return false;
    const isAccepted = await this.#try(instance, {
      method: 'DELETE',
      path: resourcePath(instances, instance.metadata),
    });
    if (isAccepted) this.#scenario.remove(instances, instance.metadata);
    return isAccepted;
  }

  update(before: Instance, after: Instance): Promise<boolean> {
    if (this.#send === undefined) this.#scenario.put(instances, { ...after, status: before.status ?? {} });
    const [from, to] = [before, after].map(({ metadata: { labels }, spec }) => ({
      metadata: { labels },
      spec,
    }));
    return this.#try(after, {
      method: 'PATCH',
      path: resourcePath(instances, after.metadata),
      contentType: 'application/merge-patch+json',
      body: mergeDiff(from, to) ?? {},
    });
  }

  async #try(object: KubernetesObject, request: ApiRequest): Promise<boolean> {
    try {
      await this.#send?.(request);
      return true;
    } catch (error) {
      if (!isApiError(error)) throw error;
      this.#scenario.note(object, { type: 'Refused', message: error.message }, this.#set);
      return false;
    }
  }
}
