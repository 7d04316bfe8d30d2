import type { InstanceSpec } from '../../src/api/generated/instance.ts';
import type { KubernetesObject } from '../../src/api/meta.ts';
import { resourceOfKind } from '../../src/api/references/find-references.ts';
import type { ReferenceField } from '../../src/api/references/reference-field.ts';
import type { OpenApiSchema } from '../../src/apiserver/schema/open-api-schema.ts';
import { asText, valueAt } from '../../src/base/json-object.ts';
import { OverlayStore } from '../../src/plan/overlay-store.ts';
import { Scenario } from '../../src/plan/scenario.ts';
import { readDefinitions } from './kinds.ts';

const schemas = new Map(readDefinitions().map(({ kind }) => [kind.kind, kind.schema]));

/** Returns the schema of the kind, and of each step of the path. */
export function listSchemas(kind: string, path: readonly string[]): readonly OpenApiSchema[] {
  const instance = schemas.get('Instance');
  const embedded = new Map([
    ['InstanceSpec', instance?.properties?.['spec']],
    ['InstanceTemplate', instance],
  ]);
  const all: OpenApiSchema[] = [schemas.get(kind) ?? {}];
  for (const word of path) {
    const { additionalProperties, items = additionalProperties, properties = {} } = all.at(-1) ?? {};
    const next = (word === '*' ? items : properties[word]) as OpenApiSchema;
    all.push(embedded.get(asText(valueAt(next, ['x-muster-ref', 'embeds']))) ?? next);
  }
  return all;
}

/** Builds the object `user`, in the namespace `shop`, with nothing but this reference. */
export function buildReferrer(kind: string, { path }: ReferenceField, name: string) {
  const steps = listSchemas(kind, path);
  const fields = path.reduceRight<unknown>(
    (value, word, index) =>
      steps[index].type === 'array' ? [value] : { [word === '*' ? 'one' : word]: value },
    name,
  ) as { readonly spec?: InstanceSpec };
  const { apiVersion, namespaced } = resourceOfKind(kind);
  const metadata = { name: 'user', ...(namespaced && { namespace: 'shop' }) };
  const spec = { ...(kind === 'InstanceSet' && { template: { spec: {} } }), ...fields.spec };
  return { apiVersion, kind, metadata, ...fields, spec };
}

export function storeObjects(objects: readonly KubernetesObject[]) {
  const scenario = new Scenario(
    new OverlayStore({ get: () => undefined, range: () => ({ entries: [] }), revision: 1 }),
    0,
  );
  for (const object of objects) scenario.put(resourceOfKind(object.kind), object);
  return scenario.store;
}
