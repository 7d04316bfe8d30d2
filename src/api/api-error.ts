/** One problem with one field of a rejected request. */
export interface StatusCause {
  readonly reason: string;
  readonly message: string;
  readonly field?: string;
}

/** The reason of a cause when a quota limits a resource for which the object sets no limit. */
export const limitRequiredCause = 'LimitRequired';

export interface StatusDetails {
  readonly name?: string;
  readonly group?: string;
  readonly kind?: string;
  readonly uid?: string;
  readonly causes?: readonly StatusCause[];
  readonly retryAfterSeconds?: number;
}

/** The body of every API error. */
export interface Status {
  readonly kind: 'Status';
  readonly apiVersion: 'v1';
  readonly metadata: { readonly continue?: string };
  readonly status: 'Failure' | 'Success';
  readonly message?: string;
  readonly reason?: StatusReason;
  readonly details?: StatusDetails;
  readonly code?: number;
}

export type StatusReason =
  | 'AlreadyExists'
  | 'BadRequest'
  | 'Conflict'
  | 'Expired'
  | 'Forbidden'
  | 'InsufficientStorage'
  | 'InternalError'
  | 'Invalid'
  | 'MethodNotAllowed'
  | 'NonZeroExitCode'
  | 'NotAcceptable'
  | 'NotFound'
  | 'RequestEntityTooLarge'
  | 'ServiceUnavailable'
  | 'Timeout'
  | 'TooManyRequests'
  | 'Unauthorized'
  | 'UnsupportedMediaType';

const codes: Record<StatusReason, number> = {
  AlreadyExists: 409,
  BadRequest: 400,
  Conflict: 409,
  Expired: 410,
  Forbidden: 403,
  InsufficientStorage: 507,
  InternalError: 500,
  Invalid: 422,
  MethodNotAllowed: 405,
  NonZeroExitCode: 500,
  NotAcceptable: 406,
  NotFound: 404,
  RequestEntityTooLarge: 413,
  ServiceUnavailable: 503,
  Timeout: 504,
  TooManyRequests: 429,
  Unauthorized: 401,
  UnsupportedMediaType: 415,
};

/** The default reason for each HTTP code. If two reasons share a code, the last one wins: `Conflict` for 409. */
export const reasonsByCode: ReadonlyMap<number, StatusReason> = new Map(
  Object.entries(codes).map(([reason, code]) => [code, reason as StatusReason]), // the keys of `codes`
);

/** An error response of the API. The server and the client use the same class. */
export class ApiError extends Error {
  override readonly name = 'ApiError';
  readonly status: Status;

  constructor(status: Status, options?: ErrorOptions) {
    super(status.message ?? status.reason ?? 'the API refused the request', options);
    this.status = status;
  }

  get reason(): StatusReason | undefined {
    return this.status.reason;
  }

  get code(): number {
    return this.status.code ?? 500;
  }
}

/** Builds an `ApiError`. The HTTP code is derived from the reason. */
export function apiError(reason: StatusReason, message: string, details?: StatusDetails): ApiError {
  return new ApiError({
    kind: 'Status',
    apiVersion: 'v1',
    metadata: {},
    status: 'Failure',
    message,
    reason,
    ...(details === undefined ? {} : { details: leaveOutEmpty(details) }),
    code: codes[reason],
  });
}

/** Kubernetes omits empty fields, such as the name of the core group or the name of an options object. */
function leaveOutEmpty({ name, group, kind, ...rest }: StatusDetails): StatusDetails {
  return {
    ...(name ? { name } : {}),
    ...(group ? { group } : {}),
    ...(kind ? { kind } : {}),
    ...rest,
  };
}

export function isApiError(error: unknown, ...reasons: readonly StatusReason[]): error is ApiError {
  if (!(error instanceof ApiError)) return false;
  return reasons.length === 0 || (error.reason !== undefined && reasons.includes(error.reason));
}

/** For `catch`: turns an API error with one of these reasons into undefined, and rethrows any other. */
export function ignoreReasons(
  ...reasons: readonly [StatusReason, ...StatusReason[]]
): (error: unknown) => undefined {
  return (error) => {
    if (!isApiError(error, ...reasons)) throw error;
  };
}
