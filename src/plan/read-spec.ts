import { apiError } from '../api/api-error.ts';
import { plans, type PlanSpec } from '../api/plan.ts';
import { builtInKind } from '../apiserver/schema/builtin/built-in-kind.ts';
import { field, resourceSchema } from '../apiserver/schema/builtin/schema-parts.ts';
import { fieldCause, invalidObject } from '../apiserver/schema/field-cause.ts';
import { compileKindSchema } from '../apiserver/schema/kind-schema.ts';
import type { OpenApiSchema } from '../apiserver/schema/open-api-schema.ts';
import type { JsonObject } from '../base/json-object.ts';
import { musterGroup } from '../api/meta.ts';

// The same limit as for a GitRepository.
const maxChanges = 2_000;

const name: OpenApiSchema = { type: 'string', minLength: 1, maxLength: 253 };
const keepsAll = { 'x-kubernetes-preserve-unknown-fields': true } as const;
const textMap = { ...field.any(''), type: 'object' } as const;
const object = {
  ...keepsAll,
  ...field.object('', {
    'apiVersion!': name,
    'kind!': name,
    'metadata!': {
      ...keepsAll,
      ...field.object('', { 'name!': name, namespace: name, annotations: textMap }),
    },
  }),
};
const file = field.object('', { 'file!': field.text(''), 'text!': field.text('') });
const change = field.object('', {
  'action!': { type: 'string', enum: ['Apply', 'Create', 'Delete', 'Patch'] },
  'object!': object,
});

/** The kind is not in discovery, so the fields need no descriptions: see `PlanSpec`. */
const served = builtInKind({
  group: musterGroup,
  kind: plans.kind,
  namespaced: false,
  schema: resourceSchema('', {
    'spec!': field.object('', {
      namespace: name,
      files: { ...field.list('', file), maxItems: maxChanges },
      changes: { ...field.list('', change), maxItems: maxChanges },
      serverSide: field.object('', { 'fieldManager!': name, force: field.flag('') }),
      pruneSelector: { type: 'string', minLength: 1, maxLength: 4_096 },
      repository: name,
      decryptionSecretName: name,
    }),
  }),
});
const schema = compileKindSchema(served);

/** Throws the refusal of a request that is not a valid Plan. */
export function readPlanSpec(body: JsonObject): PlanSpec {
  const { object: plan, unknownFields } = schema.prune({ ...body, metadata: { name: 'plan' } });
  const causes = [
    ...unknownFields.map((path) => fieldCause.forbidden(path, 'a Plan has no such field')),
    ...schema.validate(plan),
  ];
  if (causes.length > 0) throw invalidObject(served, '', causes);
  const spec = plan['spec'] as PlanSpec; // validated above
  if (spec.repository !== undefined && (spec.serverSide ?? spec.pruneSelector) !== undefined)
    throw apiError(
      'BadRequest',
      'a repository applies and prunes in its own way: omit serverSide and pruneSelector',
    );
  if (spec.repository !== undefined && spec.decryptionSecretName !== undefined)
    throw apiError('BadRequest', 'a repository decrypts with its own keys: omit decryptionSecretName');
  return spec;
}
