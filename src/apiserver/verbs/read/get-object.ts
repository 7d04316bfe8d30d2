import { requireStoredObject, namespacedNameOf } from '../object-place.ts';
import type { ObjectResult, ResourceContext } from '../resource-context.ts';
import { type ReadDeps, parseResourceVersion, waitForCacheRevision } from './read-revision.ts';

export async function getObject(deps: ReadDeps, context: ResourceContext): Promise<ObjectResult> {
  const { exchange, kind } = context;
  const place = namespacedNameOf(context);
  const wanted = parseResourceVersion(exchange.url.searchParams.get('resourceVersion'), 'GetOptions');
  await waitForCacheRevision(deps, wanted, exchange.signal);
  return { kind: 'object', code: 200, object: requireStoredObject(deps, kind, place).stored };
}
