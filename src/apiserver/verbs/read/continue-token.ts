import { apiError } from '../../../api/api-error.ts';
import { isJsonObject, parseJson } from '../../../base/json-object.ts';

/** The position of a paged list: its last key and its revision. */
export interface ContinueToken {
  /** -1 requests the newest state, because the list's original revision was compacted. */
  readonly revision: number;
  /** The key of the previous page's last object, without the list's prefix. */
  readonly after: string;
}

const tokenVersion = 'muster/v1';

export function formatContinueToken({ revision, after }: ContinueToken): string {
  return Buffer.from(JSON.stringify({ v: tokenVersion, rv: revision, after })).toString('base64url');
}

export function parseContinueToken(text: string): ContinueToken {
  const token = parseJson(Buffer.from(text, 'base64url').toString('utf8'));
  if (!isJsonObject(token) || token['v'] !== tokenVersion)
    throw invalidToken('it was not issued by this server');
  const { rv, after } = token;
  if (typeof rv !== 'number' || !Number.isSafeInteger(rv) || typeof after !== 'string') {
    throw invalidToken('it is incomplete');
  }
  // The token comes from the client, so its key must stay below the prefix that the request was authorized for.
  if (after === '' || after.split('/').some((segment) => segment === '..'))
    throw invalidToken('the key is invalid');
  return { revision: rv, after };
}

function invalidToken(problem: string): Error {
  return apiError('BadRequest', `invalid continue token: ${problem}`);
}
