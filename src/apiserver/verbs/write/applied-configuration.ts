import { apiError } from '../../../api/api-error.ts';
import { managedFieldsOf } from '../../managed-fields/managed-fields-of.ts';
import { findApplyProblems } from '../../managed-fields/typed/check-configuration.ts';
import { typeOfObject } from '../../managed-fields/typed/field-type.ts';
import { metadataOf, withMetadata } from '../../registry/metadata-of.ts';
import { validateBeforeSchema } from '../../registry/prepare-object.ts';
import type { NamespacedName } from '../../registry/storage-key.ts';
import type { JsonObject } from '../../../base/json-object.ts';
import { checkNameMatches, checkNamespaceMatches } from '../object-place.ts';
import type { ResourceContext } from '../resource-context.ts';

/** Returns the configuration with its name, limited to the part that the request can write. Throws a 400 if it is invalid. */
export function validateApplyConfiguration(
  context: ResourceContext,
  place: NamespacedName,
  value: JsonObject,
): JsonObject {
  const { kind } = context;
  const { apiVersion = '', kind: given = '' } = value;
  if (apiVersion === '' || given === '') {
    const type = `${groupVersionText(apiVersion)}, Kind=${typeof given === 'string' ? given : ''}`;
    throw apiError('BadRequest', `invalid object type: ${type}: apply needs apiVersion and kind`);
  }
  const object = validateBeforeSchema(kind, value);
  if (managedFieldsOf(object) !== undefined) {
    throw apiError('BadRequest', 'metadata.managedFields must be nil');
  }
  const named = withMetadata(object, { ...metadataOf(object), name: metadataOf(object).name || place.name });
  checkNameMatches(place, named);
  checkNamespaceMatches(context, named);
  const problems = findApplyProblems(named, typeOfObject(kind.served.schema));
  if (problems.length > 0) throw cannotApply(context, place, problems);
  return limitToPart(context, named);
}

/** Keeps only the status for an apply to the status subresource, and drops the status from any other apply. */
function limitToPart({ kind, info }: ResourceContext, configuration: JsonObject): JsonObject {
  const { status, ...rest } = configuration;
  if (info.subresource !== 'status') return kind.served.statusSubresource ? rest : configuration;
  const { apiVersion, kind: name, metadata } = configuration;
  const { name: objectName, namespace, uid, resourceVersion } = metadata as JsonObject; // checked by checkEnvelope
  const given = Object.entries({ name: objectName, namespace, uid, resourceVersion });
  const identity = Object.fromEntries(given.filter(([, text]) => text !== undefined));
  return { apiVersion, kind: name, metadata: identity, ...(status === undefined ? {} : { status }) };
}

function cannotApply({ kind }: ResourceContext, place: NamespacedName, problems: readonly string[]): Error {
  const [first = ''] = problems;
  const text = problems.length === 1 ? first : `errors:\n${problems.map((line) => `  ${line}`).join('\n')}`;
  const what = `${place.namespace ?? ''}/${place.name}; ${kind.apiVersion}, Kind=${kind.served.kind}`;
  return apiError('BadRequest', `failed to create typed patch object (${what}): ${text}`);
}

function groupVersionText(apiVersion: unknown): string {
  const text = typeof apiVersion === 'string' ? apiVersion : '';
  return text.includes('/') ? text : `/${text}`;
}
