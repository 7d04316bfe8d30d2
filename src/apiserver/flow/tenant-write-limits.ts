import { apiError } from '../../api/api-error.ts';
import { instances, snapshots, storageVolumes } from '../../api/generated/resources.ts';
import { musterGroup } from '../../api/meta.ts';
import type { Clock } from '../../base/clock.ts';
import type { StoredEntry } from '../../consensus/store/store.ts';
import { maxRequestBytes } from '../cel/estimate-cost.ts';
import type { Write } from '../registry/commit-write.ts';
import { countFields } from '../registry/limit-fields.ts';
import type { JsonObject } from '../../base/json-object.ts';
import type { ResourceContext } from '../verbs/resource-context.ts';
import { levelOf } from './flow-control.ts';

interface Change {
  readonly write: Write;
  readonly object: JsonObject;
  /** Absent on create. */
  readonly stored?: { readonly entry: StoredEntry; readonly object: JsonObject };
}

const movedKinds: readonly string[] = [instances.plural, snapshots.plural, storageVolumes.plural];
const maxFields = 10_000;
const maxChanges = 20;
const periodMs = 10_000;

/**
 * Limits the size and write rate of a tenant's objects, so that the tenant cannot block a move or a failover. Those write the
 * status, which fails if the object has no space left or keeps changing between read and write.
 */
export class TenantWriteLimits {
  readonly #clock: Clock;
  /** The number of changes per storage key in the current period. */
  readonly #changes = new Map<string, number>();
  #untilMs = -Infinity;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Throws if the change exceeds a limit. */
  check({ info, kind: { served }, user }: ResourceContext, change: Change): void {
    if (served.group !== musterGroup || !movedKinds.includes(served.plural) || info.subresource !== undefined)
      return;
    const level = levelOf(user, info);
    const isUpdate = change.stored !== undefined;
    // A controller's creates are still checked, because they come from a tenant's template.
    if (level === 'cluster' && isUpdate) return;
    checkSize(served.kind, change);
    if (level === 'users' && isUpdate && !change.write.isDryRun)
      this.#count(served.kind, change.write.operation.key);
  }

  #count(kind: string, key: string): void {
    const nowMs = this.#clock.monotonicMs();
    if (nowMs >= this.#untilMs) {
      this.#changes.clear();
      this.#untilMs = nowMs + periodMs;
    }
    const count = (this.#changes.get(key) ?? 0) + 1;
    this.#changes.set(key, count);
    if (count <= maxChanges) return;
    const retryAfterSeconds = Math.ceil((this.#untilMs - nowMs) / 1_000);
    const message = `this ${kind} was changed ${maxChanges} times within ${periodMs / 1_000} s: try again in ${retryAfterSeconds} s`;
    throw apiError('TooManyRequests', message, { retryAfterSeconds });
  }
}

/** An object whose status has pushed it over a limit may keep its size. */
function checkSize(kind: string, { write: { operation }, object, stored }: Change): void {
  if (operation.kind !== 'put') return;
  const refuse = (what: string): Error =>
    apiError(
      'RequestEntityTooLarge',
      `this ${kind} would have more than ${what}, including its managedFields: make it smaller`,
    );
  if (operation.value.length > Math.max(maxRequestBytes, stored?.entry.value.length ?? 0))
    throw refuse(`${maxRequestBytes} bytes`);
  const count = countFields(object);
  if (count > maxFields && count > countFields(stored?.object)) throw refuse(`${maxFields} fields and items`);
}
