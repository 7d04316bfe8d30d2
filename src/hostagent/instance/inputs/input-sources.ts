import { configMaps, secrets, type ConfigMap, type Secret } from '../../../api/builtin.ts';
import type { Instance } from '../../../api/generated/instance.ts';
import type { Profile } from '../../../api/generated/profile.ts';
import { expandWithExistingProfiles } from '../../../api/instance/expand-instance.ts';
import { listReferences, type SecretOrConfigMapRef } from '../../../api/instance/inputs.ts';
import { formatKey, keyOf, type Resource } from '../../../api/resource.ts';
import type { Clock } from '../../../base/clock.ts';
import type { Informer } from '../../../runtime/informer.ts';
import { resolveEnvAndFileInputs, type ResolvedInputs } from './resolve-inputs.ts';

type InformerFactory = (
  resource: Resource<ConfigMap | Secret>,
  scope: { readonly namespace: string; readonly fieldSelector: string },
) => Informer<ConfigMap | Secret>;

interface Watch {
  readonly informer: Informer<ConfigMap | Secret>;
  /** The keys of the instances that reference the object. */
  readonly users: Set<string>;
  readonly stop: AbortController;
  /** Resolves when the object is read, or has taken too long. */
  readonly settled: Promise<void>;
  isSynced: boolean;
}

const firstReadMs = 3_000;

/** Watches each Secret and ConfigMap that this member's instances reference, by name: a member may read no others. */
export class SecretAndConfigMapWatches {
  /** Called with the key of an instance when one of its sources changes. */
  onChange: (key: string) => void = () => undefined;
  readonly #createInformer: InformerFactory;
  readonly #clock: Clock;
  readonly #signal: AbortSignal;
  readonly #watches = new Map<string, Watch>();

  constructor(createInformer: InformerFactory, clock: Clock, signal: AbortSignal) {
    this.#createInformer = createInformer;
    this.#clock = clock;
    this.#signal = signal;
  }

  /** Returns the instance's current values, and watches their sources until `release`. */
  async resolve(
    instance: Instance,
    getProfile: (name: string) => Profile | undefined,
  ): Promise<ResolvedInputs> {
    const key = keyOf(instance);
    const { namespace = '' } = instance.metadata;
    const fields = expandWithExistingProfiles(instance, getProfile);
    const watches = new Set(listReferences(fields).map((reference) => this.#watch(namespace, reference)));
    for (const { users } of watches) users.add(key);
    this.release(key, watches);
    await Promise.all([...watches].map(({ settled }) => settled));
    return resolveEnvAndFileInputs(fields, ({ kind, name }) => {
      const watch = this.#watches.get(`${kind}/${namespace}/${name}`);
      return watch?.isSynced === true ? watch.informer.get(formatKey({ namespace, name })) : 'unknown';
    });
  }

  release(key: string, kept?: ReadonlySet<Watch>): void {
    for (const [id, watch] of this.#watches) {
      if (kept?.has(watch) === true || !watch.users.delete(key) || watch.users.size > 0) continue;
      watch.stop.abort();
      this.#watches.delete(id);
    }
  }

  #watch(namespace: string, { kind, name }: SecretOrConfigMapRef): Watch {
    const id = `${kind}/${namespace}/${name}`;
    const known = this.#watches.get(id);
    if (known !== undefined) return known;
    const scope = { namespace, fieldSelector: `metadata.name=${name}` };
    const informer = this.#createInformer(kind === 'Secret' ? secrets : configMaps, scope);
    const { promise: settled, resolve } = Promise.withResolvers<undefined>();
    const watch: Watch = {
      informer,
      users: new Set(),
      stop: new AbortController(),
      settled,
      isSynced: false,
    };
    const wake = (): void => {
      for (const key of watch.users) this.onChange(key);
    };
    const cancel = this.#clock.after(firstReadMs, () => resolve(undefined));
    void informer.synced.then(() => {
      watch.isSynced = true;
      cancel();
      resolve(undefined);
      wake();
    });
    informer.subscribe(wake);
    informer.start(AbortSignal.any([this.#signal, watch.stop.signal]));
    this.#watches.set(id, watch);
    return watch;
  }
}
