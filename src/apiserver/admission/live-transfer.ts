import { isDeepStrictEqual } from 'node:util';
import type { Instance } from '../../api/generated/instance.ts';
import { clusterLinks, instances } from '../../api/generated/resources.ts';
import { linkOfUser } from '../../api/link/link.ts';
import { transferUser } from '../../api/link/replica.ts';
import { musterGroup } from '../../api/meta.ts';
import { forbiddenWrite } from '../registry/refusals.ts';
import type { AdmissionRule } from './admission-rule.ts';
import { viewStore } from './store-view.ts';

/**
 * A live move exposes a VM's memory to one cluster, and has the other cluster's QEMU read it. Both must allow that on the
 * link.
 */
export const admitLiveTransfer: AdmissionRule = (
  { kind, place, object, stored, subresource, user },
  deps,
) => {
  const { group, plural } = kind.served;
  if (group !== musterGroup || plural !== instances.plural || subresource !== undefined) return undefined;
  const [before, after] = [stored, object].map((one) => (one as unknown as Instance | undefined)?.spec); // validated before admission
  if (after?.live === undefined) return undefined;
  // Check an unchanged `spec.live` too if a new hold is set, because that reactivates a leftover request.
  const isNewRun = after.hold !== undefined && after.hold !== before?.hold;
  if (!isNewRun && isDeepStrictEqual(before?.live, after.live)) return undefined;
  // Use the link's name: the other cluster does not know it, and must not reach a third cluster through this field.
  const cluster = user.name === transferUser ? after.live.cluster : linkOfUser(user.name);
  if (cluster === undefined)
    throw forbiddenWrite(kind, place.name, 'spec.live can be set only by a Transfer');
  if (viewStore(deps.store).get(clusterLinks, { name: cluster })?.spec.liveMoves !== true)
    throw forbiddenWrite(
      kind,
      place.name,
      `a live move requires spec.liveMoves in the ClusterLink ${cluster}`,
    );
  return { object: { ...object, spec: { ...after, live: { ...after.live, cluster } } } };
};
