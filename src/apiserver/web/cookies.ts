import type { Exchange } from '../http/exchange.ts';

export interface Cookie {
  /** With the `__Host-` prefix, browsers accept the cookie only from this exact host, over HTTPS. */
  readonly name: `__Host-${string}`;
  readonly sameSite: 'Lax' | 'Strict';
  readonly lifeMs: number;
}

/** The longest that a session lasts, however much it is used. */
export const sessionCookie: Cookie = { name: '__Host-muster', sameSite: 'Strict', lifeMs: 7 * 86_400_000 };
/** The sign-on cookie is `SameSite=Lax`, because the browser must send it when it returns from the identity provider. */
export const signOnCookie: Cookie = { name: '__Host-muster-sign-on', sameSite: 'Lax', lifeMs: 600_000 };

/** Sets a cookie on the response, including an error response. An empty value deletes it. */
export function setCookie({ response }: Exchange, { name, sameSite, lifeMs }: Cookie, value: string): void {
  const maxAge = value === '' ? 0 : lifeMs / 1_000;
  const others = [response.getHeader('set-cookie') ?? []].flat().map(String);
  response.setHeader('set-cookie', [
    ...others.filter((other) => !other.startsWith(`${name}=`)),
    `${name}=${value}; Max-Age=${maxAge}; Path=/; Secure; HttpOnly; SameSite=${sameSite}`,
  ]);
}
