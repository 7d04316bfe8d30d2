import { formatTimestamp } from '../../../api/formats/timestamp.ts';
import type { WriteDeps } from '../../admission/admission-rule.ts';
import { prepareDeclaredUpdate } from '../../declared/declared-writes.ts';
import { decodeApplyBody } from '../../decode/decode-body.ts';
import { parseMediaType } from '../../http/accept.ts';
import { readBody } from '../../http/request-body.ts';
import { applyToObject } from '../../managed-fields/apply-to-object.ts';
import { typesOfKind } from '../../managed-fields/field-types.ts';
import type { FieldTrackingMode } from '../../managed-fields/track-write.ts';
import { withFreshState } from '../../registry/fresh-state.ts';
import { metadataOf } from '../../registry/metadata-of.ts';
import type { ResourceKind } from '../../registry/resource-kind.ts';
import { type NamespacedName, storageKey } from '../../registry/storage-key.ts';
import { fieldCause, invalidObject } from '../../schema/field-cause.ts';
import { findForbiddenNulls } from '../../schema/forbidden-nulls.ts';
import type { JsonObject } from '../../../base/json-object.ts';
import { validateApplyConfiguration } from './applied-configuration.ts';
import { checkMayCreate, insertObject } from './create-object.ts';
import { checkUidIsKept, requireStoredObject, namespacedNameOf } from '../object-place.ts';
import { takeUnsetRequest, withoutPaths } from './unset-fields.ts';
import { replaceObject } from './replace-object.ts';
import type { ObjectResult, ResourceContext } from '../resource-context.ts';
import { managerIdentity } from './track-update.ts';
import { type WriteOptions, invalidOptions, parseWriteOptions } from './write-options.ts';

export const applyPatchType = 'application/apply-patch+yaml';

export function isApply(contentType: string | undefined): boolean {
  return parseMediaType(contentType ?? '').type === applyPatchType;
}

interface Application {
  readonly place: NamespacedName;
  readonly configuration: JsonObject;
  readonly duplicateFields: readonly string[];
  readonly options: ApplyOptions;
}

/**
 * Server-side apply: a PATCH with exactly the fields that one manager wants to own. `readConfiguration` extracts them from
 * the body, or throws.
 */
export async function applyObject(
  deps: WriteDeps,
  context: ResourceContext,
  readConfiguration = validateApplyConfiguration,
): Promise<ObjectResult> {
  const { exchange, kind, info } = context;
  const options = parseApplyOptions(exchange.url.searchParams);
  const place = namespacedNameOf(context);
  const { value, duplicateFields } = decodeApplyBody(await readBody(exchange));
  await exchange.pace();
  const configuration = readConfiguration(context, place, value);
  const application = { place, configuration, duplicateFields, options };
  return withFreshState(deps.store, exchange.signal, async () => {
    await exchange.pace();
    const isNew = deps.store.get(storageKey(kind.prefix, place)) === undefined;
    // A write to a subresource cannot create the object.
    return isNew && info.subresource === undefined
      ? createApplied(deps, context, application)
      : updateApplied(deps, context, application);
  });
}

async function createApplied(
  deps: WriteDeps,
  context: ResourceContext,
  application: Application,
): Promise<ObjectResult> {
  checkUidIsKept(context.kind, application.configuration, undefined);
  checkMayCreate(deps, context);
  return insertObject(deps, context, { ...application, ...mergeApplied(deps, context, application, {}) });
}

async function updateApplied(
  deps: WriteDeps,
  context: ResourceContext,
  application: Application,
): Promise<ObjectResult> {
  const { entry, stored } = requireStoredObject(deps, context.kind, application.place);
  checkUidIsKept(context.kind, application.configuration, metadataOf(stored).uid);
  const self = managerIdentity(context, application.options.fieldManager, 'Apply');
  const declared = prepareDeclaredUpdate(deps, context, { self, input: application.configuration, stored });
  const merged = mergeApplied(deps, context, { ...application, configuration: declared.input }, stored);
  return replaceObject(deps, context, { ...application, ...merged, entry, declared });
}

/** Returns the object to store and its managedFields tracking. Throws a 409 that lists all conflicts. */
function mergeApplied(
  { clock, registry }: WriteDeps,
  context: ResourceContext,
  { configuration, options }: Application,
  live: JsonObject,
): { readonly input: JsonObject; readonly tracking: FieldTrackingMode } {
  const { kind } = context;
  const self = managerIdentity(context, options.fieldManager, 'Apply');
  const { rest, paths } = takeUnsetRequest(kind.served, configuration);
  const { object, managers } = applyToObject({
    live,
    configuration: rest,
    self,
    isForced: options.isForced,
    time: formatTimestamp(clock.now()),
    findType: typesOfKind(registry, kind),
    applyDefaults: (merged) => completeMerged(kind, withoutPaths(merged, paths)),
  });
  return { input: object, tracking: { kind: 'apply', self, managers } };
}

/** Applies defaults, but first rejects forbidden nulls: defaulting would drop them, and the applier would own nothing. */
function completeMerged({ schema, served }: ResourceKind, merged: JsonObject): JsonObject {
  const { metadata: _metadata, ...content } = merged;
  const nulls = findForbiddenNulls(content, served.schema);
  if (nulls.length > 0) throw invalidObject(served, metadataOf(merged).name, nulls);
  return schema.applyDefaults(merged);
}

interface ApplyOptions extends WriteOptions {
  readonly isForced: boolean;
}

function parseApplyOptions(query: URLSearchParams): ApplyOptions {
  const options = parseWriteOptions(query, 'PatchOptions');
  if (options.fieldManager === '') {
    const cause = fieldCause.required('fieldManager', 'is required for apply patch');
    throw invalidOptions('PatchOptions', cause);
  }
  const force = (query.get('force') ?? '').toLowerCase();
  return { ...options, isForced: ['1', 't', 'true'].includes(force) };
}
