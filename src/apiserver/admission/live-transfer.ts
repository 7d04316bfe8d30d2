import { isDeepStrictEqual } from 'node:util';
import type { Instance } from '../../api/generated/instance.ts';
import { clusterLinks, instances } from '../../api/generated/resources.ts';
import { linkOfUser } from '../../api/link/link.ts';
import { transferUser } from '../../api/link/replica.ts';
import { musterGroup } from '../../api/meta.ts';
import { forbiddenWrite } from '../registry/refusals.ts';
import type { AdmissionRule } from './admission-rule.ts';
import { viewStore } from './store-view.ts';

/** A live move shows one cluster the memory of a machine, and has a QEMU of the other read it. Each has to allow that for the link. */
export const admitLiveTransfer: AdmissionRule = (
  { kind, place, object, stored, subresource, user },
  deps,
) => {
  const { group, plural } = kind.served;
  if (group !== musterGroup || plural !== instances.plural || subresource !== undefined) return undefined;
  const [before, after] = [stored, object].map((one) => (one as unknown as Instance | undefined)?.spec); // validated before
  if (after?.live === undefined) return undefined;
  // A request that was left there comes to life again with another hold.
  const isNewRun = after.hold !== undefined && after.hold !== before?.hold;
  if (!isNewRun && isDeepStrictEqual(before?.live, after.live)) return undefined;
  // The other cluster does not know what it is called here, and reaches no third one through this.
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
