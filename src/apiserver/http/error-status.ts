import { type Status, apiError, isApiError } from '../../api/api-error.ts';
import { DeadlineError } from '../../base/deadline.ts';
import { type ConsensusError, isConsensusError } from '../../consensus/consensus-error.ts';
import type { HideHostPaths } from '../hide-host-paths.ts';
import type { Exchange } from './exchange.ts';
import { noQuorumCause } from '../../api/cluster/no-quorum.ts';

/** Returns the Status that the client gets for an error, or undefined if the error is an internal bug. */
export function statusOfError(error: unknown): Status | undefined {
  if (isApiError(error)) return error.status;
  if (isConsensusError(error)) return statusOfConsensusError(error);
  if (error instanceof DeadlineError) {
    const message = 'Timeout: the request did not complete within its deadline';
    return apiError('Timeout', message, { retryAfterSeconds: 1 }).status;
  }
  return undefined;
}

function statusOfConsensusError(error: ConsensusError): Status {
  const retry = { retryAfterSeconds: 1 };
  switch (error.code) {
    case 'Compacted':
      return apiError('Expired', 'The resourceVersion for the provided list is too old.').status;
    case 'Fenced':
      return apiError('Conflict', 'the leader term of this write has ended: another member is the leader')
        .status;
    case 'Unknown':
      // The write may have happened, so the client must check before it retries.
      return apiError('Timeout', `the outcome of the write is not known: ${error.message}`).status;
    case 'Timeout':
      return apiError('Timeout', `Timeout: the store did not answer in time: ${error.message}`, retry).status;
    case 'Overloaded':
      return apiError('TooManyRequests', `the store is overloaded: ${error.message}`, retry).status;
    case 'NoSpace':
      return apiError('InsufficientStorage', `the store is out of space: ${error.message}`).status;
    case 'NoQuorum':
      // No Retry-After: Kubernetes clients would retry ten times before reporting it, and the store has already waited for
      // an election.
      return apiError(
        'ServiceUnavailable',
        `the store is unavailable: ${error.message}; "muster doctor" lists the missing members`,
        { causes: [{ reason: noQuorumCause, message: 'the voters have no quorum' }] },
      ).status;
    case 'Busy':
    case 'Closed':
    case 'NotLeader':
      return apiError('ServiceUnavailable', `the store is unavailable: ${error.message}`, retry).status;
  }
}

export function internalError(auditId: string): Status {
  const message = `Internal error occurred: see the log of this member for audit id ${auditId}`;
  return apiError('InternalError', message).status;
}

/**
 * Hides the host's paths in the error for a namespaced request, even from a member or controller, which may pass it on to a
 * tenant. Validation errors are left alone, because they only quote the submitted object.
 */
export function redactHostPathsInStatus(
  status: Status,
  { info, url }: Pick<Exchange, 'info' | 'url'>,
  hide: HideHostPaths | undefined,
): Status {
  const { message, reason } = status;
  if (hide === undefined || message === undefined || reason === 'Invalid') return status;
  if (info?.isResource !== true || info.namespace === undefined) return status;
  const own = [`/${info.rest}`, ...url.searchParams.values()].join(' ');
  return { ...status, message: hide(message, url.pathname, own) };
}
