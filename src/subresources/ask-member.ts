import { apiError, isApiError } from '../api/api-error.ts';
import type { OtherMembersClient } from '../apiserver/queries/audit-events.ts';
import { createRequester } from '../runtime/request.ts';
import type { ServingDeps } from './forward-request.ts';

const deadlineMs = 5_000;

/** Sends a request to another member with the cluster's identity. The caller must already have authorized the user. */
export function createMemberRequester({
  clock,
  find,
}: Omit<ServingDeps, 'memberName'>): OtherMembersClient['ask'] {
  return async (member, path, signal) => {
    const found = find();
    const address = found?.peers.findByName(member)?.address;
    if (found === undefined || address === undefined)
      throw apiError('ServiceUnavailable', `member ${member} is not reachable yet`, { retryAfterSeconds: 1 });
    const connection = found.connections.to(address);
    const request = createRequester({ connection, server: address, clock, deadlineMs });
    return request<object>({ method: 'GET', path }, signal).catch((error: unknown) => {
      // These errors contain the member's address, which a tenant must not see.
      if (!isApiError(error, 'ServiceUnavailable', 'Timeout')) throw error;
      throw apiError('ServiceUnavailable', `member ${member} does not answer`);
    });
  };
}
