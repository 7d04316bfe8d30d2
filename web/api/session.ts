import { effect, signal } from '@preact/signals';

import { webPaths, type SessionState } from '../../src/api/access/web-session.ts';
import { request, rest, unauthorizedCount } from './request.ts';

const path = webPaths.session;
const everyMs = 2_000;
const deadlineMs = 8_000;

/** The member's last report about itself and the signed-in user. */
export const session = signal<SessionState | undefined>(undefined);
/** The time since which the member has not answered. */
export const silentSinceMs = signal<number | undefined>(undefined);

/** Polls for as long as the page is open. This also keeps the session from expiring while it is in use. */
export async function followSession(): Promise<void> {
  effect(() => {
    if (unauthorizedCount.value > 0 && session.peek()?.user !== undefined) void ask();
  });
  for (;;) {
    await ask();
    await rest(everyMs);
  }
}

async function ask(): Promise<void> {
  const askedMs = Date.now();
  const before = session.peek();
  try {
    const state = await request<SessionState>(path, { signal: AbortSignal.timeout(deadlineMs) });
    silentSinceMs.value = undefined;
    // A sign-in during the request is newer than this response.
    if (session.peek() === before && JSON.stringify(state) !== JSON.stringify(before)) session.value = state;
  } catch {
    silentSinceMs.value = silentSinceMs.peek() ?? askedMs; // shown in the page header
  }
}

export async function signIn(proof: { readonly code: string } | { readonly token: string }): Promise<void> {
  session.value = await request<SessionState>(path, { method: 'POST', body: proof });
}

export async function signOut(): Promise<void> {
  await request(path, { method: 'DELETE' });
  sessionStorage.clear();
  location.assign(webPaths.login);
}
