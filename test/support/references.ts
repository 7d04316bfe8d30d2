import { resourceOfKind } from '../../src/api/references/find-references.ts';
import { OverlayStore } from '../../src/plan/overlay-store.ts';
import { Scenario } from '../../src/plan/scenario.ts';
import { readDefinitions } from './kinds.ts';

const schemas = new Map(readDefinitions().map(({ kind }) => [kind.kind, kind.schema]));

/** Returns the schema of the kind, and of each step of the path. */
export function listSchemas(kind, path) {
  const instance = schemas.get('Instance');
  const all = [schemas.get(kind)];
  for (const word of path) {
    const { additionalProperties, items, properties } = all.at(-1);
    const next = word === '*' ? (items ?? additionalProperties) : properties[word];
    all.push(
      { InstanceSpec: instance.properties.spec, InstanceTemplate: instance }[next['x-muster-ref']?.embeds] ??
        next,
    );
  }
  return all;
}

/** Builds the object `user`, in the namespace `shop`, with nothing but this reference. */
export function buildReferrer(kind, { path }, name) {
  const steps = listSchemas(kind, path);
  const fields = path.reduceRight(
    (value, word, index) =>
      steps[index].type === 'array' ? [value] : { [word === '*' ? 'one' : word]: value },
    name,
  );
  const { apiVersion, namespaced } = resourceOfKind(kind);
  const metadata = { name: 'user', ...(namespaced && { namespace: 'shop' }) };
  const spec = { ...(kind === 'InstanceSet' && { template: { spec: {} } }), ...fields.spec };
  return { apiVersion, kind, metadata, ...fields, spec };
}

export function storeObjects(objects) {
  const scenario = new Scenario(
    new OverlayStore({ get: () => undefined, range: () => ({ entries: [] }), revision: 1 }),
    0,
  );
  for (const object of objects) scenario.put(resourceOfKind(object.kind), object);
  return scenario.store;
}
