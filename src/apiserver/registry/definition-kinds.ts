import { isTrue } from '../../api/conditions.ts';
import type { Definition, DefinitionNames, DefinitionVersion } from '../schema/definition/definition-spec.ts';
import type { JsonObject } from '../../base/json-object.ts';
import type { ServedKind } from '../schema/served-kind.ts';
import { checkReplicas } from '../subresources/scale-object.ts';

export function asDefinition(object: JsonObject): Definition {
  return object as unknown as Definition;
}

export function isEstablished({ status }: Definition): boolean {
  return isTrue(status, 'Established');
}

export function storedApiVersion({ spec }: Definition): string {
  const storage = spec.versions.find((version) => version.storage);
  return `${spec.group}/${storage?.name ?? ''}`;
}

/** Returns one kind for each served version of a CRD. */
export function kindsOfDefinition(definition: Definition): ServedKind[] {
  return definition.spec.versions
    .filter((version) => version.served)
    .map((version) => buildKind(definition, version));
}

function buildKind({ spec }: Definition, version: DefinitionVersion): ServedKind {
  const { names, group } = spec;
  const scale = version.subresources?.scale;
  const deprecationWarning = warnAboutVersion(version, `${group}/${version.name} ${names.kind}`);
  return {
    group,
    version: version.name,
    kind: names.kind,
    plural: names.plural,
    ...completeNames(names),
    namespaced: spec.scope === 'Namespaced',
    schema: version.schema?.openAPIV3Schema ?? { type: 'object' },
    builtIn: false,
    hasGeneration: true,
    nameRule: 'subdomain',
    statusSubresource: version.subresources?.status !== undefined,
    ...(scale === undefined
      ? {}
      : { scaleSubresource: scale, validateMore: (object: JsonObject) => checkReplicas(object, scale) }),
    selectableFields: (version.selectableFields ?? []).map(({ jsonPath }) => jsonPath.replace(/^\./, '')),
    columns: version.additionalPrinterColumns ?? [],
    ...(deprecationWarning === undefined ? {} : { deprecationWarning }),
  };
}

/** Fills in the names that a CRD may omit. */
function completeNames(
  names: DefinitionNames,
): Pick<ServedKind, 'categories' | 'listKind' | 'shortNames' | 'singular'> {
  return {
    listKind: names.listKind ?? `${names.kind}List`,
    singular: names.singular ?? names.kind.toLowerCase(),
    shortNames: names.shortNames ?? [],
    categories: names.categories ?? [],
  };
}

function warnAboutVersion(version: DefinitionVersion, name: string): string | undefined {
  return version.deprecated === true ? (version.deprecationWarning ?? `${name} is deprecated`) : undefined;
}
