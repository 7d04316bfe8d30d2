import { listSessions } from '../web/session-store.ts';
import type { ControllerContext } from './controller-context.ts';
import { deleteEntries } from './update-stored-object.ts';

const everyMs = 30_000;
const maxAtOnce = 100;

/** Deletes Sessions that have expired or whose credential was revoked. This is only cleanup: they are already rejected. */
export function createSessionSweep(): (context: ControllerContext) => Promise<void> {
  let sweptMs = -Infinity;
  return async function sweepSessions(context) {
    const { clock, store, sessions } = context;
    if (Math.abs(clock.now() - sweptMs) < everyMs) return;
    const over = [];
    for (const { entry, session } of listSessions(store)) {
      if (over.length < maxAtOnce && (await sessions.isOver(session))) over.push(entry);
    }
    await deleteEntries(context, over);
    if (over.length < maxAtOnce) sweptMs = clock.now();
  };
}
