import type { Instance } from '../../api/generated/instance.ts';
import { formatRsyncQuery } from '../../api/instance/incoming.ts';
import {
  checkIncomingInstance,
  refreshExistingInstance,
  receiveNewInstance,
  type Sender,
} from '../../restore/receive-instance.ts';
import type { Body } from '../body.ts';
import type { Call } from '../call.ts';
import { refuseSnapshotProfiles } from '../instances/copy-instance.ts';
import { resourcesOf } from '../instances/follow.ts';
import { grantNewHostAccess, revokeAutomaticGrant } from '../instances/grants.ts';
import { listSnapshots } from '../instances/snapshot-routes.ts';
import type { Reply } from '../reply.ts';
import { subresourcePath } from '../streams/subresource.ts';
import { rsyncTransport } from './messages.ts';
import { requireCopyable, startMigration } from './peer.ts';
import { planSnapshots, readIdmap, type PlannedSnapshot } from './read-offer.ts';

/** Creates `draft` from another server's container, or refreshes the disk and snapshots of `existing`. */
export async function receiveInstance(
  call: Call,
  source: Body,
  draft: Instance,
  existing?: Instance,
): Promise<Reply> {
  requireCopyable(draft, source, source.text('mode') !== 'push');
  const isBare = [source.flag('instance_only'), source.flag('container_only')].includes(true);
  const overridesProfiles = source.flag('override_snapshot_profiles') === true;
  source.finish(['base-image', 'allow_inconsistent']);
  await checkIncomingInstance(call, draft, existing);
  const order = { description: 'Creating instance', resources: resourcesOf(call, draft.metadata.name) };
  return startMigration(call, order, async (moving, peer) => {
    const offer = await peer.header();
    if (overridesProfiles && (offer.snapshots ?? []).length > 0) throw refuseSnapshotProfiles();
    const { criu, hardLinks = false } = offer;
    const sender: Sender<PlannedSnapshot> = {
      snapshots: await planSnapshots(moving, draft, offer),
      begin(wanted) {
        const snapshotNames = wanted.map(({ offered }) => offered);
        peer.send({ ...rsyncTransport, criu, snapshotNames, refresh: existing !== undefined });
      },
      async write(snapshot) {
        const options = { hardLinks, ...readIdmap((snapshot ?? offer).idmap) };
        const pathOf = (ignoreTimes: boolean): string =>
          subresourcePath(draft.metadata, 'files', {
            ...formatRsyncQuery({ ...options, ignoreTimes }),
            rsync: 'receive',
          });
        await peer.sync(pathOf(false));
        // LXD sends the files of a running container twice, and does not flush them first: see `file-times.ts` of the host agent.
        if (snapshot === undefined && criu !== undefined) await peer.sync(pathOf(true));
      },
    };
    if (existing !== undefined)
      return refreshExistingInstance(
        moving,
        existing,
        sender,
        isBare ? [] : await listSnapshots(moving, existing),
      );
    let created: Instance | undefined;
    await receiveNewInstance(moving, draft, sender, (one) =>
      grantNewHostAccess(moving, [[undefined, (created = one)]]),
    ).catch(async (error: unknown) => {
      if (created !== undefined) await revokeAutomaticGrant({ ...moving, signal: moving.lasting }, created);
      throw error;
    });
  });
}
