import type { Clock } from '../../base/clock.ts';
import type { ClusterApi } from '../../runtime/cluster-api.ts';
import type { Logger } from '../../base/logger.ts';
import { apiError } from '../../api/api-error.ts';
import { createAttemptLimit } from './attempt-limit.ts';
import { isTrustPassword, trustPasswordSecretRef } from '../client/trust-password.ts';
import { secrets } from '../../api/builtin.ts';

/** Throws unless this is the cluster's trust password. `address` is the sender's. */
export type PasswordCheck = (
  password: string,
  address: string | undefined,
  signal: AbortSignal,
) => Promise<void>;

interface PasswordCheckDeps {
  readonly clusterApi: Pick<ClusterApi, 'get'>;
  readonly clock: Clock;
  readonly logger: Logger;
}

export function createPasswordCheck({ clusterApi, clock, logger }: PasswordCheckDeps): PasswordCheck {
  const limit = createAttemptLimit(clock);
  // Only one password is checked at a time, because each check takes 16 MiB and a CPU core.
  let isChecking = false;
  return async (password, address = 'unknown', signal) => {
    const waitMs = limit.waitMs(address);
    if (waitMs > 0) {
      const retryAfterSeconds = Math.ceil(waitMs / 1_000);
      const message = `too many wrong passwords: try again in ${retryAfterSeconds} s`;
      throw apiError('TooManyRequests', message, { retryAfterSeconds });
    }
    if (isChecking)
      throw apiError('TooManyRequests', 'another password is being checked', { retryAfterSeconds: 1 });
    isChecking = true;
    try {
      if (await isTrustPassword(await clusterApi.get(secrets, trustPasswordSecretRef, signal), password)) {
        limit.succeeded(address);
        return;
      }
    } finally {
      isChecking = false;
    }
    limit.failed(address);
    logger.warn({ from: address }, 'a host sent a wrong trust password');
    // The message is the same if no password is set, so that an attacker learns nothing.
    throw apiError('Forbidden', 'the cluster rejected this password');
  };
}
