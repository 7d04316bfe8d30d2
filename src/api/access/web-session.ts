export const webPaths = {
  page: '/ui/',
  login: '/ui/login',
  session: '/ui/session',
  sessions: '/ui/sessions',
  codes: '/ui/codes',
  signOn: '/ui/oidc/start',
  callback: '/ui/oidc/callback',
} as const;

/** The response of `/ui/session`. */
export interface SessionState {
  readonly member: string;
  readonly version: string;
  readonly hasOidc: boolean;
  /** Whether this member can write now. */
  readonly hasQuorum: boolean;
  readonly user?: { readonly name: string; readonly groups: readonly string[] } | undefined;
  /** The name of the Session, if the credential is a cookie. */
  readonly session?: string | undefined;
  readonly expiresAt?: string | undefined;
  /** The browser is connected through `muster ui`. */
  readonly isForwarded?: boolean;
}

/** The response of `/ui/codes`. */
export interface SignInCode {
  readonly code: string;
  readonly expiresAt: string;
}

/**
 * Whether the path is the page or one of its static files. These are the same for all users, so other sites may link to
 * them.
 */
export function isPagePath(path: string): boolean {
  return /^\/ui(?:$|\/(?!(?:sessions?|codes|oidc)(?:\/|$)))/.test(path);
}
