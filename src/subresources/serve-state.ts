import { apiError } from '../api/api-error.ts';
import { isTrue } from '../apiserver/http/request-info.ts';
import type { SubresourceRequest } from '../apiserver/subresources/streamed-subresource.ts';
import { toSamples, type UsageReader } from './read-usage.ts';

/**
 * Serves the current usage of this member and its instances. `history=true`: the member's last hour. `samples=true`: only
 * rates.
 */
export async function serveMemberState(
  asked: SubresourceRequest,
  { history, readOwn }: UsageReader,
): Promise<void> {
  if (wantsHistory(asked)) {
    sendState(asked, { history: history.ofHost() });
    return;
  }
  const usage = await readOwn();
  sendState(asked, usage !== undefined && isTrue(asked.query.get('samples')) ? toSamples(usage) : usage);
}

/** Serves the usage or history of one instance. The history is kept after it stops, to help diagnose why it ended. */
export async function serveInstanceState(
  asked: SubresourceRequest,
  { history, readOwn }: UsageReader,
): Promise<void> {
  const { uid, name } = asked.object['metadata'] as { readonly uid: string; readonly name: string }; // a stored object
  const state = wantsHistory(asked)
    ? { history: history.ofInstance(uid) }
    : (await readOwn())?.instances[uid];
  if (state === undefined)
    throw apiError('Conflict', `instance ${name} is not running: "muster start ${name}" starts it`);
  sendState(asked, state);
}

function wantsHistory({ query }: SubresourceRequest): boolean {
  return isTrue(query.get('history'));
}

export function sendState({ response }: SubresourceRequest, state: object | undefined): void {
  response.statusCode = 200;
  response.setHeader('content-type', 'application/json');
  response.end(`${JSON.stringify(state)}\n`);
}
