import { apiError } from '../../api/api-error.ts';
import type { WriteDeps } from '../admission/admission-rule.ts';
import { decodePatchBody, readObject } from '../decode/decode-body.ts';
import { headerOf } from '../http/exchange.ts';
import { readBody } from '../http/request-body.ts';
import { managedFieldsOf } from '../managed-fields/managed-fields-of.ts';
import { findApplyProblems } from '../managed-fields/typed/check-configuration.ts';
import { typeOfObject } from '../managed-fields/typed/field-type.ts';
import { withFreshState } from '../registry/fresh-state.ts';
import { metadataOf } from '../registry/metadata-of.ts';
import { conflict, notFound } from '../registry/refusals.ts';
import type { NamespacedName } from '../registry/storage-key.ts';
import { type JsonObject, asObject, isJsonObject, ownProperty } from '../../base/json-object.ts';
import { pruneObject } from '../schema/prune.ts';
import type { ScaleSubresource } from '../schema/served-kind.ts';
import { applyObject, isApply } from '../verbs/write/apply-object.ts';
import { choosePatcher } from '../verbs/write/choose-patcher.ts';
import { getObject } from '../verbs/read/get-object.ts';
import { checkNameMatches, requireStoredObject, namespacedNameOf } from '../verbs/object-place.ts';
import { replaceObject } from '../verbs/write/replace-object.ts';
import type { ObjectResult, PlainJsonResult, ResourceContext } from '../verbs/resource-context.ts';
import { trackUpdate } from '../verbs/write/track-update.ts';
import { parseWriteOptions, reportFieldValidation } from '../verbs/write/write-options.ts';
import { scaleSchema, toScale, withReplicas } from './scale-object.ts';
import { scaleDocument } from './stored-subresources.ts';

/** Reads and writes the number of replicas. A write is handled as a write to the object. */
export async function serveScale(deps: WriteDeps, context: ResourceContext): Promise<PlainJsonResult> {
  const { exchange, info, kind } = context;
  const paths = kind.served.scaleSubresource;
  if (paths === undefined) throw notFound(kind, '');
  const serve = (): Promise<ObjectResult> => {
    if (info.verb === 'get') return getObject(deps, context);
    if (info.verb === 'update' || !isApply(headerOf(exchange.request, 'content-type'))) {
      return writeScale(deps, context, paths);
    }
    return applyObject(deps, context, (_context, place, value) => readApplied(context, place, value, paths));
  };
  const { object } = await serve();
  return { kind: 'plain', code: 200, body: toScale(object, paths) };
}

interface Wanted {
  /** Computes the desired Scale from the current one. */
  readonly change: (scale: JsonObject) => JsonObject;
  readonly duplicateFields: readonly string[];
}

async function writeScale(
  deps: WriteDeps,
  context: ResourceContext,
  paths: ScaleSubresource,
): Promise<ObjectResult> {
  const { exchange, kind, info } = context;
  const isPatch = info.verb === 'patch';
  const options = parseWriteOptions(exchange.url.searchParams, isPatch ? 'PatchOptions' : 'UpdateOptions');
  const place = namespacedNameOf(context);
  const { change, duplicateFields } = await (isPatch ? readPatch(context) : readScale(context));
  return withFreshState(deps.store, exchange.signal, () => {
    const { entry, stored } = requireStoredObject(deps, kind, place);
    const unknownFields: string[] = [];
    const changed = change(toScale(stored, paths));
    checkType(changed);
    const complete = { ...changed, metadata: asObject(changed['metadata']) };
    const scale = pruneObject(complete, scaleSchema, unknownFields);
    checkNameMatches(place, scale);
    checkPreconditions(context, scale, stored);
    const found = { unknownFields, duplicateFields };
    reportFieldValidation(found, options.fieldValidation, { ...scaleDocument, warnings: exchange.warnings });
    const input = withReplicas(stored, paths, readReplicas(scale));
    const tracking = trackUpdate(context, { input, options, isPatch: true });
    return replaceObject(deps, context, { place, entry, input, duplicateFields: [], options, tracking });
  });
}

async function readScale({ exchange }: ResourceContext): Promise<Wanted> {
  const { value, duplicateFields } = await readObject(exchange, scaleDocument.kind);
  return { change: () => value, duplicateFields };
}

async function readPatch({ exchange }: ResourceContext): Promise<Wanted> {
  const patcher = choosePatcher(headerOf(exchange.request, 'content-type') ?? '', { isStrategic: true });
  const { value, duplicateFields } = decodePatchBody(await readBody(exchange));
  return { change: (scale) => patcher(scale, value), duplicateFields };
}

function checkType({ apiVersion = 'autoscaling/v1', kind = scaleDocument.kind }: JsonObject): void {
  if (apiVersion === 'autoscaling/v1' && kind === scaleDocument.kind) return;
  const given = `${String(apiVersion)}, Kind=${String(kind)}`;
  throw apiError('BadRequest', `expected a scale (autoscaling/v1, Kind=Scale), not ${given}`);
}

/** Without a resourceVersion, the number is set regardless of concurrent changes. */
function checkPreconditions({ kind }: ResourceContext, scale: JsonObject, stored: JsonObject): void {
  const { uid = '', resourceVersion = '' } = metadataOf(scale);
  const current = metadataOf(stored);
  const isOther = uid !== '' && uid !== current.uid;
  const isStale = !['', '0', current.resourceVersion].includes(resourceVersion);
  if (isOther || isStale) throw conflict(kind, current.name);
}

function readReplicas(scale: JsonObject): number {
  const spec = scale['spec'] ?? {};
  const replicas = isJsonObject(spec) ? (spec['replicas'] ?? 0) : undefined;
  if (typeof replicas === 'number' && Number.isInteger(replicas)) return replicas;
  const problem = 'spec.replicas must be an integer';
  throw apiError('BadRequest', `Scale in version "v1" cannot be handled as a Scale: ${problem}`);
}

/** Converts an applied Scale into a configuration for its object, so that the manager owns only the replicas field. */
function readApplied(
  { kind }: ResourceContext,
  place: NamespacedName,
  value: JsonObject,
  paths: ScaleSubresource,
): JsonObject {
  const scale: JsonObject = { ...value, metadata: { name: place.name, ...asObject(value['metadata']) } };
  checkType({ apiVersion: '', kind: '', ...scale });
  if (managedFieldsOf(scale) !== undefined) {
    throw apiError('BadRequest', 'metadata.managedFields must be nil');
  }
  const problems = findApplyProblems(scale, typeOfObject(scaleSchema));
  if (problems.length > 0) {
    throw apiError('BadRequest', `failed to create typed patch object (Scale): ${problems.join('; ')}`);
  }
  checkNameMatches(place, scale);
  const { name, uid, resourceVersion } = metadataOf(scale);
  const identity = {
    apiVersion: kind.apiVersion,
    kind: kind.served.kind,
    metadata: {
      name,
      ...(uid === undefined ? {} : { uid }),
      ...(resourceVersion === undefined ? {} : { resourceVersion }),
    },
  };
  const replicas = ownProperty(asObject(scale['spec']), 'replicas');
  return replicas === undefined ? identity : withReplicas(identity, paths, replicas);
}
