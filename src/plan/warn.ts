import { isDeepStrictEqual } from 'node:util';
import { resourceQuotas } from '../api/builtin.ts';
import { instances, instanceSets, networks } from '../api/generated/resources.ts';
import { retryAnnotation } from '../api/instance/set-marks.ts';
import { musterGroup } from '../api/meta.ts';
import type { Effect, EffectType } from '../api/plan.ts';
import type { PendingWrite, WriteDeps } from '../apiserver/admission/admission-rule.ts';
import type { User } from '../apiserver/authn/user.ts';
import { metadataOf } from '../apiserver/registry/metadata-of.ts';
import { encodeJson } from '../apiserver/schema/encode-json.ts';
import type { DispatchDeps } from '../apiserver/verbs/dispatch.ts';
import { asText, valueAt, type JsonObject } from '../base/json-object.ts';
import { formatTruncatedNames } from '../reconcilers/in-use.ts';
import { forecastDisruptions, forecastGroups, forecastRisks } from './forecast.ts';
import { OverlayStore } from './overlay-store.ts';
import { Sandbox } from './sandbox.ts';
import { Scenario, type AffectedObject } from './scenario.ts';
import { isVisible } from './summarize.ts';

/** The types are ordered by severity, because a client shows only a limited number of warnings. */
const warnedTypes: readonly EffectType[] = [
  'Erase',
  'Refused',
  'AtRisk',
  'Restart',
  'Stop',
  'Blocked',
  'DoesNotFit',
];
const maxWarnings = 10;

/** Returns a Warning for each way in which the write erases data, puts it at risk, or interrupts instances or their traffic. */
export async function listWarnings(
  deps: WriteDeps,
  user: User,
  write: PendingWrite,
): Promise<readonly string[]> {
  if (!mayDisrupt(write)) return [];
  const { key, object } = write;
  using sandbox = openQuotaSandbox(deps, write);
  const store = sandbox?.store ?? new OverlayStore(deps.store);
  store.write([{ kind: 'put', key, value: Buffer.from(encodeJson(object)) }]);
  const scenario = new Scenario(store, deps.clock.now());
  if (isIdle(write)) {
    forecastRisks(scenario, deps.clock);
    // Placement keeps the group's policy, unless the instance names its member.
    if (valueAt(object, ['spec', 'placement', 'member']) !== undefined) forecastGroups(scenario, deps.clock);
  } else
    await forecastDisruptions(scenario, deps, sandbox && ((request) => sandbox.sendAsController(request)));
  const lines = warnedTypes.flatMap((type) =>
    scenario.listAffected().flatMap((affected) => {
      const effect = affected.effects.find((one) => one.type === type);
      return effect !== undefined && isWarned(affected, effect)
        ? [{ affected, message: effect.message }]
        : [];
    }),
  );
  const groups = Map.groupBy(lines, ({ affected, message }) => `${affected.kind} ${message}`);
  return [...groups.values()].slice(0, maxWarnings).map((group) => {
    const objects = group.map(({ affected }) => affected);
    const visible = objects.filter((one) => isVisible(one, { ...deps, user }));
    return `${nameObjects(objects, visible, metadataOf(object).namespace)}: ${group[0]?.message ?? ''}`;
  });
}

function isWarned({ effects, kind }: AffectedObject, { type, cause, network }: Effect): boolean {
  // A stop that the write itself requests needs no warning.
  if (type === 'Stop') return cause !== undefined || network !== undefined;
  // A new reference to a missing object has its own Warning.
  if (type === 'Blocked')
    return cause !== undefined || kind === networks.kind || effects.some((one) => one.type === 'Restart');
  return true;
}

/**
 * Returns a sandbox if a quota decides how far a rollout gets. Only then do the writes of a set have to pass admission, which
 * is too costly for every write.
 */
function openQuotaSandbox(deps: WriteDeps, { exchange, stored, object }: PendingWrite): Sandbox | undefined {
  const isRollout =
    object['kind'] === instanceSets.kind &&
    ['template', 'paused'].some(
      (field) => !isDeepStrictEqual(valueAt(stored, ['spec', field]), valueAt(object, ['spec', field])),
    );
  if (exchange === undefined || !(isRollout || isQuota(object))) return undefined;
  if (deps.quotas.of(metadataOf(object).namespace ?? '').length === 0) return undefined;
  return new Sandbox(deps as DispatchDeps, exchange); // a write with an exchange comes from `dispatch`, with its deps
}

function isQuota(object: JsonObject): boolean {
  return object['apiVersion'] === resourceQuotas.apiVersion && object['kind'] === resourceQuotas.kind;
}

/** Rules out the common writes before anything is read. */
function mayDisrupt({ stored, object }: PendingWrite): boolean {
  const { deletionTimestamp } = metadataOf(object);
  if (deletionTimestamp !== undefined)
    return stored !== undefined && metadataOf(stored).deletionTimestamp === undefined;
  if (!asText(object['apiVersion']).startsWith(`${musterGroup}/`) && !isQuota(object)) return false;
  if (stored === undefined) return true;
  const differs = (field: string): boolean =>
    !isDeepStrictEqual(valueAt(stored, ['spec', field]), valueAt(object, ['spec', field]));
  if (isUnplaced(stored) && isUnplaced(object)) return ['devices', 'placement', 'profiles'].some(differs);
  return !isDeepStrictEqual(readRequest(stored), readRequest(object));
}

/** Whether the write is that of an instance without a disk. It can interrupt nothing, but it may attach another's volume. */
function isIdle({ stored, object }: PendingWrite): boolean {
  if (metadataOf(object).deletionTimestamp !== undefined) return false;
  if (stored !== undefined) return isUnplaced(stored) && isUnplaced(object);
  return object['kind'] === instances.kind && valueAt(object, ['spec', 'renamedFrom']) === undefined;
}

/**
 * Whether the object is an unplaced instance, which has no disk and does not run. An instance with owners does not count,
 * because they can delete or replace it.
 */
function isUnplaced(object: JsonObject): boolean {
  return (
    object['kind'] === instances.kind &&
    valueAt(object, ['status', 'member']) === undefined &&
    metadataOf(object).ownerReferences === undefined
  );
}

function readRequest(object: JsonObject): object {
  const { annotations, labels, ownerReferences } = metadataOf(object);
  return { spec: object['spec'], labels, ownerReferences, retry: annotations?.[retryAnnotation] };
}

function nameObjects(
  all: readonly AffectedObject[],
  visible: readonly AffectedObject[],
  home: string | undefined,
): string {
  const names = visible.map(({ name, namespace }) =>
    namespace === undefined || namespace === home ? name : `${namespace}/${name}`,
  );
  const hidden = all.length - visible.length;
  const parts = [formatTruncatedNames(names), hidden === 0 ? '' : `(${hidden} that you may not read)`];
  return [all[0]?.kind ?? '', ...parts].filter((part) => part !== '').join(' ');
}
