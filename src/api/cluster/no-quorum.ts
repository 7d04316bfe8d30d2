import { isApiError } from '../api-error.ts';
import { isNoQuorumMessage } from '../legacy-messages.ts';

/** In `details.causes` of the API's answer. */
export const noQuorumCause = 'NoQuorum';

export function isNoQuorum(error: unknown): boolean {
  if (!isApiError(error, 'ServiceUnavailable')) return false;
  const causes = error.status.details?.causes;
  return causes?.some(({ reason }) => reason === noQuorumCause) ?? isNoQuorumMessage(error);
}
