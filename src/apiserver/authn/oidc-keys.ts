import { createLocalJWKSet, errors, type JSONWebKeySet, type JWTVerifyGetKey } from 'jose';
import type { Clock } from '../../base/clock.ts';

export interface KeyCacheDeps {
  readonly fetchKeys: () => Promise<JSONWebKeySet>;
  readonly clock: Pick<Clock, 'now'>;
  /** Called when a refresh fails. The known keys stay in use. */
  readonly onStale: (error: unknown) => void;
}

// Keys older than this are fetched again. A key that the provider has withdrawn stays accepted until a fetch succeeds.
const maxAgeMs = 10 * 60_000;
// The minimum time between refreshes. Any client can send a token with an unknown key, and could otherwise flood the
// provider.
const cooldownMs = 30_000;

/** Caches a provider's keys. Unlike jose's remote key set, it drops them only when the provider has sent new ones. */
export function createKeyCache({ fetchKeys, clock, onStale }: KeyCacheDeps): JWTVerifyGetKey {
  let keys: JWTVerifyGetKey | undefined;
  let pending: Promise<JWTVerifyGetKey> | undefined;
  let fetchedAtMs = -Infinity;
  let triedAtMs = -Infinity;
  // Uses the absolute difference, because the wall clock can be set back.
  const isOlder = (atMs: number, limitMs: number): boolean => Math.abs(clock.now() - atMs) >= limitMs;

  async function load(): Promise<JWTVerifyGetKey> {
    triedAtMs = clock.now();
    try {
      keys = createLocalJWKSet(await fetchKeys());
      fetchedAtMs = clock.now();
    } catch (error) {
      if (keys === undefined) throw error;
      onStale(error);
    }
    return keys;
  }
  const refresh = (): Promise<JWTVerifyGetKey> => (pending ??= load().finally(() => (pending = undefined)));

  return async (header, token) => {
    // Only the request that starts a periodic refresh waits for it, so a hung provider does not delay tokens with known keys.
    const isDue = isOlder(fetchedAtMs, maxAgeMs) && isOlder(triedAtMs, cooldownMs);
    const current = keys === undefined || isDue ? await refresh() : keys;
    try {
      return await current(header, token);
    } catch (error) {
      const mayAsk = pending !== undefined || isOlder(triedAtMs, cooldownMs);
      if (!(error instanceof errors.JWKSNoMatchingKey) || !mayAsk) throw error;
      return (await refresh())(header, token);
    }
  };
}
