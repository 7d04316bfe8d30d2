import { finished } from 'node:stream/promises';
import type { Instance } from '../../api/generated/instance.ts';
import type { Profile } from '../../api/generated/profile.ts';
import { expandWithExistingProfiles } from '../../api/instance/expand-instance.ts';
import { keyInNamespaceOf, keyOf, parseKey } from '../../api/resource.ts';
import { TenantText } from '../../api/tenant-text.ts';
import { createDeadline } from '../../base/deadline.ts';
import { describeError } from '../../base/describe-error.ts';
import { raceWithAbort } from '../../base/race-with-abort.ts';
import { KeyedMutex } from '../../base/keyed-mutex.ts';
import type { Informer } from '../../runtime/informer.ts';
import type { WorkResult } from '../../runtime/work-queue.ts';
import { uidOf, type AgentTools } from '../shared/agent-tools.ts';
import type { InstanceDriver } from '../instance/driver.ts';
import type { RecordStore } from '../shared/record-store.ts';

/** An "after" command that has to run. It is recorded before "before" starts, so that it survives a crash. */
export interface PendingCommand {
  /** The instance's key and uid. */
  readonly key: string;
  readonly uid: string;
  readonly words: readonly string[];
  readonly timeoutSeconds: number;
}

export interface PreBackupCommandResult {
  /** The "before" command has run and succeeded. */
  readonly hasRun?: true;
  /** Why the instance must not be captured. */
  readonly failure?: string;
}

interface CommandFailure {
  readonly outcome: string;
  readonly output: TenantText;
}

interface BackupCommandsDeps extends Pick<AgentTools, 'clock' | 'events'> {
  readonly instances: Pick<InstanceDriver, 'observe' | 'open'>;
  readonly placed: Pick<Informer<Instance>, 'get'>;
  readonly profiles: Pick<Informer<Profile>, 'get'>;
  /** Keyed by the instance's name on this host. */
  readonly pending: RecordStore<PendingCommand>;
  /** Schedules a call of `recover` for that name. */
  readonly retry: (name: string) => void;
}

const defaultTimeoutSeconds = 60;
// The time that "after" gets following a cancellation, which may be the shutdown of musterd.
const graceMs = 5_000;
const retryMs = 1_000;
const maxOutputChars = 300;

/** Runs the commands of `spec.backup`. Instances are identified by their names on this host. */
export class BackupCommands {
  readonly #deps: BackupCommandsDeps;
  readonly #turns = new KeyedMutex();
  /** The instances between `runBefore` and `runAfter`. */
  readonly #active = new Set<string>();

  constructor(deps: BackupCommandsDeps) {
    this.#deps = deps;
  }

  hasAny(instance: Instance): boolean {
    const { before, after } = this.#readSettings(instance);
    return (before ?? after) !== undefined;
  }

  /** `runAfter` has to follow in any case. */
  runBefore(name: string, instance: Instance, signal: AbortSignal): Promise<PreBackupCommandResult> {
    const { events, instances, pending } = this.#deps;
    const settings = this.#readSettings(instance);
    const { before, after, continueOnError, timeoutSeconds = defaultTimeoutSeconds } = settings;
    this.#active.add(name);
    return this.#turns.take(name, signal, async () => {
      await this.#runPending(name, signal);
      const observed = await instances.observe(name, signal);
      if (observed?.state !== 'Running' || observed.isFrozen) return {};
      if (after !== undefined)
        await pending.put(name, { key: keyOf(instance), uid: uidOf(instance), words: after, timeoutSeconds });
      if (before === undefined) return {};
      const { namespace = '' } = instance.metadata;
      // The error may come from the agent in a VM.
      const failure = await this.#run(
        name,
        { key: keyOf(instance), words: before, timeoutSeconds },
        signal,
      ).catch((error: unknown) => ({
        outcome: 'could not be run',
        output: new TenantText(describeError(error), namespace),
      }));
      signal.throwIfAborted();
      if (failure === undefined) return { hasRun: true };
      const message = `backup.before of instance ${instance.metadata.name} ${failure.outcome}`;
      events.record(instance, 'Warning', 'BackupCommandFailed', failure.output.appendTo(message, instance));
      return continueOnError === true ? {} : { failure: message };
    });
  }

  /** Never rejects: a command that cannot be run now is left to `recover`. */
  async runAfter(name: string, signal: AbortSignal): Promise<void> {
    const { clock, retry } = this.#deps;
    using grace = createDeadline(clock, graceMs, 'running backup.after');
    const until = signal.aborted ? grace.signal : signal;
    const isDone = await this.#turns
      .take(name, until, () => this.#runPending(name, until))
      .catch(() => false);
    this.#active.delete(name);
    if (!isDone) retry(name);
  }

  /** Runs the "after" command of a capture that was interrupted, as soon as the instance can run it. */
  async recover(name: string, signal: AbortSignal): Promise<WorkResult | undefined> {
    const isDone = await this.#turns.take(
      name,
      signal,
      async () => this.#active.has(name) || this.#runPending(name, signal),
    );
    return isDone ? undefined : { recheckMs: retryMs };
  }

  #readSettings(instance: Instance) {
    return (
      expandWithExistingProfiles(instance, (name) =>
        this.#deps.profiles.get(keyInNamespaceOf(instance, name)),
      ).backup ?? {}
    );
  }

  /** Returns false if the instance cannot run the command yet, as when it is frozen or stopped. */
  async #runPending(name: string, signal: AbortSignal): Promise<boolean> {
    const { events, instances, pending, placed } = this.#deps;
    const command = await pending.get(name);
    if (command === undefined) return true;
    const instance = placed.get(command.key);
    if (instance?.metadata.uid === command.uid) {
      const observed = await instances.observe(name, signal);
      if (observed?.state !== 'Running' || observed.isFrozen) return false;
      const failure = await this.#run(name, command, signal).catch(() => false as const);
      if (failure === false) return false;
      const message = `backup.after of instance ${instance.metadata.name} ${failure?.outcome ?? ''}`;
      if (failure !== undefined)
        events.record(instance, 'Warning', 'BackupCommandFailed', failure.output.appendTo(message, instance));
    }
    await pending.remove(name);
    return true;
  }

  /** Returns how the command failed, with the end of its output, or undefined. Rejects if it was not run to its end or timeout. */
  async #run(
    name: string,
    { key, words, timeoutSeconds }: Omit<PendingCommand, 'uid'>,
    signal: AbortSignal,
  ): Promise<CommandFailure | undefined> {
    const { clock, instances } = this.#deps;
    using deadline = createDeadline(clock, timeoutSeconds * 1_000, 'starting the command', signal);
    const session = await instances.open(
      name,
      { words, environment: {}, user: 0, group: 0 },
      deadline.signal,
    );
    session.stdin.end();
    let output = '';
    const streams = [session.stdout, session.stderr].map((stream) => {
      stream.on('data', (chunk: Buffer) => (output = `${output}${chunk.toString()}`.slice(-maxOutputChars)));
      return finished(stream, { writable: false }).catch(() => undefined);
    });
    const describe = (outcome: string): CommandFailure => ({
      outcome,
      output: new TenantText(output, parseKey(key).namespace ?? ''),
    });
    try {
      const code = await session.ended;
      await raceWithAbort(Promise.all(streams), deadline.signal).catch(() => undefined);
      return code === 0 ? undefined : describe(`exited with ${code}`);
    } catch (error) {
      if (signal.aborted || !deadline.signal.aborted) throw error;
      return describe(`timed out after ${timeoutSeconds} s`);
    }
  }
}
