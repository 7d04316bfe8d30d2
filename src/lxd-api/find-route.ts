import { toObjectName } from '../api/formats/lxd-name.ts';
import type { Call, Route } from './call.ts';
import { LxdError } from './reply.ts';

export interface Match extends Pick<Call, 'collection'> {
  readonly route: Route;
  readonly params: ReadonlyMap<string, string>;
}

const objectParams = [':backup', ':name', ':pool', ':snapshot'];

/** `pathname` begins with `/1.0`. Returns undefined if no route has this method and path. */
export function findRoute(routes: readonly Route[], method: string, pathname: string): Match | undefined {
  const [version, ...segments] = decode(pathname);
  if (version !== '1.0') return undefined;
  const collection =
    segments[0] === 'containers' || segments[0] === 'virtual-machines' ? segments[0] : 'instances';
  if (collection !== 'instances') segments[0] = 'instances';
  for (const route of routes) {
    const params =
      route.method === method ? match(route.path.split('/').filter(Boolean), segments) : undefined;
    if (params !== undefined) return { route, params, collection };
  }
  return undefined;
}

function decode(pathname: string): string[] {
  try {
    return pathname.split('/').filter(Boolean).map(decodeURIComponent);
  } catch {
    throw new LxdError(400, 'The path has an invalid escape');
  }
}

function match(pattern: readonly string[], segments: readonly string[]): Map<string, string> | undefined {
  const takesRest = pattern.at(-1)?.startsWith('*') === true;
  if (takesRest ? segments.length < pattern.length : segments.length !== pattern.length) return undefined;
  const params = new Map<string, string>();
  for (const [index, part] of pattern.entries()) {
    if (part.startsWith('*')) params.set(part.slice(1), segments.slice(index).join('/'));
    else if (part.startsWith(':'))
      params.set(part.slice(1), (objectParams.includes(part) ? toObjectName : String)(segments[index] ?? ''));
    else if (part !== segments[index]) return undefined;
  }
  return params;
}
