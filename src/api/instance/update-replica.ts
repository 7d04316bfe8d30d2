import { isDeepStrictEqual } from 'node:util';
import { isJsonObject } from '../../base/json-object.ts';
import type { InstanceSet } from '../generated/instance-set.ts';
import type { Instance } from '../generated/instance.ts';
import { cloudInitSeedFields } from './inputs.ts';
import { withTemplateRevision, buildReplica, readTemplateHash } from './instance-set.ts';

const referenceFields: ReadonlySet<string> = new Set(cloudInitSeedFields.map(([field]) => `${field}From`));

/**
 * Applies to a replica what differs between its template and that of `set`. What was set on the replica itself, such as
 * a LimitRange's defaults or a stop, stays unless the template changes the same field.
 */
export function updateReplica(set: InstanceSet, replica: Instance): Instance {
  const { name, labels } = replica.metadata;
  const formerSet = withTemplateRevision(set, readTemplateHash(replica));
  const former = formerSet && buildReplica(formerSet, name);
  const next = buildReplica(set, name);
  return {
    ...replica,
    metadata: {
      ...replica.metadata,
      labels: mergeChange(former?.metadata.labels, next.metadata.labels ?? {}, labels ?? {}),
    },
    spec: mergeChange((former ?? replica).spec, next.spec, replica.spec),
  };
}

function mergeChange<T>(from: unknown, to: T, present: T, field = ''): T {
  if (isDeepStrictEqual(from, to)) return present;
  // References are replaced as a whole, because combining the template's object name with the replica's key would
  // create a reference that admission has never checked.
  if (!isJsonObject(to) || !isJsonObject(present) || referenceFields.has(field)) return to;
  const base = isJsonObject(from) ? from : {};
  const fields = Object.keys({ ...present, ...to })
    .map((key) => [key, mergeChange(base[key], to[key], present[key], key)] as const)
    .filter(([, value]) => value !== undefined);
  return Object.fromEntries(fields) as T; // each field is from one of two values of that type
}
