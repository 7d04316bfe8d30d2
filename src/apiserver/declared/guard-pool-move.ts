import type { Operation } from '../../api/generated/operation.ts';
import { instances, operations, profiles } from '../../api/generated/resources.ts';
import { withPoolMove } from '../../api/instance/root-device.ts';
import { musterGroup, musterVersion } from '../../api/meta.ts';
import type { JsonObject } from '../../base/json-object.ts';
import type { WriteDeps } from '../admission/admission-rule.ts';
import { typeOfObject } from '../managed-fields/typed/field-type.ts';
import { guardEdit, type Guard } from './guard-commands.ts';
import { readRecords } from './record.ts';

/** Judges a new Move Operation by the edit that it will make, because the controller's own write is never refused. */
export function guardPoolMove({ registry }: WriteDeps, guard: Guard, object: JsonObject): void {
  if (object['apiVersion'] !== operations.apiVersion || object['kind'] !== operations.kind) return;
  const { metadata, spec } = object as unknown as Operation; // validated before admission
  if (spec.pool === undefined) return;
  const { view } = guard;
  const instance = view.get(instances, { ...metadata, name: spec.of.name });
  const kind = registry.find(musterGroup, musterVersion, instances.plural);
  if (instance === undefined || kind === undefined) return;
  const moved = withPoolMove(instance, (name) => view.get(profiles, { ...metadata, name }), spec.pool);
  const change = { stored: { ...instance }, object: { ...moved }, type: typeOfObject(kind.served.schema) };
  guardEdit({ ...guard, isForOperation: true }, change, readRecords(view, change.stored));
}
