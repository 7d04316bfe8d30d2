import { isApiError } from '../../api/api-error.ts';
import { namespaces } from '../../api/builtin.ts';
import { withoutTemporaryLabel } from '../../api/capture/build-capture.ts';
import type { Instance } from '../../api/generated/instance.ts';
import type { Profile } from '../../api/generated/profile.ts';
import { instances, profiles } from '../../api/generated/resources.ts';
import type { SnapshotOf } from '../../api/generated/snapshot.ts';
import type { TransferSpec } from '../../api/generated/transfer.ts';
import { readReplicaState, type ReplicaState } from '../../api/link/replica.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import { transferManager } from '../../api/names.ts';
import type { Resource } from '../../api/resource.ts';
import { snapshotSources } from '../../api/storage/snapshot-source.ts';
import {
  isInstance,
  mapVolumesToInstances,
  type InstanceOrVolume,
  type SourceNamespaceObjects,
} from '../../reconcilers/transfer/evaluate-plan.ts';
import {
  findInstanceSpecSizeProblem,
  findTotalSpecSizeProblem,
  findProfileSpecSizeProblem,
  findMalformedMapProblem,
} from '../../reconcilers/transfer/evaluate-weight.ts';
import type { ClusterApi, DeleteOptions, ListOptions } from '../../runtime/cluster-api.ts';
import { mergeDiff } from '../../runtime/commit.ts';

/** The API clients of a transfer. Neither has a controller's permissions. */
export interface TransferClients {
  readonly own: ClusterApi;
  /** Returns a client for the linked cluster, authenticated as the link. */
  readonly linked: (link: string) => ClusterApi;
}

/** Access to one namespace of one cluster, for one pass. Names from the other side cannot reach outside that namespace. */
export class TransferEndpoint {
  /** The side's location for messages: "here", "in namespace shop" or "in cluster paris". */
  readonly where: string;
  readonly #api: ClusterApi;
  readonly #isLinked: boolean;
  readonly #namespace: string;
  readonly #signal: AbortSignal;

  constructor(
    clusters: TransferClients,
    link: string | undefined,
    namespace: string,
    signal: AbortSignal,
    isLocalTarget = false,
  ) {
    const local = isLocalTarget ? `in namespace ${namespace}` : 'here';
    this.where = link === undefined ? local : `in cluster ${link}`;
    this.#api = link === undefined ? clusters.own : clusters.linked(link);
    this.#isLinked = link !== undefined;
    this.#namespace = namespace;
    this.#signal = signal;
  }

  async get<T extends KubernetesObject>(resource: Resource<T>, name: string): Promise<T | undefined> {
    const found = await this.#ask(
      this.#api.get(resource, { namespace: this.#namespace, name }, this.#signal),
    );
    this.#refuse(findMalformedMapProblem(found));
    return found;
  }

  async getDisk({ kind, name }: SnapshotOf): Promise<InstanceOrVolume | undefined> {
    const found = await this.get<InstanceOrVolume>(snapshotSources[kind], name);
    if (found !== undefined && kind === 'Instance')
      this.#refuse(findInstanceSpecSizeProblem(found as Instance)); // the requested kind
    // Use the requested kind and name, whatever the response claims.
    return found && { ...found, kind, metadata: { ...found.metadata, name } };
  }

  async list<T extends KubernetesObject>(
    resource: Resource<T>,
    selectors: Pick<ListOptions, 'fieldSelector' | 'labelSelector'> = {},
  ): Promise<readonly T[]> {
    const options = { ...selectors, namespace: this.#namespace };
    const { items } = await this.#ask(this.#api.list(resource, options, this.#signal));
    for (const item of items) this.#refuse(findMalformedMapProblem(item));
    return items;
  }

  async readProfiles(): Promise<(name: string) => Profile | undefined> {
    const all = new Map((await this.list(profiles)).map((profile) => [profile.metadata.name, profile]));
    for (const profile of all.values()) this.#refuse(findProfileSpecSizeProblem(profile));
    return (name) => all.get(name);
  }

  async readOrigin(): Promise<SourceNamespaceObjects> {
    const origin = { instances: await this.list(instances), getProfile: await this.readProfiles() };
    this.#refuse(findTotalSpecSizeProblem(origin));
    return origin;
  }

  /**
   * Reads the profiles and instances that affect the transfer of one disk. Every transfer of a replicator calls this, so all
   * instances are listed only if a volume is moved.
   */
  async readOriginOf(
    disk: InstanceOrVolume | undefined,
    { mode }: Pick<TransferSpec, 'mode'>,
  ): Promise<SourceNamespaceObjects> {
    const own = disk !== undefined && isInstance(disk) ? [disk] : [];
    const alone = { instances: own, getProfile: await this.readProfiles() };
    if (mode !== 'Move' || disk === undefined || (own.length > 0 && mapVolumesToInstances(alone).size === 0))
      return alone;
    const others = (await this.list(instances)).filter(
      ({ metadata }) => metadata.name !== own[0]?.metadata.name,
    );
    const origin = { ...alone, instances: [...own, ...others] };
    this.#refuse(findTotalSpecSizeProblem(origin));
    return origin;
  }

  async readState(): Promise<ReplicaState> {
    const namespace = await this.#ask(this.#api.get(namespaces, { name: this.#namespace }, this.#signal));
    if (namespace === undefined) throw new Error(`there is no namespace ${this.#namespace} ${this.where}`);
    return readReplicaState(namespace);
  }

  create<T extends KubernetesObject>(
    resource: Resource<T>,
    object: Omit<T, 'apiVersion' | 'kind'>,
  ): Promise<T> {
    const { apiVersion, kind } = resource;
    // The other cluster decides what its quotas leave out. It refuses this label from a link that may only read.
    const given = this.#isLinked ? withoutTemporaryLabel(object.metadata) : object.metadata;
    const metadata = { ...given, namespace: this.#namespace };
    return this.#ask(
      this.#api.create(resource, { ...object, apiVersion, kind, metadata } as T, this.#signal),
    ); // all fields are set
  }

  /** Patches what differs, provided that the object has not changed since it was read. */
  async change<T extends KubernetesObject>(resource: Resource<T>, stored: T, draft: T): Promise<void> {
    const patch = mergeDiff(stored, draft) as Partial<T> | undefined; // a diff of two objects is an object
    if (patch === undefined) return;
    const { name, resourceVersion } = stored.metadata;
    const body = { ...patch, metadata: { ...patch.metadata, resourceVersion } };
    const place = { namespace: this.#namespace, name };
    await this.#ask(
      this.#api.mergePatch(resource, place, body, { fieldManager: transferManager }, this.#signal),
    );
  }

  changeDisk(stored: InstanceOrVolume, draft: InstanceOrVolume): Promise<void> {
    return this.change(resourceOf(stored), stored, draft);
  }

  /** Deletes the object. `requestedBy` names the user for the audit log; a linked cluster logs the link instead. */
  async delete<T extends KubernetesObject>(
    resource: Resource<T>,
    { metadata }: T,
    requestedBy: string | undefined,
    tombstone?: DeleteOptions['tombstone'],
  ): Promise<void> {
    const { name, uid = '', deletionTimestamp } = metadata;
    if (deletionTimestamp !== undefined) return;
    await this.#ask(
      this.#api.delete(
        resource,
        { namespace: this.#namespace, name },
        { uid, requestedBy, tombstone },
        this.#signal,
      ),
    );
  }

  #refuse(problem: string | undefined): void {
    if (problem !== undefined) throw new Error(`${problem} ${this.where}`);
  }

  /** Wraps errors with the side's location, so that users know which side failed. */
  async #ask<T>(answer: Promise<T>): Promise<T> {
    try {
      return await answer;
    } catch (error) {
      if (isApiError(error, 'AlreadyExists', 'Conflict')) throw error;
      throw new Error(this.where, { cause: error });
    }
  }
}

export function resourceOf({ kind }: InstanceOrVolume): Resource<InstanceOrVolume> {
  return snapshotSources[kind === 'Instance' ? 'Instance' : 'StorageVolume'];
}
