import { isDeepStrictEqual } from 'node:util';
import { apiError, isApiError } from '../api/api-error.ts';
import { customResourceDefinitions } from '../api/builtin.ts';
import { lastAppliedAnnotation, gitManager } from '../api/declared/declaring-managers.ts';
import { overruledAnnotation } from '../api/declared/overruled.ts';
import { findSkipCause } from '../api/declared/refusals.ts';
import { instances } from '../api/generated/resources.ts';
import type { KubernetesObject } from '../api/meta.ts';
import { manifestAnnotation } from '../api/names.ts';
import type { Effect, Plan } from '../api/plan.ts';
import type { User } from '../apiserver/authn/user.ts';
import { readObject } from '../apiserver/decode/decode-body.ts';
import type { Exchange } from '../apiserver/http/exchange.ts';
import type { DispatchDeps } from '../apiserver/verbs/dispatch.ts';
import { applyMergePatch } from '../base/merge-patch.ts';
import { explainRefusal } from '../manifests/describe-refusal.ts';
import { describeRef, refOf } from '../manifests/object-ref.ts';
import { formatBriefly } from '../manifests/problems-condition.ts';
import { findDesiredMember } from '../reconcilers/instance/desired-member.ts';
import { desiredStateOf } from '../runtime/commit.ts';
import type { ApiRequest } from '../runtime/request.ts';
import { buildRequest } from './build-request.ts';
import { choosePlanUser } from './choose-plan-user.ts';
import { concealChanges, ConcealingStore } from './conceal-secrets.ts';
import { describeChangedFields } from './describe-change.ts';
import { forecastAll } from './forecast.ts';
import { listChanges, type ChangeList, type ListedChange } from './list-changes.ts';
import { planRepositoryPruning } from './prune/plan-pruning.ts';
import { readPlanSpec } from './read-spec.ts';
import { Sandbox } from './sandbox.ts';
import { Scenario } from './scenario.ts';
import { summarizePlan } from './summarize.ts';

/** Sends the caller's changes to a sandbox, and then forecasts their effects. */
export async function computePlanResult(deps: DispatchDeps, exchange: Exchange, caller: User): Promise<Plan> {
  const { signal } = exchange;
  const spec = readPlanSpec((await readObject(exchange, 'Plan')).value);
  await deps.store.readBarrier(signal);
  const { user, concealsSecrets, lentKeys } = await choosePlanUser(deps, caller, spec);
  const store = concealsSecrets ? new ConcealingStore(deps.store) : deps.store;
  using sandbox = new Sandbox({ ...deps, store }, exchange);
  const listed = await listChanges(spec, { user, authorizer: deps.authorizer, sandbox, lentKeys });
  const list = concealsSecrets ? concealChanges(listed, sandbox.warnings) : listed;
  if (list.changes.some(({ object }) => object.kind === customResourceDefinitions.kind))
    sandbox.followDefinitions();
  const scenario = new Scenario(sandbox.store, deps.clock.now());
  const plan = async (change: ListedChange): Promise<boolean> => {
    await sandbox.takeTurn();
    const { object, file, line } = change;
    scenario.request(object, { ...(file !== undefined && { file }), ...(line !== undefined && { line }) });
    const effect = await tryChange(sandbox, user, change, list).catch((error: unknown) => {
      const skipped = list.serverSide?.fieldManager === gitManager ? findSkipCause(error) : undefined;
      if (skipped === undefined) return asRefusal(change, error);
      sandbox.warnings.add(`${describeRef(refOf(object))} is skipped: ${skipped.message}`);
      return undefined;
    });
    if (effect !== undefined) scenario.note(object, effect);
    return effect?.type !== 'Refused';
  };
  for (const change of list.changes) await plan(change);
  const remove = (object: KubernetesObject): Promise<boolean> => plan({ action: 'Delete', object });
  const leftOver = list.pruning
    ? await planRepositoryPruning({ sandbox, scenario, user, remove }, list.pruning)
    : [];
  const warnings = [...list.warnings.map(formatBriefly), ...leftOver, ...sandbox.warnings];
  const send = (request: ApiRequest): Promise<void> => sandbox.sendAsController(request);
  if (sandbox.store.entries.size > 0 || list.changes.some(({ object }) => awaitsMove(sandbox, object)))
    await forecastAll(scenario, { send, registry: sandbox.registry, clock: deps.clock, signal });
  return summarizePlan(scenario, { ...deps, user }, warnings);
}

/** An unchanged manifest may still ask for a move that is not carried out. */
function awaitsMove(sandbox: Sandbox, { kind, metadata }: KubernetesObject): boolean {
  const instance = kind === instances.kind ? sandbox.peek(instances, metadata) : undefined;
  return instance !== undefined && findDesiredMember(instance) !== undefined;
}

/** Returns the direct effect, if there is one. */
async function tryChange(
  sandbox: Sandbox,
  user: User,
  change: ListedChange,
  { kinds, serverSide }: ChangeList,
): Promise<Effect | undefined> {
  const { action, object } = change;
  const resource = kinds.find(object);
  if (resource === undefined) {
    const message = `this cluster has no kind ${object.kind} in ${object.apiVersion}${kinds.suggest(object)}`;
    throw apiError('NotFound', message);
  }
  // Check the read permission, as kubectl reads the object first. Without this check, the error would reveal whether
  // the object exists.
  if (action === 'Apply' && serverSide === undefined) sandbox.checkMayRead(user, resource, object.metadata);
  const before = sandbox.peek(resource, object.metadata);
  const request = buildRequest({ ...change, resource }, before, serverSide);
  if (action === 'Apply' && serverSide === undefined && isIdle(request, before)) return undefined;
  await sandbox.send(user, request);
  const after = sandbox.peek(resource, object.metadata);
  if (action === 'Delete' || after === undefined) return { type: 'Delete', message: 'deleted' };
  if (before === undefined) return { type: 'Create', message: 'created' };
  return describeChangedFields(readRequested(before), readRequested(after));
}

/** kubectl sends no patch that changes nothing, so it needs no permission for one. */
function isIdle({ body }: ApiRequest, live: KubernetesObject | undefined): boolean {
  if (live === undefined) return false;
  const patched = applyMergePatch({ ...live }, body) as KubernetesObject; // patching an object yields an object
  return (
    patched.metadata.resourceVersion === live.metadata.resourceVersion &&
    isDeepStrictEqual(readRequested(live), readRequested(patched))
  );
}

/** Returns the object without the annotations in which kubectl and Git record what they applied, and from which file. */
function readRequested(object: KubernetesObject): object {
  const {
    [lastAppliedAnnotation]: _last,
    [manifestAnnotation]: _origin,
    [overruledAnnotation]: _overruled,
    ...annotations
  } = object.metadata.annotations ?? {};
  return desiredStateOf({ ...object, metadata: { ...object.metadata, annotations } });
}

/** The reader of the file knows the line of an unknown field, and the field that was probably meant. */
function asRefusal({ object, unknownKeys: [unknown] = [] }: ListedChange, error: unknown): Effect {
  if (!isApiError(error)) throw error;
  const isAboutKey = unknown !== undefined && /unknown field|field not declared/.test(error.message);
  return { type: 'Refused', message: isAboutKey ? formatBriefly(unknown) : explainRefusal(object, error) };
}
