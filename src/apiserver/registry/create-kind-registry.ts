import type { Logger } from '../../base/logger.ts';
import { describeError } from '../../base/describe-error.ts';
import { compareText } from '../../base/compare-text.ts';
import { sha256Hex } from '../../base/sha256-hex.ts';
import type { StoreReader, StoredEntry } from '../../consensus/store/store.ts';
import { builtInKinds } from '../schema/builtin/built-in-kinds.ts';
import { reviewKinds } from '../schema/builtin/reviews.ts';
import { decodeStoredJson } from '../schema/decode-json.ts';
import type { Definition } from '../schema/definition/definition-spec.ts';
import { encodeJson } from '../schema/encode-json.ts';
import type { JsonObject } from '../../base/json-object.ts';
import { compileKindSchema } from '../schema/kind-schema.ts';
import type { KindName, ServedKind, View } from '../schema/served-kind.ts';
import { createTableBuilder } from '../table/table.ts';
import { compareVersions } from './compare-versions.ts';
import { asDefinition, isEstablished, kindsOfDefinition, storedApiVersion } from './definition-kinds.ts';
import { followPrefix } from './follow-prefix.ts';
import type { KindRegistry } from './kind-registry.ts';
import { createObjectCodec } from './object-codec.ts';
import type { ResourceKind } from './resource-kind.ts';
import { definitionPrefix, storagePrefix } from './storage-key.ts';
import { confineError } from '../../base/confine-error.ts';
import { metadataOf } from './metadata-of.ts';

/** Creates a registry of the built-in kinds that also follows the CustomResourceDefinitions in the store. */
export function createKindRegistry(store: StoreReader, logger: Logger): KindRegistry {
  const builtIns = [...builtInKinds, ...reviewKinds].map((served) =>
    buildResourceKind(served, apiVersionOf(sourceOf(served))),
  );
  const byDefinition = new Map<string, DefinitionKinds>();
  const listeners = new Set<() => void>();
  let all = index(builtIns);

  const take = (entry: StoredEntry): void => {
    const definition = asDefinition(decodeStoredJson(entry.value) as JsonObject);
    const identity = identityOf(definition);
    // A change that affects no served kind, such as a label on the CRD, must not end the kind's watches.
    if (byDefinition.get(entry.key)?.identity === identity) return;
    byDefinition.set(entry.key, { identity, kinds: kindsOf(definition, logger) });
  };
  const publish = (): void => {
    all = index([...builtIns, ...[...byDefinition.values()].flatMap(({ kinds }) => kinds)]);
    for (const changed of [...listeners]) changed();
  };
  const close = followPrefix(store, definitionPrefix, {
    reset: (entries) => {
      const keys = new Set(entries.map(({ key }) => key));
      for (const key of byDefinition.keys()) if (!keys.has(key)) byDefinition.delete(key);
      for (const entry of entries) take(entry);
      publish();
    },
    change: (changes) => {
      for (const { key, entry } of changes) {
        if (entry === undefined) byDefinition.delete(key);
        else take(entry);
      }
      publish();
    },
  });

  return {
    find: (group, version, plural) => all.byPath.get(`${group}/${version}/${plural}`),
    list: () => all.sorted,
    subscribe(changed) {
      listeners.add(changed);
      return () => listeners.delete(changed);
    },
    close,
  };
}

interface DefinitionKinds {
  readonly identity: string;
  readonly kinds: readonly ResourceKind[];
}

/** Two CRDs with the same identity are served identically. */
function identityOf(definition: Definition): string {
  const { deletionTimestamp } = definition.metadata;
  return sha256Hex(encodeJson([definition.spec, isEstablished(definition), deletionTimestamp ?? '']));
}

interface KindIndex {
  readonly byPath: ReadonlyMap<string, ResourceKind>;
  readonly sorted: readonly ResourceKind[];
}

function index(kinds: readonly ResourceKind[]): KindIndex {
  const pathOf = ({ served }: ResourceKind): string => `${served.group}/${served.version}/${served.plural}`;
  return {
    byPath: new Map(kinds.map((kind) => [pathOf(kind), kind])),
    sorted: kinds.toSorted(
      ({ served: a }, { served: b }) =>
        compareText(a.group, b.group) ||
        compareVersions(a.version, b.version) ||
        compareText(a.plural, b.plural),
    ),
  };
}

function apiVersionOf({ group, version }: KindName): string {
  return group === '' ? version : `${group}/${version}`;
}

function buildResourceKind(served: ServedKind, storedApiVersion: string): ResourceKind {
  const apiVersion = apiVersionOf(served);
  const schema = compileKindSchema(served);
  const source = sourceOf(served);
  const { repair, storedAs = repair && { fromStored: repair }, view } = served;
  const form = view === undefined ? storedAs : { fromStored: (stored: JsonObject) => showView(view, stored) };
  return {
    served,
    schema,
    apiVersion,
    storedApiVersion,
    prefix: storagePrefix(source.group, source.plural),
    codec: createObjectCodec(schema, {
      apiVersion,
      storedApiVersion,
      ...(form === undefined ? {} : { form }),
    }),
    tabulator: createTableBuilder(served),
  };
}

/** An object whose view cannot be built is shown without its settings, because clients take a missing one for deleted. */
function showView({ show }: View, stored: JsonObject): JsonObject {
  const { apiVersion, kind } = stored;
  const metadata = metadataOf(stored);
  return confineError(
    { metadata },
    () => show(stored),
    () => show({ apiVersion, kind, metadata, spec: {} }),
  );
}

/** Returns the kind under which the objects are stored. */
function sourceOf(served: ServedKind): KindName {
  return served.view?.of ?? served.storedAs?.kind ?? served;
}

function kindsOf(definition: Definition, logger: Logger): readonly ResourceKind[] {
  if (!isEstablished(definition)) return [];
  const { name, deletionTimestamp } = definition.metadata;
  const isTerminating = deletionTimestamp !== undefined;
  try {
    const stored = storedApiVersion(definition);
    return kindsOfDefinition(definition).map((served) => ({
      ...buildResourceKind(served, stored),
      isTerminating,
    }));
  } catch (error) {
    // One CRD that this release cannot serve must not break the others.
    logger.error({ definition: name, error: describeError(error) }, 'a stored definition cannot be served');
    return [];
  }
}
