import { setTimeout as sleep } from 'node:timers/promises';

import { isApiError } from '../../../src/api/api-error.ts';
import { instances, storageVolumes } from '../../../src/api/generated/resources.ts';
import type { KubernetesObject } from '../../../src/api/meta.ts';
import type { ObjectName, Resource } from '../../../src/api/resource.ts';
import { describeError } from '../../../src/base/describe-error.ts';
import type { ClusterApi } from '../../../src/runtime/cluster-api.ts';
import { predictLoss } from '../checks/check-prediction.ts';
import type { Manifests } from '../declared/manifests.ts';
import type { Observer } from '../record/observer.ts';
import { Recording, type Command, type Promised } from '../record/recording.ts';
import type { Mount, World } from '../world.ts';
import { applyObject, toManifest } from './apply-object.ts';

/** What `muster` prints when the API or the command itself has turned a request down, as opposed to a failure of the work. */
const refusal =
  /^muster: .*(is forbidden|is invalid|not found|already exists|is running|does not contain|would undo this)/m;

/** The command's own Snapshot was accepted. A quota that was lowered afterwards is a failure of the work. */
const laterRefusal = /^muster: \S+: snapshots\.muster\.dev "volume-/m;

/** Whether the API has refused a command because Git would undo it. */
export function isRefusedForGit({ outcome, output }: Command): boolean {
  return outcome === 'refused' && output.includes('would undo this');
}

/** One execution of a history: what its actions can do, and what they have recorded. */
export class Run {
  readonly world: World;
  readonly observer: Observer;
  readonly recording: Recording;
  /** Each line is a command that a person can run, or a comment. */
  readonly script: { readonly atMs: number; readonly text: string; readonly command?: Command }[] = [];
  /** Aborts when the faults must end. */
  readonly ending = new AbortController();
  /** Present in a declared history. */
  manifests: Manifests | undefined;
  #commands = new AbortController();
  #serial = 0;
  readonly #busy = new Set<string>();

  constructor(world: World) {
    this.world = world;
    this.observer = world.observer;
    this.recording = new Recording(world.observer);
  }

  /** Aborts when the commands are killed. */
  get signal(): AbortSignal {
    return this.#commands.signal;
  }

  say(text: string): void {
    this.script.push({ atMs: performance.now(), text });
  }

  report(guarantee: number, rule: string, message: string): void {
    this.say(`# violation: ${message}`);
    this.recording.violations.push({ guarantee, rule, message });
  }

  async endFaults(): Promise<void> {
    this.ending.abort();
    await this.awaitFaults();
  }

  async awaitFaults(): Promise<void> {
    while (this.recording.faults.some(({ endMs }) => endMs === Infinity)) await sleep(100);
  }

  /** Returns when the condition holds, or after that time. */
  async waitUntil(holds: () => boolean, seconds: number): Promise<void> {
    for (let left = seconds * 2; left > 0 && !holds(); left -= 1) await sleep(500);
  }

  /** Repeats a command that must not be lost in an outage. */
  async insist(send: () => Promise<Command>): Promise<void> {
    for (let left = 30; left > 0 && (await send()).outcome !== 'succeeded'; left -= 1) await sleep(5_000);
  }

  killCommands(): void {
    this.#commands.abort();
    this.#commands = new AbortController();
  }

  muster<T extends KubernetesObject>(
    line: string,
    promised?: Promised<T>,
    onBegin?: (command: Command) => unknown,
  ): Promise<Command> {
    return this.command(`muster ${line}`, promised, async (signal, command) => {
      onBegin?.(command);
      const { code, output } = await this.world.muster(line.split(' '), signal);
      const isRefused = code === 2 || (refusal.test(output) && !laterRefusal.test(output));
      return { output, outcome: code === 0 ? 'succeeded' : isRefused ? 'refused' : 'unknown' };
    });
  }

  /** In a declared history, it edits the manifests one by one, and returns the last edit. */
  async apply(objects: readonly object[], namespace = 'default'): Promise<Command> {
    let edit: Command | undefined;
    if (this.manifests !== undefined)
      for (const object of objects) edit = await this.manifests.put(toManifest(object, namespace));
    return edit ?? this.#applyOnce(objects, namespace);
  }

  #applyOnce(objects: readonly object[], namespace: string): Promise<Command> {
    const list = JSON.stringify(
      objects.length === 1 ? objects[0] : { apiVersion: 'v1', kind: 'List', items: objects },
    );
    return this.#kubectl(
      `apply --server-side --force-conflicts -n ${namespace} -f - <<<'${list}'`,
      undefined,
      async (api, signal) => {
        for (const object of objects) await applyObject(api, toManifest(object, namespace), signal);
      },
    );
  }

  remove(resource: Resource<KubernetesObject>, name: string): Promise<Command> {
    return this.#kubectl(`delete ${resource.plural} ${name} --wait=false`, undefined, (api, signal) =>
      api.delete(resource, placeOf(resource, name), {}, signal),
    );
  }

  /** Patches the object, or its manifest if it has one. `isPatched` tells whether an object has the patch. */
  patch<T extends KubernetesObject>(
    resource: Resource<T>,
    name: string,
    patch: object,
    isPatched?: (object: T) => boolean,
  ): Promise<Command> {
    const isDone = (object: T | undefined): boolean => object !== undefined && (isPatched?.(object) ?? true);
    const promised = isPatched && { resource, name, isDone, isRequested: isDone };
    return this.manifests?.find(resource, name).manifest === undefined
      ? this.patchLive(resource, name, patch, promised)
      : this.manifests.patch(resource, name, patch, promised as Promised | undefined);
  }

  patchLive<T extends KubernetesObject>(
    resource: Resource<T>,
    name: string,
    patch: object,
    promised?: Promised<T>,
  ): Promise<Command> {
    const place = placeOf(resource, name);
    return this.#kubectl(
      `patch ${resource.plural} ${name} --type=merge -p '${JSON.stringify(patch)}'`,
      promised,
      (api, signal) => api.mergePatch(resource, place, patch, { fieldManager: 'kubectl-patch' }, signal),
    );
  }

  /** Begins a fault, and ends it after that time or with the history. A member has one fault at a time. */
  async fault(
    member: string,
    what: string,
    seconds: number,
    begin: () => Promise<void>,
    end: () => Promise<void>,
    { isLoss = false } = {},
  ): Promise<void> {
    if (
      this.ending.signal.aborted ||
      this.recording.faults.some((one) => one.member === member && one.endMs === Infinity)
    )
      return;
    const fault = { member, startMs: performance.now(), endMs: Infinity };
    this.recording.faults.push(fault);
    const checkPrediction = isLoss ? await predictLoss(this, member) : undefined;
    this.say(`# ${member}: ${what}`);
    await begin();
    await sleep(seconds * 1_000, undefined, { signal: this.ending.signal }).catch(() => undefined);
    checkPrediction?.();
    await end();
    this.say(`# ${member}: the fault ends`);
    fault.endMs = performance.now();
  }

  /** Each instance reads the logs of its disks, and appends a new record to each unless told otherwise. */
  async accessDisks(isWriting = true): Promise<void> {
    const mounts = this.observer.list(instances).flatMap((instance): Mount[] => [
      { instance, path: '/' },
      ...Object.values(instance.spec.devices ?? {}).flatMap(({ disk }) => {
        const volume = this.observer.get(storageVolumes, disk?.volume ?? '');
        return volume === undefined ? [] : { instance, path: disk?.path ?? '', volume };
      }),
    ]);
    const record = isWriting ? `r${(this.#serial += 1)}` : undefined;
    if (isWriting) this.say(`write ${record}`);
    // A real guest takes its time, and does not begin a write before its last one has ended.
    const idle = mounts.filter((mount) => !isWriting || !this.#busy.has(nameMount(mount)));
    await Promise.all(
      idle.map(async (mount) => {
        this.#busy.add(nameMount(mount));
        await this.#access(mount, record).finally(() => this.#busy.delete(nameMount(mount)));
      }),
    );
  }

  async #access(mount: Mount, record: string | undefined): Promise<void> {
    const { kind, metadata } = mount.volume ?? mount.instance;
    const startMs = performance.now();
    const uid = metadata.uid ?? '';
    const written = record && `${record}-${uid.slice(0, 4)}`;
    const text = await this.world.append(mount, written === undefined ? '' : `${written}\n`);
    if (text === undefined) return;
    const where = `${kind} ${metadata.name}`;
    this.recording.accesses.push({
      uid,
      where,
      written,
      found: new Set(text.split('\n')),
      startMs,
      endMs: performance.now(),
    });
  }

  #kubectl<T extends KubernetesObject>(
    line: string,
    promised: Promised<T> | undefined,
    send: (api: ClusterApi, signal: AbortSignal) => Promise<unknown>,
  ): Promise<Command> {
    return this.command(`kubectl ${line}`, promised, (signal) =>
      this.world
        .withApi((api) => send(api, signal))
        .then(
          () => ({ outcome: 'succeeded', output: '' }),
          (error: unknown) => ({
            outcome: isApiError(error, 'BadRequest', 'Conflict', 'Forbidden', 'Invalid', 'NotFound')
              ? 'refused'
              : 'unknown',
            output: describeError(error),
          }),
        ),
    );
  }

  /** Records what `execute` does as a user's command. */
  async command<T extends KubernetesObject>(
    text: string,
    promised: Promised<T> | undefined,
    execute: (signal: AbortSignal, command: Command) => Promise<Pick<Command, 'outcome' | 'output'>>,
  ): Promise<Command> {
    const command: Command = {
      text,
      startMs: performance.now(),
      endMs: Infinity,
      outcome: 'unknown',
      output: '',
    };
    this.recording.commands.push(command);
    this.script.push({ atMs: command.startMs, text, command });
    if (promised !== undefined)
      this.recording.promises.push({ command, promised: promised as unknown as Promised });
    return Object.assign(command, await execute(this.signal, command), { endMs: performance.now() });
  }
}

function placeOf({ namespaced }: Resource<KubernetesObject>, name: string): ObjectName {
  return namespaced ? { name, namespace: 'default' } : { name };
}

function nameMount({ instance, path }: Mount): string {
  return `${instance.metadata.name}:${path}`;
}
