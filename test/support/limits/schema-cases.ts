import { builtInKinds } from '../../../src/apiserver/schema/builtin/built-in-kinds.ts';
import { objectMetaSchema } from '../../../src/apiserver/schema/builtin/object-meta-schema.ts';
import type { ServedKind } from '../../../src/apiserver/schema/served-kind.ts';
import { asObject } from '../../../src/base/json-object.ts';
import { readDefinitions } from '../kinds.ts';
import { listLargeValues } from './large-objects.ts';
import type { LargeRequest } from './limits-member.ts';

export interface LargeCase {
  readonly name: string;
  readonly build: () => LargeRequest;
}

export const applyType = 'application/apply-patch+yaml';

/** For each stored kind, one server-side apply for each of its lists, maps and texts. An apply passes every stage of a write. */
export function listSchemaCases(): ReadonlyMap<string, readonly LargeCase[]> {
  const kinds = [...builtInKinds, ...readDefinitions().map(({ kind }) => kind)];
  const stored = kinds.filter(({ view, isAbsent }) => view === undefined && isAbsent !== true);
  return new Map(stored.map((kind) => [`${kind.plural}.${kind.group}`, listCases(kind)]));
}

function listCases({ group, version, kind, plural, namespaced, schema }: ServedKind): readonly LargeCase[] {
  const apiVersion = group === '' ? version : `${group}/${version}`;
  const collection = `/${group === '' ? 'api' : 'apis'}/${apiVersion}${namespaced ? '/namespaces/default' : ''}/${plural}`;
  const {
    apiVersion: _version,
    kind: _kind,
    metadata: _metadata,
    status: _status,
    ...own
  } = schema.properties ?? {};
  // All kinds share the code for metadata.
  const properties = kind === 'ConfigMap' ? { ...own, metadata: objectMetaSchema } : own;
  return listLargeValues({ ...schema, properties }).map(({ name, build }) => ({
    name: kind + name,
    build() {
      const object = asObject(build());
      const body = {
        ...object,
        apiVersion,
        kind,
        metadata: { name: 'large', ...asObject(object['metadata']) },
      };
      // A dry run, so that no controller acts on these values.
      return {
        method: 'PATCH',
        path: `${collection}/large?dryRun=All&fieldManager=test`,
        type: applyType,
        body,
      };
    },
  }));
}
