import { isApiError } from '../../../src/api/api-error.ts';
import { awaitsReplicaCause, findCause } from '../../../src/api/declared/refusals.ts';
import type { InstanceSet } from '../../../src/api/generated/instance-set.ts';
import type { KubernetesObject } from '../../../src/api/meta.ts';
import type { Resource } from '../../../src/api/resource.ts';
import { describeError } from '../../../src/base/describe-error.ts';
import { asText, valueAt } from '../../../src/base/json-object.ts';
import { applyMergePatch } from '../../../src/base/merge-patch.ts';
import type { ClusterApi } from '../../../src/runtime/cluster-api.ts';
import { toManifest, type Manifest } from '../history/apply-object.ts';
import type { Run } from '../history/run.ts';
import type { Command, Promised } from '../record/recording.ts';
import { Declaration } from './declaration.ts';
import { spellOut } from './spell-out.ts';
import { tools, type Tool } from './tools.ts';

type Kind = Pick<Resource<KubernetesObject>, 'kind'>;
type Result = Pick<Command, 'outcome' | 'output'>;

/** The directory with all manifests of a declared history, and the tool that applies it. */
export class Manifests {
  readonly tool: Tool;
  readonly #run: Run;
  readonly #declarations = new Map<string, Declaration>();

  constructor(run: Run, tool: Tool, objects: readonly object[]) {
    this.#run = run;
    this.tool = tool;
    for (const given of objects) {
      const { resource, object } = toManifest(given);
      this.#replace(this.find(resource, object.metadata.name), { resource, object: spellOut(object) });
    }
  }

  find({ kind }: Kind, name: string): Declaration {
    const key = `${kind} ${name}`;
    const declaration = this.#declarations.get(key) ?? new Declaration();
    this.#declarations.set(key, declaration);
    return declaration;
  }

  list(): readonly Declaration[] {
    return [...this.#declarations.values()].filter(({ manifest }) => manifest !== undefined);
  }

  put({ resource, object }: Manifest): Promise<Command> {
    const { name } = object.metadata;
    return this.#edit(resource, name, `becomes ${JSON.stringify(object)}`, () => ({
      resource,
      object: spellOut(object),
    }));
  }

  patch(resource: Kind, name: string, patch: object, promised?: Promised): Promise<Command> {
    const change = (before: Manifest | undefined): Manifest | undefined =>
      before && { ...before, object: applyMergePatch(before.object, patch) as KubernetesObject };
    // Git may go straight to a later commit.
    const checked = this.tool === 'git' ? undefined : promised;
    return this.#edit(resource, name, `gets ${JSON.stringify(patch)}`, change, checked);
  }

  /** No tool here prunes an object that holds data, so that stays. */
  withdraw(resource: Kind, name: string): Promise<Command> {
    return this.#edit(resource, name, 'is removed', () => undefined);
  }

  /** Applies all manifests, and returns what failed. */
  async applyAll(signal = this.#run.signal): Promise<Result> {
    if (this.tool === 'git') return this.#sync(signal);
    const results = await this.#run.world.withApi(async (api) => {
      const all: Result[] = [];
      for (const declaration of this.list()) {
        all.push(await declaration.inTurn(() => this.#apply(api, declaration, signal)));
        if (all.at(-1)?.outcome === 'unknown') break;
      }
      return all;
    });
    return results.find(({ outcome }) => outcome !== 'succeeded') ?? { outcome: 'succeeded', output: '' };
  }

  commit(): Promise<void> {
    return this.#run.world.commit(this.list().flatMap(({ manifest }) => manifest?.object ?? []));
  }

  /** Returns the live object, and what a dry run makes of it. */
  async dryRun(api: ClusterApi, manifest: Manifest, signal: AbortSignal) {
    const live = await api.get(manifest.resource, manifest.object.metadata, signal);
    const result = await tools[this.tool](api, { ...manifest, live, isDryRun: true }, signal).catch(
      (error: unknown) => {
        if (isApiError(error, 'BadRequest', 'Forbidden', 'Invalid', 'NotFound')) return error;
        throw error;
      },
    );
    return { live, result };
  }

  /** The UID of the last object with that name. */
  findUid({ resource, object: { metadata } }: Manifest): string | undefined {
    const change = this.#run.observer.listChanges(resource).findLast(({ name }) => name === metadata.name);
    return (change?.after ?? change?.before)?.metadata.uid;
  }

  #edit(
    resource: Kind,
    name: string,
    what: string,
    change: (before: Manifest | undefined) => Manifest | undefined,
    promised?: Promised,
  ): Promise<Command> {
    const declaration = this.find(resource, name);
    const { world } = this.#run;
    const editInTurn = async (api: ClusterApi, signal: AbortSignal): Promise<Result | undefined> => {
      const manifest = change(declaration.manifest);
      const refusal = manifest && (await this.#review(api, manifest, signal));
      if (refusal !== undefined) return { outcome: 'refused', output: refusal };
      this.#replace(declaration, manifest);
      if (this.tool === 'git') return this.commit().then(() => undefined);
      const { outcome, output } = await this.#apply(api, declaration, signal);
      // The manifest has changed in any case, and a later apply may deliver it.
      return { outcome: outcome === 'refused' ? 'unknown' : outcome, output };
    };
    const text = `: 'the manifest of ${resource.kind} ${name} ${what}'`;
    return this.#run.command(
      text,
      promised,
      async (signal) =>
        (await declaration.inTurn(() => world.withApi((api) => editInTurn(api, signal)))) ??
        (await this.#sync(signal)),
    );
  }

  /** As a pipeline does before a merge, because one invalid manifest would block all later commits. */
  async #review(api: ClusterApi, manifest: Manifest, signal: AbortSignal): Promise<string | undefined> {
    const { result } = await this.dryRun(api, manifest, signal).catch((error: unknown) => ({
      result: new Error(describeError(error)),
    }));
    if (!(result instanceof Error)) return undefined;
    // Muster's sync skips such an object.
    return this.tool === 'git' && findCause(result, awaitsReplicaCause) !== undefined
      ? undefined
      : result.message;
  }

  #replace(declaration: Declaration, manifest: Manifest | undefined): void {
    declaration.replace(manifest);
    if (manifest?.object.kind !== 'InstanceSet') return;
    const { intents } = this.#run.recording;
    const { replicas, template } = (manifest.object as InstanceSet).spec;
    const last = intents.findLast(({ source }) => source === 'git');
    if (last !== undefined) last.endMs = performance.now();
    const release = asText(valueAt(template, ['spec', 'config', 'environment.RELEASE']));
    intents.push({ source: 'git', replicas, release, startMs: performance.now(), endMs: Infinity });
  }

  async #apply(api: ClusterApi, declaration: Declaration, signal: AbortSignal): Promise<Result> {
    const { manifest } = declaration;
    const startMs = performance.now();
    if (manifest === undefined) return { outcome: 'succeeded', output: '' };
    try {
      const { resource, object } = manifest;
      const live = this.tool === 'client-side' ? await api.get(resource, object.metadata, signal) : undefined;
      const { metadata } = await tools[this.tool](api, { ...manifest, live, isDryRun: false }, signal);
      if (metadata.deletionTimestamp === undefined) declaration.noteApply(manifest, startMs, metadata.uid);
      return { outcome: 'succeeded', output: '' };
    } catch (error) {
      const isRefused = isApiError(error) && error.code < 500;
      // The request may still arrive, after a newer manifest.
      if (!isRefused) declaration.noteEdit({ startMs, endMs: performance.now(), outcome: 'unknown' });
      return { outcome: isRefused ? 'refused' : 'unknown', output: describeError(error) };
    }
  }

  async #sync(signal: AbortSignal): Promise<Result> {
    const startMs = performance.now();
    const committed = this.list().map((declaration) => ({ declaration, manifest: declaration.manifest }));
    const { code, output } = await this.#run.world.muster(['git', 'sync', 'shop'], signal);
    if (code !== 0) return { outcome: 'unknown', output };
    for (const { declaration, manifest } of committed)
      declaration.noteApply(manifest, startMs, manifest && this.findUid(manifest));
    return { outcome: 'succeeded', output };
  }
}
