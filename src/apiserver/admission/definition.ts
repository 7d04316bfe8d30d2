import { apiError } from '../../api/api-error.ts';
import type { ConditionUpdate } from '../../api/conditions.ts';
import type { Condition } from '../../api/meta.ts';
import type { StoredEntry, StoreReader } from '../../consensus/store/store.ts';
import { asDefinition, isEstablished } from '../registry/definition-kinds.ts';
import { metadataOf, withMetadata } from '../registry/metadata-of.ts';
import { resourceDetails } from '../registry/refusals.ts';
import { definitionPrefix } from '../registry/storage-key.ts';
import { withConditions } from '../registry/with-conditions.ts';
import { decodeStoredJson } from '../schema/decode-json.ts';
import type { Definition, DefinitionNames } from '../schema/definition/definition-spec.ts';
import type { JsonObject } from '../../base/json-object.ts';
import type { AdmissionRequest, AdmissionRule, WriteDeps } from './admission-rule.ts';

export const crdFinalizer = 'customresourcecleanup.apiextensions.k8s.io';

/**
 * Evaluates a CRD during the write: its names are accepted or rejected, and it is served as soon as it is stored. Clients
 * therefore never see a CRD with an unevaluated status, even after a write to its status.
 */
export const admitCrd: AdmissionRule = (request, deps) => {
  refuseForTerminating(request);
  const { kind, operation, object } = request;
  if (kind.prefix !== definitionPrefix || object === undefined) return undefined;
  const finalized = operation === 'create' ? withFinalizer(object) : object;
  return { object: { ...finalized, status: computeCrdStatus(finalized, deps) } };
};

function refuseForTerminating({ kind, operation }: AdmissionRequest): void {
  if (operation !== 'create' || kind.isTerminating !== true) return;
  const message = 'create not allowed while custom resource definition is terminating';
  throw apiError('MethodNotAllowed', message, resourceDetails(kind.served));
}

function withFinalizer(object: JsonObject): JsonObject {
  const metadata = metadataOf(object);
  const others = (metadata.finalizers ?? []).filter((name) => name !== crdFinalizer);
  return withMetadata(object, { ...metadata, finalizers: [...others, crdFinalizer] });
}

/** Returns the status of a CRD, given the other stored CRDs. */
export function computeCrdStatus(
  object: JsonObject,
  { store, clock }: Pick<WriteDeps, 'clock' | 'store'>,
): JsonObject {
  const definition = asDefinition(object);
  const { names, versions } = definition.spec;
  const problem = findNameClash(definition, store);
  const stored = versions.filter(({ storage }) => storage).map(({ name }) => name);
  const verdicts = problem === undefined ? acceptedConditions : refusedConditions(problem);
  const { conditions } = withConditions(object, verdicts, clock.now()).status;
  const isOwn = ({ type }: Condition): boolean => verdicts.some((verdict) => verdict.type === type);
  return {
    conditions: [...conditions.filter(isOwn), ...conditions.filter((condition) => !isOwn(condition))],
    acceptedNames: problem === undefined ? names : { plural: '', kind: '' },
    storedVersions: [...new Set([...(definition.status?.storedVersions ?? []), ...stored])],
  };
}

const acceptedConditions: readonly ConditionUpdate[] = [
  { type: 'NamesAccepted', status: 'True', reason: 'NoConflicts', message: 'no conflicts found' },
  {
    type: 'Established',
    status: 'True',
    reason: 'InitialNamesAccepted',
    message: 'the initial names have been accepted',
  },
];

interface Clash {
  readonly reason: string;
  readonly message: string;
}

function refusedConditions(clash: Clash): readonly ConditionUpdate[] {
  return [
    { type: 'NamesAccepted', status: 'False', ...clash },
    { type: 'Established', status: 'False', reason: 'NotAccepted', message: 'not all names are accepted' },
  ];
}

/** An established CRD of the same group keeps its names. */
function findNameClash({ metadata, spec }: Definition, store: StoreReader): Clash | undefined {
  const others = store
    .range(definitionPrefix)
    .entries.map(readClaim)
    .filter((other) => other.isEstablished && other.name !== metadata.name && other.group === spec.group);
  const resources = new Set(others.flatMap((other) => resourceNames(other.names)));
  const clash = resourceNames(spec.names).find((name) => resources.has(name));
  if (clash !== undefined) return { reason: 'NameConflict', message: `"${clash}" is already in use` };
  const kinds = new Set(others.flatMap((other) => kindNames(other.names)));
  const kindClash = kindNames(spec.names).find((name) => kinds.has(name));
  if (kindClash === undefined) return undefined;
  return { reason: 'KindConflict', message: `"${kindClash}" is already in use` };
}

interface Claim {
  readonly name: string;
  readonly group: string;
  readonly names: DefinitionNames;
  readonly isEstablished: boolean;
}

/** A cache, so that each new CRD does not decode the schemas of all the others. */
const claims = new WeakMap<StoredEntry, Claim>();

function readClaim(entry: StoredEntry): Claim {
  const known = claims.get(entry);
  if (known !== undefined) return known;
  const definition = asDefinition(decodeStoredJson(entry.value) as JsonObject);
  const { group, names } = definition.spec;
  const claim = { name: definition.metadata.name, group, names, isEstablished: isEstablished(definition) };
  claims.set(entry, claim);
  return claim;
}

function resourceNames({ plural, singular = plural, shortNames = [] }: DefinitionNames): readonly string[] {
  return [plural, singular, ...shortNames];
}

function kindNames({ kind, listKind = kind }: DefinitionNames): readonly string[] {
  return [kind, listKind];
}
