import {
  admissionPolicies,
  admissionPolicyBindings,
  policyDeniedCause,
} from '../../api/access/admission-policy.ts';
import { isApiError, limitRequiredCause } from '../../api/api-error.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import { secondWriterCause } from '../../api/storage/volume-writers.ts';
import type { Diagnostic } from '../../documents/document-error.ts';
import { hasSameDesiredState } from '../../runtime/commit.ts';
import { formatKind, listKindsOfCrd } from '../kinds.ts';
import {
  applyPlannedObject,
  findCachedApplyResult,
  noteSkipped,
  toProblem,
  type ApplyDeps,
} from './apply-objects.ts';
import type { PlannedObject } from './plan-commit.ts';

const maxProblems = 50;
/** After a change of these, or of its parameters, a policy may admit what it denies now. */
const changesPolicies = [
  admissionPolicies.plural,
  admissionPolicyBindings.plural,
  'configmaps',
  'namespaces',
];

/** Dry-runs every object that would be sent, and returns the problems. */
export async function dryRunCommit(
  deps: ApplyDeps,
  objects: readonly PlannedObject[],
  signal: AbortSignal,
): Promise<readonly Diagnostic[]> {
  const problems: Diagnostic[] = [];
  const coming = new Set<string>();
  const expect = (planned: PlannedObject): void => {
    for (const thing of listBrought(planned)) coming.add(thing);
  };
  const secondWriters: (readonly [namespace: string, problem: Diagnostic])[] = [];
  for (const planned of objects) {
    const known = findCachedApplyResult(deps, planned);
    if (known !== undefined && known.drift === undefined) continue;
    // Skipped, because the commit itself defines its kind, so its schema does not exist yet.
    if (coming.has(`kind ${formatKind(planned.resource)}`)) continue;
    try {
      const { live, result } = await applyPlannedObject(deps, planned, { isDryRun: true }, signal);
      // An object that is being deleted is created again, so it must not cause the whole commit to be refused.
      const isMissing = live === undefined || live.metadata.deletionTimestamp !== undefined;
      if (isMissing || !hasSameDesiredState(live, result)) expect(planned);
    } catch (error) {
      if (noteSkipped(deps, planned, error)) continue;
      if (listLacking(planned.object, error).some((thing) => coming.has(thing))) expect(planned);
      else if (isSecondWriter(error))
        secondWriters.push([planned.object.metadata.namespace ?? '', toProblem(planned, error, signal)]);
      else problems.push(toProblem(planned, error, signal));
    }
    if (problems.length >= maxProblems) break;
  }
  // A later object may take the volume away from its present writer.
  const lasting = secondWriters.filter(([namespace]) => !coming.has(`writers ${namespace}`));
  return [...problems, ...lasting.map(([, problem]) => problem)].slice(0, maxProblems);
}

function isSecondWriter(error: unknown): boolean {
  return (
    isApiError(error) &&
    error.status.details?.causes?.some(({ reason }) => reason === secondWriterCause) === true
  );
}

/** Returns what this object provides that later objects of the commit may need. */
function listBrought({ resource: { plural }, object }: PlannedObject): readonly string[] {
  const { namespace = '', name } = object.metadata;
  const kinds = listKindsOfCrd(object).map((kind) => `kind ${formatKind(kind)}`);
  const limits = ['profiles', 'limitranges'].includes(plural) ? [`limits ${namespace}`] : [];
  const policies = changesPolicies.includes(plural) ? ['policies'] : [];
  const writers = ['instances', 'profiles', 'storagevolumes'].includes(plural)
    ? [`writers ${namespace}`]
    : [];
  return [`${plural} ${namespace}/${name}`, ...kinds, ...limits, ...policies, ...writers];
}

/**
 * Returns the objects that an API error reports as missing. The API checks for these after it has validated the object
 * itself.
 */
function listLacking({ metadata: { namespace = '' } }: KubernetesObject, error: unknown): readonly string[] {
  if (!isApiError(error)) return [];
  const { kind = '', name = '', causes = [] } = error.status.details ?? {};
  if (causes.some(({ reason }) => reason === limitRequiredCause)) return [`limits ${namespace}`];
  if (causes.some(({ reason }) => reason === policyDeniedCause)) return [`limits ${namespace}`, 'policies'];
  if (causes.some(({ reason }) => reason === 'NamespaceTerminating')) return [`namespaces /${namespace}`];
  if (error.reason !== 'NotFound') return [];
  return [`${kind} /${name}`, `${kind} ${namespace}/${name}`];
}
