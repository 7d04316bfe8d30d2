import { findStored, placeOf } from '../object-place.ts';
import type { ObjectAnswer, ResourceContext } from '../resource-context.ts';
import { type ReadDeps, parseResourceVersion, reachRevision } from './read-revision.ts';

export async function getObject(deps: ReadDeps, context: ResourceContext): Promise<ObjectAnswer> {
  const { exchange, kind } = context;
  const place = placeOf(context);
  const wanted = parseResourceVersion(exchange.url.searchParams.get('resourceVersion'), 'GetOptions');
  await reachRevision(deps, wanted, exchange.signal);
  return { kind: 'object', code: 200, object: findStored(deps, kind, place).stored };
}
