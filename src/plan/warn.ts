import { isDeepStrictEqual } from 'node:util';
import { instances } from '../api/generated/resources.ts';
import { retryAnnotation } from '../api/instance/instance-set.ts';
import { musterGroup } from '../api/meta.ts';
import type { EffectType } from '../api/plan.ts';
import type { PendingWrite, WriteDeps } from '../apiserver/admission/admission-rule.ts';
import type { User } from '../apiserver/authn/user.ts';
import { metadataOf } from '../apiserver/registry/metadata-of.ts';
import { encodeJson } from '../apiserver/schema/encode-json.ts';
import { asText, valueAt, type JsonObject } from '../base/json-object.ts';
import { enumerate } from '../reconcilers/in-use.ts';
import { forecastDisruptions } from './forecast.ts';
import { OverlayStore } from './overlay-store.ts';
import { Scenario, type Affected } from './scenario.ts';
import { isVisible } from './summarize.ts';

/** The types are ordered by severity, because a client shows only a limited number of warnings. */
const warnedTypes: readonly EffectType[] = ['Erase', 'Restart', 'Stop'];
const maxWarnings = 10;

/** Returns a Warning for each way in which the write erases data or interrupts instances. */
export async function listWarnings(
  deps: WriteDeps,
  user: User,
  write: PendingWrite,
): Promise<readonly string[]> {
  if (!mayDisrupt(write)) return [];
  const { key, object } = write;
  const store = new OverlayStore(deps.store);
  store.write([{ kind: 'put', key, value: Buffer.from(encodeJson(object)) }]);
  const scenario = new Scenario(store);
  await forecastDisruptions(scenario, deps);
  const lines = warnedTypes.flatMap((type) =>
    scenario.listAffected().flatMap((affected) => {
      const effect = affected.effects.find((one) => one.type === type);
      // A stop that the write itself requests needs no warning.
      if (effect === undefined || (type === 'Stop' && effect.cause === undefined)) return [];
      return [{ affected, message: effect.message }];
    }),
  );
  const groups = Map.groupBy(lines, ({ affected, message }) => `${affected.kind} ${message}`);
  return [...groups.values()].slice(0, maxWarnings).map((group) => {
    const objects = group.map(({ affected }) => affected);
    const visible = objects.filter((one) => isVisible(one, { ...deps, user }));
    return `${nameObjects(objects, visible, metadataOf(object).namespace)}: ${group[0]?.message ?? ''}`;
  });
}

/** Rules out the common writes before anything is read. */
function mayDisrupt({ stored, object }: PendingWrite): boolean {
  const { deletionTimestamp } = metadataOf(object);
  if (deletionTimestamp !== undefined)
    return stored !== undefined && metadataOf(stored).deletionTimestamp === undefined;
  if (!asText(object['apiVersion']).startsWith(`${musterGroup}/`)) return false;
  if (stored === undefined)
    return object['kind'] !== instances.kind || valueAt(object, ['spec', 'renamedFrom']) !== undefined;
  if (isUnplaced(stored) && isUnplaced(object)) return false;
  return !isDeepStrictEqual(readRequest(stored), readRequest(object));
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
  all: readonly Affected[],
  visible: readonly Affected[],
  home: string | undefined,
): string {
  const names = visible.map(({ name, namespace }) =>
    namespace === undefined || namespace === home ? name : `${namespace}/${name}`,
  );
  const hidden = all.length - visible.length;
  const parts = [enumerate(names), hidden === 0 ? '' : `(${hidden} that you may not read)`];
  return [all[0]?.kind ?? '', ...parts].filter((part) => part !== '').join(' ');
}
