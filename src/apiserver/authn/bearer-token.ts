import { decodeJwt } from 'jose';
import { type AnyRequest, headerOf } from '../http/exchange.ts';
import { type ServiceAccountTokens, serviceAccountIssuer } from './service-account-tokens.ts';
import { unauthorized, type User } from './user.ts';

/** Returns the user of a token, or undefined for another issuer's token. Throws `Unauthorized`. */
export interface TokenIssuer {
  readonly issuer: () => string | undefined;
  verify(token: string): Promise<User>;
}

export type TokenAuthenticator = (token: string) => Promise<User>;

/** Verifies a token only with the issuer that it names, so a slow issuer delays only its own users. */
export function createTokenAuthenticator(
  serviceAccounts: ServiceAccountTokens,
  others: readonly TokenIssuer[],
): TokenAuthenticator {
  const issuers: readonly TokenIssuer[] = [
    { issuer: () => serviceAccountIssuer, verify: (token) => serviceAccounts.verify(token) },
    ...others,
  ];
  return async (token) => {
    const named = issuerOf(token);
    const issuer = issuers.find((one) => named !== undefined && one.issuer() === named);
    if (issuer === undefined) throw unauthorized();
    return issuer.verify(token);
  };
}

/** Returns the token's issuer without verifying it. It only selects which issuer verifies the token. */
function issuerOf(token: string): string | undefined {
  try {
    return decodeJwt(token).iss;
  } catch {
    return undefined;
  }
}

/** Returns the bearer token, or undefined without an `Authorization` header. Throws `Unauthorized` for any other scheme. */
export function bearerTokenOf(request: AnyRequest): string | undefined {
  const header = headerOf(request, 'authorization');
  if (header === undefined) return undefined;
  const token = /^Bearer +(\S+)$/i.exec(header.trim())?.[1];
  if (token === undefined) throw unauthorized();
  return token;
}
