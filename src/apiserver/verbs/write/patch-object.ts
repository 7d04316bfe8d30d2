import type { WriteDeps } from '../../admission/admission-rule.ts';
import { decodePatchBody } from '../../decode/decode-body.ts';
import { headerOf } from '../../http/exchange.ts';
import { readBody } from '../../http/request-body.ts';
import { withFreshState } from '../../registry/fresh-state.ts';
import { metadataOf } from '../../registry/metadata-of.ts';
import { validateBeforeSchema } from '../../registry/prepare-object.ts';
import type { ResourceKind } from '../../registry/resource-kind.ts';
import { fieldCause, invalidObject } from '../../schema/field-cause.ts';
import type { JsonObject } from '../../../base/json-object.ts';
import { applyObject, isApply } from './apply-object.ts';
import { choosePatcher } from './choose-patcher.ts';
import {
  checkNameMatches,
  checkNamespaceMatches,
  checkUidIsKept,
  requireStoredObject,
  namespacedNameOf,
} from '../object-place.ts';
import { replaceObject } from './replace-object.ts';
import type { ObjectResult, ResourceContext } from '../resource-context.ts';
import { trackUpdate } from './track-update.ts';
import { invalidOptions, parseWriteOptions } from './write-options.ts';

export async function patchObject(deps: WriteDeps, context: ResourceContext): Promise<ObjectResult> {
  const { exchange, kind } = context;
  const contentType = headerOf(exchange.request, 'content-type') ?? '';
  if (isApply(contentType)) return applyObject(deps, context);
  const query = exchange.url.searchParams;
  const patcher = choosePatcher(contentType, { isStrategic: kind.served.builtIn });
  const options = parseWriteOptions(query, 'PatchOptions');
  if (query.has('force')) {
    const cause = fieldCause.forbidden('force', 'may not be specified for non-apply patch');
    throw invalidOptions('PatchOptions', cause);
  }
  const place = namespacedNameOf(context);
  const { value: patch, duplicateFields } = decodePatchBody(await readBody(exchange));
  return withFreshState(deps.store, exchange.signal, async () => {
    await exchange.pace();
    const { entry, stored } = requireStoredObject(deps, kind, place);
    const patched = patcher(stored, patch);
    checkTypeIsKept(kind, patched, stored);
    const input = validateBeforeSchema(kind, patched);
    checkNameMatches(place, input);
    checkNamespaceMatches(context, input);
    checkUidIsKept(kind, input, metadataOf(stored).uid);
    const tracking = trackUpdate(context, { input, options, isPatch: true });
    return replaceObject(deps, context, { place, entry, input, duplicateFields, options, tracking });
  });
}

function checkTypeIsKept({ served }: ResourceKind, patched: JsonObject, stored: JsonObject): void {
  const causes = ['apiVersion', 'kind']
    .filter((field) => patched[field] !== stored[field])
    .map((field) => fieldCause.invalid(field, patched[field], 'must not be changed by a patch'));
  if (causes.length > 0) throw invalidObject(served, metadataOf(stored).name, causes);
}
