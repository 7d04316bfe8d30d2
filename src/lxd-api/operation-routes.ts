import { createDeadline } from '../base/deadline.ts';
import { raceWithAbort } from '../base/race-with-abort.ts';
import { isTrusted, type Call, type LxdOperation, type RouteGroup, type TrackedOperation } from './call.ts';
import { isQueryFlagSet } from './collection.ts';
import { serveEvents } from './events.ts';
import { LxdError, notFound, syncResponse, type Reply } from './reply.ts';

/** Bounds a wait without a timeout. An interactive session may really last that long. */
const longestWaitSeconds = 7 * 24 * 3_600;

export const operationRoutes: RouteGroup = {
  extensions: [
    'operation_description',
    'operation_location',
    'operation_wait',
    'event_location',
    'event_project',
    'event_lifecycle',
    'operations_get_query_all_projects',
  ],
  routes: [
    { method: 'GET', path: '/events', handle: serveEvents },
    { method: 'GET', path: '/operations', handle: listOperations },
    {
      method: 'GET',
      path: '/operations/:id',
      handle: async (call) => syncResponse(findTracked(call)?.shown ?? (await getToken(call)).token),
    },
    { method: 'DELETE', path: '/operations/:id', handle: cancelOperation },
    { method: 'GET', path: '/operations/:id/wait', handle: waitForOperation },
    { method: 'GET', path: '/operations/:id/websocket', isPublic: true, handle: connectToOperation },
  ],
};

function findTracked({ operations, caller, param }: Call): TrackedOperation | undefined {
  return operations.find(caller, param('id'));
}

async function listOperations(call: Call): Promise<Reply> {
  const tokens = await Promise.all(
    call.groups.map(async ({ tokens: source }) => (await source?.list(call)) ?? []),
  );
  const own = call.operations
    .list(call.caller)
    .filter(({ project }) => project === call.namespace || isQueryFlagSet(call, 'all-projects'));
  const byStatus = Map.groupBy([...own.map(({ shown }) => shown), ...tokens.flat()], ({ status }) =>
    status.toLowerCase(),
  );
  const show = (one: LxdOperation): unknown => (call.recursion === 0 ? `/1.0/operations/${one.id}` : one);
  return syncResponse(Object.fromEntries([...byStatus].map(([status, all]) => [status, all.map(show)])));
}

async function getToken(
  call: Call,
): Promise<{ readonly token: LxdOperation; readonly revoke: () => Promise<void> }> {
  for (const { tokens } of call.groups) {
    const token = (await tokens?.list(call))?.find(({ id }) => id === call.param('id'));
    if (tokens !== undefined && token !== undefined)
      return { token, revoke: () => tokens.revoke(call, token.id) };
  }
  throw notFound('Operation');
}

async function cancelOperation(call: Call): Promise<Reply> {
  const tracked = findTracked(call);
  if (tracked === undefined) await (await getToken(call)).revoke();
  else if (tracked.shown.status !== 'Running')
    throw new LxdError(400, 'Only running operations can be cancelled');
  else if (tracked.shown.may_cancel) tracked.cancel();
  else throw new LxdError(400, "This operation can't be cancelled");
  return syncResponse();
}

/** After the timeout, replies with the operation as it is. */
async function waitForOperation(call: Call): Promise<Reply> {
  const text = call.query.get('timeout') || '-1';
  if (!/^-?\d{1,9}$/.test(text)) throw new LxdError(400, 'The timeout must be a number of seconds');
  const tracked = findTracked(call);
  if (tracked === undefined) return syncResponse((await getToken(call)).token);
  const seconds = text.startsWith('-') ? longestWaitSeconds : Math.min(Number(text), longestWaitSeconds);
  using deadline = createDeadline(call.clock, seconds * 1_000, 'waiting for the operation', call.signal);
  await raceWithAbort(tracked.finished, deadline.signal).catch(() => undefined);
  return syncResponse(tracked.shown);
}

/** pylxd sends no certificate with its websockets. The secret then stands for the owner, while the owner's credential is valid. */
export async function findBySecret({ operations, caller }: Call, id: string): Promise<TrackedOperation> {
  const tracked = operations.findOfAnybody(id);
  if (tracked?.isOwnerValid === undefined || !(await tracked.isOwnerValid()))
    throw new LxdError(403, 'not authorized');
  caller.dependOnCredential?.(tracked.isOwnerValid);
  return tracked;
}

async function connectToOperation(call: Call): Promise<undefined> {
  const tracked = isTrusted(call) ? findTracked(call) : await findBySecret(call, call.param('id'));
  if (tracked === undefined) throw notFound('Operation');
  if (tracked.shown.status !== 'Running') throw new LxdError(400, 'Only running operations can be connected');
  if (tracked.connect === undefined) throw new LxdError(400, 'Only websocket operations can be connected');
  await tracked.connect(call, call.query.get('secret') ?? '');
}
