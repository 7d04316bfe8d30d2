import { ignoreReasons } from '../../../api/api-error.ts';
import type { WriteDeps } from '../../admission/admission-rule.ts';
import { metadataOf } from '../../registry/metadata-of.ts';
import { resourceDetails } from '../../registry/refusals.ts';
import type { ResourceKind } from '../../registry/resource-kind.ts';
import type { JsonObject } from '../../../base/json-object.ts';
import { readDeleteOptions } from './delete-options.ts';
import { listObjects } from '../read/list-objects.ts';
import { namespacedNameOf } from '../object-place.ts';
import { removeObject } from './remove-object.ts';
import type { ListResult, ObjectResult, PlainJsonResult, ResourceContext } from '../resource-context.ts';

export async function deleteObject(
  deps: WriteDeps,
  context: ResourceContext,
): Promise<ObjectResult | PlainJsonResult> {
  const { exchange } = context;
  const options = await readDeleteOptions(exchange);
  exchange.log.isDryRun = options.isDryRun;
  const removal = { ...context, place: namespacedNameOf(context), options, warnings: exchange.warnings };
  const { object, isGone } = await removeObject(deps, removal, exchange.signal);
  if (!isGone) return { kind: 'object', code: 200, object };
  return { kind: 'plain', code: 200, body: successStatus(context.kind, object) };
}

function successStatus({ served }: ResourceKind, object: JsonObject): object {
  const { name, uid } = metadataOf(object);
  const { group, kind } = resourceDetails(served);
  const details = { name, ...(group === '' ? {} : { group }), kind, uid };
  return { kind: 'Status', apiVersion: 'v1', metadata: {}, status: 'Success', details };
}

/** Deletes the objects that a list with the same parameters returns. Ignores those that are already gone. */
export async function deleteCollection(deps: WriteDeps, context: ResourceContext): Promise<ListResult> {
  const options = await readDeleteOptions(context.exchange);
  context.exchange.log.isDryRun = options.isDryRun;
  const list = await listObjects(deps, context);
  for (const entry of list.entries) {
    const { name, namespace } = metadataOf(context.kind.codec.decode(entry));
    const removal = { ...context, place: { name, namespace }, options, warnings: context.exchange.warnings };
    await removeObject(deps, removal, context.exchange.signal).catch(ignoreReasons('NotFound'));
  }
  return list;
}
