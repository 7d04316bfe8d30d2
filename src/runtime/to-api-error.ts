import { ApiError, apiError, reasonsByCode, type Status } from '../api/api-error.ts';
import { parseJson } from '../base/json-object.ts';

/** Converts the response to a refused request into an `ApiError`. */
export function apiErrorFromResponse(code: number, body: string, doing: string): ApiError {
  // Any other body comes from a proxy or another server, and is of no use to users.
  const status = parseJson(body);
  if (isStatus(status)) return new ApiError(status);
  const error = apiError(reasonsByCode.get(code) ?? 'InternalError', `${doing}: HTTP ${code}`);
  return new ApiError({ ...error.status, code });
}

/** Returns the error for a request that got no response. Whether it reached the server is unknown. */
export function unreachableError(doing: string, cause: unknown): ApiError {
  return new ApiError(apiError('ServiceUnavailable', doing).status, { cause });
}

export function isStatus(value: unknown): value is Status {
  return typeof value === 'object' && value !== null && 'kind' in value && value.kind === 'Status';
}
