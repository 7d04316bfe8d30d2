import { apiError, isApiError } from '../../../api/api-error.ts';
import { formatTimestamp } from '../../../api/formats/timestamp.ts';
import type { WriteDeps } from '../../admission/admission-rule.ts';
import { admitWrite } from '../../admission/admit.ts';
import { requirePermission } from '../../authz/authorizer.ts';
import { attributesOf } from '../../authz/request-attributes.ts';
import { finishDeclaredCreation, prepareDeclaredCreation } from '../../declared/declared-writes.ts';
import { identifyWriter } from '../../declared/identify-writer.ts';
import { readObject } from '../../decode/decode-body.ts';
import { typesOfKind } from '../../managed-fields/field-types.ts';
import { type FieldTrackingMode, updateManagedFields } from '../../managed-fields/track-write.ts';
import { commitWithinQuotas } from '../../quota/commit-within-quotas.ts';
import { WriteConflict, withFreshState } from '../../registry/fresh-state.ts';
import { metadataOf } from '../../registry/metadata-of.ts';
import { withRevision } from '../../registry/object-codec.ts';
import { validateBeforeSchema, prepareCreate, validateObject } from '../../registry/prepare-object.ts';
import { alreadyExists, resourceDetails } from '../../registry/refusals.ts';
import { storageKey } from '../../registry/storage-key.ts';
import type { JsonObject } from '../../../base/json-object.ts';
import { buildDefaultProfileWrite } from './first-profile.ts';
import { forecastWarnings } from './forecast-warnings.ts';
import { checkNamespaceMatches, namespacedNameForCreate } from '../object-place.ts';
import type { ObjectResult, ResourceContext } from '../resource-context.ts';
import { withoutUnsetFields } from './unset-fields.ts';
import { restoreObject } from './restore-object.ts';
import { trackUpdate } from './track-update.ts';
import {
  type WriteOptions,
  parseWriteOptions,
  listSentOptions,
  reportFieldValidation,
} from './write-options.ts';
import { markIfExpired } from './mark-if-expired.ts';

const maxGenerateAttempts = 8;
const longestName = 253; // names are truncated, because they are logged before they are validated

export async function createObject(deps: WriteDeps, context: ResourceContext): Promise<ObjectResult> {
  const { exchange, kind, info } = context;
  const options = parseWriteOptions(exchange.url.searchParams, 'CreateOptions');
  const { value, duplicateFields } = await readObject(exchange, kind.served.kind);
  const input = validateBeforeSchema(kind, value);
  if (kind.served.namespaced && info.namespace === undefined) {
    const message = `create needs a namespace in the path of ${kind.served.plural}`;
    throw apiError('MethodNotAllowed', message, resourceDetails(kind.served));
  }
  checkNamespaceMatches(context, input);
  if ((metadataOf(input).resourceVersion ?? '') !== '') {
    throw apiError('BadRequest', 'resourceVersion should not be set on objects to be created');
  }
  return insertObject(deps, context, { input, duplicateFields, options });
}

/** A PUT or an apply of a missing object creates it, so permission to update must not bypass permission to create. */
export function checkMayCreate({ authorizer }: WriteDeps, { exchange, info, user }: ResourceContext): void {
  requirePermission(authorizer, user, attributesOf({ ...info, verb: 'create' }, exchange.url.searchParams));
}

interface NewObject {
  readonly input: JsonObject;
  readonly duplicateFields: readonly string[];
  readonly options: WriteOptions;
  /** How the write is recorded in managedFields. The default is an ordinary update. */
  readonly tracking?: FieldTrackingMode;
}

/** Stores the object. If a generated name is taken, tries another one. */
export async function insertObject(
  deps: WriteDeps,
  context: ResourceContext,
  draft: NewObject,
): Promise<ObjectResult> {
  const isNameGenerated = ((metadataOf(draft.input) as { name?: string }).name ?? '') === '';
  const { signal } = context.exchange;
  for (let attempt = 1; ; attempt += 1) {
    try {
      const object = await withFreshState(deps.store, signal, () => insertOnce(deps, context, draft));
      return { kind: 'object', code: 201, object };
    } catch (error) {
      const isTaken = isNameGenerated && isApiError(error, 'AlreadyExists');
      if (!isTaken || attempt >= maxGenerateAttempts) throw error;
    }
  }
}

async function insertOnce(
  deps: WriteDeps,
  context: ResourceContext,
  { input, duplicateFields, options, tracking }: NewObject,
): Promise<JsonObject> {
  const { kind, exchange, user, term } = context;
  const place = namespacedNameForCreate(context, input);
  exchange.log.createdName = place.name.slice(0, longestName);
  exchange.log.isDryRun = options.isDryRun;
  await exchange.pace();
  const mode = tracking ?? trackUpdate(context, { input, options });
  const writer = identifyWriter(context, { self: mode.self, input, stored: undefined });
  const unburied = prepareDeclaredCreation(deps, context, { writer, place, input });
  const wanted = withoutUnsetFields(kind.served, input);
  const { object: created, unknownFields } = prepareCreate(kind, wanted, place, deps.clock.now());
  const prepared = restoreObject(deps, context, place, { input, created });
  reportFieldValidation({ unknownFields, duplicateFields }, options.fieldValidation, {
    ...kind.served,
    warnings: exchange.warnings,
  });
  await exchange.pace();
  validateObject(kind, prepared, undefined, exchange.warnings);
  await exchange.pace();
  const admission = {
    operation: 'create',
    kind,
    place,
    user,
    declaredBy: writer.manager,
    options: listSentOptions(exchange.url.searchParams),
  } as const;
  const accepted = admitWrite({ ...admission, object: prepared, exchange, isDryRun: options.isDryRun }, deps);
  const {
    object: admitted,
    conditions,
    companions,
  } = finishDeclaredCreation(deps, context, writer, accepted);
  const tracked = updateManagedFields(mode, {
    stored: undefined,
    object: admitted,
    isChanged: true,
    time: formatTimestamp(deps.clock.now()),
    findType: typesOfKind(deps.registry, kind),
  });
  const object = markIfExpired(kind, tracked, deps.clock.now());
  const key = storageKey(kind.prefix, place);
  const write = {
    operation: { kind: 'put', key, value: kind.codec.encode(object) },
    companions: [...buildDefaultProfileWrite(deps, kind, place), ...unburied.companions, ...companions],
    conditions: [{ key, revision: 0 }, ...unburied.conditions, ...conditions],
    isDryRun: options.isDryRun,
    term,
  } as const;
  deps.ownerLimits.check(context, { write, object });
  await exchange.pace();
  const warnings = await forecastWarnings(deps, user, { key, stored: undefined, object });
  const result = await commitWithinQuotas(deps, { write, kind, place, user, object }, exchange.signal);
  if (result.kind !== 'conflict') for (const warning of warnings) exchange.warnings.add(warning);
  switch (result.kind) {
    // Return the object with defaults, as a read would. Without its default status, tools that use kstatus would report a new
    // object as ready.
    case 'written':
      return withRevision(kind.schema.applyDefaults(object), result.revision);
    case 'dry-run':
      return kind.schema.applyDefaults(object);
    case 'conflict': {
      const entry = deps.store.get(key);
      const there = entry === undefined ? undefined : metadataOf(kind.codec.decode(entry));
      const refusal = alreadyExists(kind, place.name, there?.deletionTimestamp !== undefined);
      // Any other key is one that other writers change too, such as a snapshot's source.
      throw result.key === key ? refusal : new WriteConflict(refusal, true);
    }
  }
}
