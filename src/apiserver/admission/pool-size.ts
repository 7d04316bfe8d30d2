import { isWitness } from '../../api/cluster/witness.ts';
import { members, storagePools } from '../../api/generated/resources.ts';
import type { StoragePool } from '../../api/generated/storage-pool.ts';
import { findPoolSizeProblem } from '../../api/storage/pool-size.ts';
import { prefixOf } from '../registry/storage-key.ts';
import { fieldCause, invalidObject } from '../schema/field-cause.ts';
import type { AdmissionRule } from './admission-rule.ts';
import { viewStore } from './store-view.ts';

/** Refuses a new size that a pool cannot get. A size that is already stored, and its removal, are always accepted. */
export const admitPoolSize: AdmissionRule = ({ kind, object, place, stored, subresource }, { store }) => {
  if (kind.prefix !== prefixOf(storagePools) || object === undefined || subresource !== undefined)
    return undefined;
  const before = stored as StoragePool | undefined; // validated when it was stored
  const { spec } = object as unknown as StoragePool; // validated before admission
  const check = (field: string, size: string, problem: string | undefined): void => {
    if (problem !== undefined)
      throw invalidObject(kind.served, place.name, [fieldCause.invalid(field, size, problem)]);
  };
  if (spec.size !== undefined && spec.size !== before?.spec.size)
    check('spec.size', spec.size, findPoolSizeProblem(before, spec, { size: spec.size }));
  for (const [index, { name, size }] of (spec.members ?? []).entries()) {
    if (size === undefined || size === before?.spec.members?.find((one) => one.name === name)?.size) continue;
    const problem = isWitness(viewStore(store).get(members, { name }))
      ? `member ${name} is a witness, which stores nothing`
      : findPoolSizeProblem(before, spec, { size, member: name });
    check(`spec.members[${index}].size`, size, problem);
  }
  return undefined;
};
