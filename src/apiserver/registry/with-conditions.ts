import { type ConditionUpdate, setCondition } from '../../api/conditions.ts';
import type { Condition } from '../../api/meta.ts';
import { type JsonObject, isJsonObject } from '../../base/json-object.ts';

/** Returns the object with these conditions set in its status. Other conditions are unchanged. */
export function withConditions(
  object: JsonObject,
  updates: readonly ConditionUpdate[],
  nowMs: number,
): JsonObject & { readonly status: { readonly conditions: readonly Condition[] } } {
  const before = isJsonObject(object['status']) ? object['status'] : {};
  const status = { ...before, conditions: [...((before['conditions'] ?? []) as Condition[])] };
  for (const update of updates) setCondition(status, update, nowMs);
  return { ...object, status };
}
