import { apiError } from '../api/api-error.ts';
import { findRateLimitKey } from '../apiserver/authn/user.ts';
import type { Planner } from '../apiserver/planner.ts';
import { KeyedCounters } from '../base/counts.ts';
import { describeStack } from '../base/describe-error.ts';
import type { Logger } from '../base/logger.ts';
import { computePlanResult } from './compute-plan-result.ts';
import { listWarnings } from './warn.ts';

// Concurrent plans are limited, because a plan needs no permission, and decodes every instance of the cluster.
const plansAtOnce = { total: 8, perUser: 2 };

export function createPlanner(logger: Logger): Planner {
  const running = new KeyedCounters();
  return {
    async answerPlan(deps, exchange, user) {
      const holder = findRateLimitKey(user.name);
      if (!running.hasShareFor(holder, plansAtOnce.total) || running.of(holder) >= plansAtOnce.perUser)
        throw apiError('TooManyRequests', 'too many plans are being computed; try again', {
          retryAfterSeconds: 1,
        });
      const release = running.add(holder);
      return computePlanResult(deps, exchange, user).finally(release);
    },
    forecastWrite: (deps, user, write) =>
      listWarnings(deps, user, write).catch((error: unknown) => {
        logger.error(
          { key: write.key, error: describeStack(error) },
          'cannot compute the effects of a write',
        );
        return ['the effects of this write could not be computed; see the log of the member'];
      }),
  };
}
