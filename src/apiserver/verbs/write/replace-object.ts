import { isDeepStrictEqual } from 'node:util';
import type { StoredEntry } from '../../../consensus/store/store.ts';
import { formatTimestamp } from '../../../api/formats/timestamp.ts';
import type { WriteDeps } from '../../admission/admission-rule.ts';
import { admitWrite } from '../../admission/admit.ts';
import {
  finishDeclaredUpdate,
  prepareDeclaredUpdate,
  type PreparedUpdate,
} from '../../declared/declared-writes.ts';
import { returnSettledFields } from '../../declared/return-settled-fields.ts';
import { typeOfObject } from '../../managed-fields/typed/field-type.ts';
import { typesOfKind } from '../../managed-fields/field-types.ts';
import { managedFieldsOf } from '../../managed-fields/managed-fields-of.ts';
import { type FieldTrackingMode, updateManagedFields } from '../../managed-fields/track-write.ts';
import { commitWithinQuotas } from '../../quota/commit-within-quotas.ts';
import { replaceStored } from '../../registry/commit-write.ts';
import { WriteConflict, requireCurrentRevision } from '../../registry/fresh-state.ts';
import { metadataOf } from '../../registry/metadata-of.ts';
import { withRevision } from '../../registry/object-codec.ts';
import { prepareUpdate, validateObject } from '../../registry/prepare-object.ts';
import { conflict } from '../../registry/refusals.ts';
import type { NamespacedName } from '../../registry/storage-key.ts';
import type { JsonObject } from '../../../base/json-object.ts';
import type { ObjectResult, ResourceContext } from '../resource-context.ts';
import { forecastWarnings } from './forecast-warnings.ts';
import { type WriteOptions, listSentOptions, reportFieldValidation } from './write-options.ts';
import { listWrittenFields } from '../../audit/changed-fields.ts';
import { withoutUnsetFields } from './unset-fields.ts';

interface Replacement {
  readonly place: NamespacedName;
  readonly entry: StoredEntry;
  readonly input: JsonObject;
  readonly duplicateFields: readonly string[];
  readonly options: WriteOptions;
  readonly tracking: FieldTrackingMode;
  /** Set by a server-side apply, which takes this step before it merges its configuration. */
  readonly declared?: PreparedUpdate;
}

/**
 * The shared last step of updates and patches. Replaces `entry` with `input`, or returns the stored object if nothing would
 * change. Throws `WriteConflict` if the entry is no longer current.
 */
export async function replaceObject(
  deps: WriteDeps,
  context: ResourceContext,
  { place, entry, input, duplicateFields, options, tracking, declared: ofApply }: Replacement,
): Promise<ObjectResult> {
  const { kind, exchange, user, term } = context;
  const { subresource } = context.info;
  exchange.log.isDryRun = options.isDryRun;
  await exchange.pace();
  const stored = kind.codec.decode(entry);
  checkPreconditions(context, input, stored);
  const declared =
    ofApply === undefined
      ? prepareDeclaredUpdate(deps, context, { self: tracking.self, input, stored })
      : { ...ofApply, input };
  const wanted = withoutUnsetFields(kind.served, declared.input, stored);
  const { object: prepared, unknownFields } = prepareUpdate(kind, wanted, stored, subresource);
  reportFieldValidation({ unknownFields, duplicateFields }, options.fieldValidation, {
    ...kind.served,
    warnings: exchange.warnings,
  });
  await exchange.pace();
  validateObject(kind, prepared, stored, exchange.warnings);
  await exchange.pace();
  const admission = {
    kind,
    place,
    subresource,
    user,
    stored,
    object: prepared,
    declaredBy: declared.writer.manager,
    exchange,
    isDryRun: options.isDryRun,
    options: listSentOptions(exchange.url.searchParams),
  };
  const { conditions, companions, ...accepted } = admitWrite({ operation: 'update', ...admission }, deps);
  const admitted = finishDeclaredUpdate(deps, context, declared, { stored, object: accepted.object });
  const isChanged = !isDeepStrictEqual(withRevision(admitted, entry.revision), stored);
  const tracked = updateManagedFields(tracking, {
    stored,
    object: admitted,
    isChanged,
    time: formatTimestamp(deps.clock.now()),
    findType: typesOfKind(deps.registry, kind),
  });
  const object = returnSettledFields(tracked, declared.records, typeOfObject(kind.served.schema));
  if (!isChanged && managedFieldsOf(object) === managedFieldsOf(stored)) {
    await requireCurrentRevision(deps.store, entry, () => conflict(kind, place.name), exchange.signal);
    exchange.log.listChangedFields = () => [];
    return { kind: 'object', code: 200, object: stored };
  }
  await exchange.pace();
  const { isGone, ...replacement } = replaceStored(kind, entry.key, object);
  const write = {
    ...replacement,
    companions,
    isDryRun: options.isDryRun,
    term,
    conditions: [{ key: entry.key, revision: entry.revision }, ...conditions],
  };
  const charged = { write, kind, place, user, object, stored: { entry, object: stored } };
  deps.ownerLimits.check(context, charged);
  await exchange.pace();
  const warnings = await forecastWarnings(deps, user, { exchange, key: entry.key, stored, object });
  const result = await commitWithinQuotas(deps, charged, exchange.signal);
  if (result.kind === 'conflict') {
    const isShared = result.key.startsWith('/admission/') || companions.some(({ key }) => key === result.key);
    throw new WriteConflict(conflict(kind, place.name), isShared);
  }
  exchange.log.listChangedFields = () => listWrittenFields(stored, object, subresource);
  for (const warning of warnings) exchange.warnings.add(warning);
  const revision = result.kind === 'written' && !isGone ? result.revision : entry.revision;
  return { kind: 'object', code: 200, object: withRevision(object, revision) };
}

function checkPreconditions({ kind }: ResourceContext, input: JsonObject, stored: JsonObject): void {
  const { uid = '', resourceVersion = '' } = metadataOf(input);
  const current = metadataOf(stored);
  if (uid !== '' && uid !== current.uid) {
    const problem = `Precondition failed: UID in precondition: ${uid}, UID in object meta: ${current.uid ?? ''}`;
    throw conflict(kind, current.name, problem);
  }
  const hasPrecondition = resourceVersion !== '' && resourceVersion !== '0';
  if (hasPrecondition && resourceVersion !== current.resourceVersion) throw conflict(kind, current.name);
}
