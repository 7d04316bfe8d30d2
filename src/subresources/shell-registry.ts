import { apiError, isApiError } from '../api/api-error.ts';
import type { Instance } from '../api/generated/instance.ts';
import { SessionResumedElsewhere } from '../apiserver/channels/serve-channels.ts';
import type { AttachedProcess } from '../apiserver/channels/attached-process.ts';
import type { SubresourceRequest } from '../apiserver/subresources/streamed-subresource.ts';
import type { Clock } from '../base/clock.ts';
import { KeyedCounters } from '../base/counts.ts';
import type { Session } from '../hostagent/exec/session.ts';
import { DetachableShell } from './detachable-shell.ts';
import type { SessionSlots } from './session-slots.ts';

export const maxShellsPerUser = 16;
const keptMs = 300_000;
const lookEveryMs = 10_000;

export interface ShellAttachCallbacks {
  /** Starts the program, which ends with the signal. */
  readonly open: (signal: AbortSignal) => Promise<Session>;
  /** Connects the client until the signal aborts. Calls `finish` if the client will not return. */
  readonly serve: (program: AttachedProcess, signal: AbortSignal, finish: () => void) => Promise<void>;
}

interface Kept {
  readonly shell: Promise<DetachableShell>;
  /** Aborts when the shell ends permanently. */
  readonly life: AbortController;
  /** Aborts the most recent client. */
  client?: AbortController;
  stopWaiting?: () => void;
}

/** Keeps shells for their user to reattach after a page reload, a lost connection, or the loss of the forwarding member. */
export class ShellRegistry {
  readonly #clock: Clock;
  readonly #slots: SessionSlots;
  readonly #kept = new Map<string, Kept>();
  readonly #counts = new KeyedCounters();

  constructor(clock: Clock, capacity: SessionSlots) {
    this.#clock = clock;
    this.#slots = capacity;
  }

  async join(asked: SubresourceRequest, id: string, { open, serve }: ShellAttachCallbacks): Promise<void> {
    const instance = asked.object as unknown as Instance; // the Instance was validated when stored
    const key = JSON.stringify([asked.user.name, instance.metadata.uid, id]);
    const kept = this.#kept.get(key) ?? this.#begin(key, asked.user.name, instance, open);
    const finish = (): void => kept.life.abort(new Error('the shell has exited'));
    const client = new AbortController();
    kept.stopWaiting?.();
    kept.client?.abort(new SessionResumedElsewhere());
    kept.client = client;
    const signal = AbortSignal.any([asked.signal, client.signal, kept.life.signal]);
    try {
      const shell = await kept.shell;
      signal.throwIfAborted();
      await serve(shell.show(signal), signal, finish);
    } finally {
      client.abort(new Error('the client disconnected'));
      if (kept.client === client && isApiError(asked.signal.reason, 'Forbidden')) finish();
      else if (kept.client === client && !kept.life.signal.aborted) this.#wait(kept, asked.session, finish);
    }
  }

  #begin(key: string, user: string, instance: Instance, open: ShellAttachCallbacks['open']): Kept {
    if (this.#counts.of(user) >= maxShellsPerUser) {
      const message = `${user} already has ${maxShellsPerUser} shells on this member: close one, or wait until the detached ones expire`;
      throw apiError('TooManyRequests', message, { retryAfterSeconds: 60 });
    }
    const leaves = [this.#slots.enter(instance), this.#counts.add(user)];
    const life = new AbortController();
    const kept: Kept = {
      life,
      shell: open(life.signal).then((session) => new DetachableShell(session, this.#clock)),
    };
    this.#kept.set(key, kept);
    life.signal.addEventListener('abort', () => {
      this.#kept.delete(key);
      kept.stopWaiting?.();
      for (const leave of leaves) leave();
    });
    kept.shell.catch((error: unknown) => life.abort(error));
    return kept;
  }

  /** Polls the Session, because only it distinguishes a sign-out on another member from the loss of that member. */
  #wait(kept: Kept, session: SubresourceRequest['session'], finish: () => void): void {
    const endMs = this.#clock.monotonicMs() + keptMs;
    const look = (): void => {
      if (this.#clock.monotonicMs() >= endMs || session?.hasEnded() === true) finish();
      else kept.stopWaiting = this.#clock.after(lookEveryMs, look);
    };
    look();
  }
}
