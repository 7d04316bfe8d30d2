import { memoize } from '../../src/base/memoize.ts';
import { groupOf, type AnyResource } from '../model/kinds.ts';
import { toEditable, type Schema } from '../model/schema.ts';
import { asked, type Answer } from './asked.ts';

interface Discovery {
  readonly items: readonly {
    readonly metadata: { readonly name?: string };
    readonly versions: readonly {
      readonly version: string;
      readonly resources?: readonly {
        readonly resource: string;
        readonly responseKind?: { readonly kind: string };
        readonly scope: string;
        readonly verbs: readonly string[];
      }[];
    }[];
  }[];
}

const everyMs = 30_000;
const accept = 'application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList';

const readResources = memoize(({ items }: Discovery): readonly AnyResource[] =>
  items.flatMap(({ metadata: { name = '' }, versions }) =>
    versions.flatMap(({ version, resources = [] }) =>
      resources
        .filter(({ verbs }) => verbs.includes('watch'))
        .map(({ resource: plural, responseKind, scope }) => ({
          apiVersion: name === '' ? version : `${name}/${version}`,
          kind: responseKind?.kind ?? plural,
          plural,
          namespaced: scope === 'Namespaced',
        })),
    ),
  ),
);

/** Returns every kind that can be watched, or undefined until discovery has loaded. */
export function listServed(): readonly AnyResource[] | undefined {
  const [core, groups] = ['/api', '/apis'].map((path) => asked<Discovery>(path, everyMs, { accept }).value);
  return core && groups && [...readResources(core), ...readResources(groups)];
}

const editableOf = memoize(toEditable);

export function schemaOf(resource: AnyResource): Answer<Schema> {
  const path = `/openapi/v3/${groupOf(resource) === '' ? 'api' : 'apis'}/${resource.apiVersion}`;
  const { value, error } = asked<{ components: { schemas: Record<string, Schema> } }>(path, 3_600_000);
  if (value === undefined) return { error };
  const found = Object.values(value.components.schemas).find((schema) =>
    schema['x-kubernetes-group-version-kind']?.some(({ kind }) => kind === resource.kind),
  );
  return { value: editableOf(found ?? unknownSchema) };
}

const unknownSchema: Schema = { type: 'object' };
