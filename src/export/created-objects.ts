import { ignoreReasons, isApiError } from '../api/api-error.ts';
import { instances } from '../api/generated/resources.ts';
import type { KubernetesObject } from '../api/meta.ts';
import type { Resource } from '../api/resource.ts';
import { valueAt } from '../base/json-object.ts';
import { outlastElection } from '../runtime/outlast-election.ts';
import { poll, read, type Client } from './client.ts';

const deletionMs = 60_000;

/** Creates objects exactly once, even if a response is lost in an election, and can delete them again. */
export class CreatedObjects {
  readonly #client: Client;
  readonly #all: (readonly [Resource<KubernetesObject>, KubernetesObject])[] = [];

  constructor(client: Client) {
    // Requests are not cancelled with the user's signal, because an interrupted create could take effect after the cleanup.
    this.#client = { ...client, signal: client.lasting };
  }

  get isEmpty(): boolean {
    return this.#all.length === 0;
  }

  async create<T extends KubernetesObject>(resource: Resource<T>, wanted: T): Promise<T> {
    const { clusterApi, signal } = this.#client;
    this.#all.push([resource, wanted]);
    try {
      return await outlastElection(() => clusterApi.create(resource, wanted, signal));
    } catch (error) {
      if (isApiError(error, 'ServiceUnavailable', 'Timeout')) throw error;
      // A repeated request is refused if the first one was stored: as a duplicate name, or before that by a quota.
      const own = await this.#findOwn(resource, wanted).catch(ignoreReasons('Forbidden'));
      if (own !== undefined) return own;
      this.#all.pop();
      throw error;
    }
  }

  /** Deletes the newest first, and stops at a failure, because an object needs the older ones. Returns what remains. */
  async deleteAll(): Promise<readonly string[]> {
    try {
      for (const [resource, wanted] of this.#all.toReversed()) {
        await this.delete(resource, wanted);
        this.#all.pop();
      }
    } catch {
      // Temporary objects expire, and the caller reports the rest.
    }
    return this.#all.map(([{ kind }, { metadata }]) => `${kind} ${metadata.name}`);
  }

  async delete(resource: Resource<KubernetesObject>, wanted: KubernetesObject): Promise<void> {
    const { clusterApi, signal } = this.#client;
    const metadata = (await this.#findOwn(resource, wanted))?.metadata;
    if (metadata === undefined) return;
    const { uid = '' } = metadata;
    const isInstance = resource.kind === instances.kind;
    const unprotected = { metadata: { uid }, spec: { security: { protectedFromDeletion: false } } };
    // A failure to remove the deletion protection is ignored, because the instance may not be protected anyway.
    if (isInstance)
      await clusterApi.mergePatch(resource, metadata, unprotected, {}, signal).catch(() => undefined);
    await outlastElection(() => clusterApi.delete(resource, metadata, { uid }, signal));
    // Waits until the instance is gone, because the user's next attempt needs its name.
    if (isInstance)
      await poll(this.#client, deletionMs, async () => !(await this.#findOwn(resource, wanted)));
  }

  /**
   * Finds the object if this import has created it. Each such object has a random name, or is filled from an
   * Image with a random name.
   */
  async #findOwn<T extends KubernetesObject>(resource: Resource<T>, wanted: T): Promise<T | undefined> {
    const imageOf = (one: T): unknown =>
      valueAt(one, ['spec', 'image']) ?? valueAt(one, ['spec', 'from', 'name']);
    const found = await read(this.#client, resource, wanted.metadata.name);
    return found !== undefined && imageOf(found) === imageOf(wanted) ? found : undefined;
  }
}
