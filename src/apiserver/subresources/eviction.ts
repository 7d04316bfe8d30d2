import { apiError } from '../../api/api-error.ts';
import { findDisruptionCost } from '../../api/placement/disruption.ts';
import { isCordoned } from '../../api/placement/evacuation.ts';
import type { Instance } from '../../api/generated/instance.ts';
import { disruptionBudgets, members } from '../../api/generated/resources.ts';
import { musterGroup } from '../../api/meta.ts';
import { controllerComponent, controllersGroup } from '../../api/names.ts';
import type { WriteDeps } from '../admission/admission-rule.ts';
import { viewStore } from '../admission/store-view.ts';
import { requirePermission } from '../authz/authorizer.ts';
import { readObject } from '../decode/decode-body.ts';
import { withFreshState } from '../registry/fresh-state.ts';
import { metadataOf } from '../registry/metadata-of.ts';
import { conflict } from '../registry/refusals.ts';
import { asObject } from '../../base/json-object.ts';
import { parseDeleteOptions } from '../verbs/write/delete-options.ts';
import { requireStoredObject, namespacedNameOf } from '../verbs/object-place.ts';
import { replaceObject } from '../verbs/write/replace-object.ts';
import type { PlainJsonResult, ResourceContext } from '../verbs/resource-context.ts';
import { trackUpdate } from '../verbs/write/track-update.ts';
import { evictionDocument } from './stored-subresources.ts';

/**
 * Handles the eviction that `kubectl drain` requests for each Pod. Nothing is deleted: a record in the Instance's status
 * makes the controllers evacuate it for as long as its member is cordoned.
 */
export async function evictInstance(
  deps: WriteDeps,
  pods: ResourceContext,
  instances: ResourceContext,
): Promise<PlainJsonResult> {
  const { exchange, info, user } = pods;
  const { value } = await readObject(exchange, evictionDocument.kind);
  const { isDryRun, ...preconditions } = parseDeleteOptions(
    asObject(value['deleteOptions']),
    exchange.url.searchParams,
  );
  const place = namespacedNameOf(pods);
  await withFreshState(deps.store, exchange.signal, async () => {
    const { entry, stored: pod } = requireStoredObject(deps, pods.kind, place);
    const differs = (field: 'resourceVersion' | 'uid'): boolean =>
      field in preconditions && preconditions[field] !== metadataOf(pod)[field];
    if (differs('uid') || differs('resourceVersion')) throw conflict(pods.kind, place.name);
    const instance = instances.kind.codec.decode(entry) as unknown as Instance; // the Instance was validated when stored
    const { member, evacuation } = instance.status ?? {};
    if (member === undefined || evacuation?.evictedFrom?.includes(member) === true) return;
    // The status is written with the controllers' permissions, so require permission to evacuate the whole member.
    requirePermission(deps.authorizer, user, {
      verb: 'patch',
      group: musterGroup,
      resource: members.plural,
      name: member,
    });
    // Skip the check in a dry run, because `kubectl drain --dry-run` has not really cordoned the member.
    if (!isDryRun) requireCordon(deps, member, instance);
    requireBudget(deps, instance);
    const noted = { from: member, ...evacuation, evictedFrom: [...(evacuation?.evictedFrom ?? []), member] };
    const input = { ...instance, status: { ...instance.status, evacuation: noted } };
    const context = {
      ...instances,
      info: { ...info, subresource: 'status' },
      user: { ...user, groups: [controllersGroup] },
    };
    const options = { isDryRun, fieldManager: controllerComponent, fieldValidation: 'Strict' } as const;
    const tracking = trackUpdate(context, { input, options, isPatch: true });
    await replaceObject(deps, context, { place, entry, input, duplicateFields: [], options, tracking });
  });
  return {
    kind: 'plain',
    code: 201,
    body: { kind: 'Status', apiVersion: 'v1', metadata: {}, status: 'Success', code: 201 },
  };
}

function requireCordon({ store }: WriteDeps, name: string, { metadata }: Instance): void {
  const member = viewStore(store).get(members, { name });
  if (member !== undefined && isCordoned(member)) return;
  throw apiError(
    'Conflict',
    `member ${name} is not cordoned, so the instance would return at once: use "muster move ${metadata.name} -n ${metadata.namespace ?? ''} --target MEMBER" to move it permanently`,
  );
}

/** Throws a 429 if a disruption budget is used up. This only informs the client: the controllers enforce the budget. */
function requireBudget({ store }: WriteDeps, instance: Instance): void {
  const spent = viewStore(store)
    .list(disruptionBudgets, instance.metadata.namespace ?? '')
    .find((budget) => budget.status?.disruptionsAllowed === 0 && findDisruptionCost(budget, instance) === 1);
  if (spent !== undefined)
    throw apiError(
      'TooManyRequests',
      `disruption budget ${spent.metadata.name} allows no more disruptions now`,
    );
}
