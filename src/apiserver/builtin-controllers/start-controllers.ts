import type { Clock } from '../../base/clock.ts';
import { describeError } from '../../base/describe-error.ts';
import { isConsensusError } from '../../consensus/consensus-error.ts';
import type { StoreReader } from '../../consensus/store/store.ts';
import type { ControllerContext, ControllerDeps } from './controller-context.ts';
import { cleanUpDefinitions } from './definition.ts';
import { createEventExpiry } from './event.ts';
import { collectGarbage } from './garbage-collector.ts';
import { hideTombstones, removeSiteServer } from './migrations.ts';
import { finalizeTerminatingNamespaces } from './namespace.ts';
import { createOwnershipIndex } from './ownership-index.ts';
import { recountQuotaUsage } from './resource-quota.ts';
import { makeDefaultServiceAccounts } from './service-account.ts';
import { createSessionSweep } from './session.ts';
import { createTokenSecrets } from './token-secret.ts';

const settleMs = 100; // lets a burst of changes become one pass
const idleMs = 60_000; // a periodic pass, because Events expire without any change that would trigger one

/**
 * Runs the equivalents of Kubernetes' controllers for the built-in kinds. They run on the leader, fenced by its term, one
 * after the other. Each is idempotent.
 */
export function startControllers(deps: ControllerDeps): () => void {
  const { leadership } = deps.store;
  let current: { readonly term: number; readonly stop: AbortController } | undefined;
  const unsubscribe = leadership.subscribe(() => {
    const term = leadership.leadingTerm;
    if (current?.term === term) return;
    current?.stop.abort();
    current = term === undefined ? undefined : { term, stop: new AbortController() };
    if (current === undefined) return;
    runControllers(deps, current.term, current.stop.signal).catch((error: unknown) => {
      deps.logger.error({ error: describeError(error) }, 'the built-in controllers stop until the next term');
    });
  });
  return () => {
    unsubscribe();
    current?.stop.abort();
  };
}

type Controller = (context: ControllerContext) => Promise<void>;

async function runControllers(deps: ControllerDeps, term: number, signal: AbortSignal): Promise<void> {
  const { store, clock } = deps;
  using closing = new DisposableStack();
  const open = <T extends { close(): void }>(opened: T): T => closing.adopt(opened, () => opened.close());
  const index = open(createOwnershipIndex(store));
  const waker = open(createWaker(store, clock));
  const controllers: readonly Controller[] = [
    finalizeTerminatingNamespaces,
    makeDefaultServiceAccounts,
    cleanUpDefinitions,
    collectGarbage,
    recountQuotaUsage,
    open(createEventExpiry(store)).expireEvents,
    open(createTokenSecrets(store)).reconcileTokenSecrets,
    createSessionSweep(),
    hideTombstones,
    removeSiteServer,
  ];
  while (!signal.aborted) {
    const woken = waker.next(signal);
    await runPass({ ...deps, term, signal, index }, controllers);
    await woken;
  }
}

async function runPass(context: ControllerContext, controllers: readonly Controller[]): Promise<void> {
  for (const controller of controllers) {
    try {
      await controller(context);
    } catch (error) {
      // After a store error, leave the remaining controllers to the next pass. On a full disk, continue instead: this
      // controller cannot write, but later ones delete objects, which frees space.
      const isFull = isConsensusError(error, 'NoSpace');
      if (context.signal.aborted || (isConsensusError(error) && !isFull)) return;
      const fields = { controller: controller.name, error: describeError(error) };
      context.logger.warn(fields, 'a built-in controller failed, retrying');
    }
  }
}

interface Waker {
  /** Resolves after the next change, or after a minute. */
  next(signal: AbortSignal): Promise<void>;
  close(): void;
}

function createWaker(store: StoreReader, clock: Clock): Waker {
  let wake: () => void = () => undefined;
  const handle = store.watch(
    '/registry/',
    store.revision,
    (_revision, changes) => {
      if (changes.length > 0) wake();
    },
    () => undefined,
  );
  return {
    next(signal) {
      const { promise, resolve } = Promise.withResolvers<undefined>();
      const done = (): void => {
        resolve(undefined);
      };
      let cancel = clock.after(idleMs, done);
      wake = () => {
        cancel();
        cancel = clock.after(settleMs, done);
        wake = () => undefined;
      };
      signal.addEventListener('abort', done, { once: true });
      return promise.then(() => {
        cancel();
        signal.removeEventListener('abort', done);
      });
    },
    close: () => {
      handle.close();
    },
  };
}
