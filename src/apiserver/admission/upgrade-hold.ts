import type { Cluster } from '../../api/generated/cluster.ts';
import { clusters, members } from '../../api/generated/resources.ts';
import { prefixOf } from '../registry/storage-key.ts';
import { fieldCause, invalidObject } from '../schema/field-cause.ts';
import type { AdmissionRule } from './admission-rule.ts';
import { viewStore } from './store-view.ts';

const clusterPrefix = prefixOf(clusters);

/** Rejects a request to finish that would end the hold of a future upgrade, or that would wait because of a mistyped name. */
export const admitFinishUpgrade: AdmissionRule = ({ kind, object, place, stored }, { store }) => {
  if (kind.prefix !== clusterPrefix) return undefined;
  const after = object as Cluster | undefined; // validated against the CRD
  const before = stored as Cluster | undefined; // validated against the CRD
  const finish = after?.spec?.upgradeHold?.finish;
  const { featureLevel = Infinity, upgradeHold } = before?.status ?? {};
  if (finish === undefined || finish.level <= featureLevel) return undefined;
  const refuse = (field: string, problem: string): Error =>
    invalidObject(kind.served, place.name, [
      fieldCause.forbidden(`spec.upgradeHold.finish.${field}`, problem),
    ]);
  const earlier = before?.spec?.upgradeHold?.finish;
  const highest = upgradeHold?.level ?? featureLevel;
  if (finish.level > highest && finish.level !== earlier?.level)
    throw refuse('level', `no member supports level ${finish.level}; the highest is ${highest}`);
  const view = viewStore(store);
  for (const name of finish.withoutMembers ?? [])
    if (earlier?.withoutMembers?.includes(name) !== true && view.get(members, { name }) === undefined)
      throw refuse('withoutMembers', `there is no member ${name}`);
  return undefined;
};
