import { ApiError, apiError, reasonsByCode, type Status } from '../api/api-error.ts';
import { parseJson } from '../base/json-object.ts';

/** Turns the answer of a refused request into the error that the server meant. */
export function refusalFrom(code: number, body: string, doing: string): ApiError {
  // Any other body comes from a proxy or another server, and is of no use to users.
  const status = parseJson(body);
  if (isStatus(status)) return new ApiError(status);
  const error = apiError(reasonsByCode.get(code) ?? 'InternalError', `${doing}: HTTP ${code}`);
  return new ApiError({ ...error.status, code });
}

/** Not reached, or lost on the way: nothing is known but that the API did not answer. */
export function unreachable(doing: string, cause: unknown): ApiError {
  return new ApiError(apiError('ServiceUnavailable', doing).status, { cause });
}

export function isStatus(value: unknown): value is Status {
  return typeof value === 'object' && value !== null && 'kind' in value && value.kind === 'Status';
}
