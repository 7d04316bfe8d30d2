import { apiError } from '../../api/api-error.ts';

/** The sender of a request. */
export interface User {
  readonly name: string;
  readonly groups: readonly string[];
  /** Distinguishes the user from an earlier one with the same name. */
  readonly uid?: string;
  /** Additional attributes, which RBAC ignores. */
  readonly extra?: Readonly<Record<string, readonly string[]>>;
}

export const authenticatedGroup = 'system:authenticated';

export const anonymousUser: User = { name: 'system:anonymous', groups: ['system:unauthenticated'] };

export function userOfAccount(namespace: string, name: string): User {
  return {
    name: `system:serviceaccount:${namespace}:${name}`,
    groups: ['system:serviceaccounts', `system:serviceaccounts:${namespace}`, authenticatedGroup],
  };
}

/** The error for any invalid credential. It deliberately gives no details. */
export function unauthorized(): Error {
  return apiError('Unauthorized', 'Unauthorized');
}

/** Returns the ServiceAccount that a user name refers to, or undefined for any other user. */
export function parseAccount(
  user: string,
): { readonly namespace: string; readonly name: string } | undefined {
  const [, namespace, name] = /^system:serviceaccount:([a-z0-9-]+):([a-z0-9.-]+)$/.exec(user) ?? [];
  return namespace === undefined || name === undefined ? undefined : { namespace, name };
}

/**
 * Returns the name under which the user's requests count against a limit. The ServiceAccounts of a namespace share one,
 * because a tenant can create any number of them.
 */
export function findRateLimitKey(user: string): string {
  const account = parseAccount(user);
  return account === undefined ? user : `system:serviceaccounts:${account.namespace}`;
}
