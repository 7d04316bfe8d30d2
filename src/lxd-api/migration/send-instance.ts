import type { Instance } from '../../api/generated/instance.ts';
import { snapshots } from '../../api/generated/resources.ts';
import type { Snapshot } from '../../api/generated/snapshot.ts';
import { formatRsyncQuery } from '../../api/instance/incoming.ts';
import { buildTargetReference } from '../../api/operation.ts';
import { resourcePath } from '../../api/resource.ts';
import { exportedAnnotation } from '../../api/storage/snapshot-content.ts';
import { withSnapshotSettings } from '../../api/storage/snapshot-settings.ts';
import type { LxdConfigMap } from '../../lxd/lxd-objects.ts';
import { toLxdSnapshot, toLxdStatus } from '../../lxd/views/instance-view.ts';
import { removeTemporarySnapshots, takeTemporarySnapshot } from '../../export/take-temporary-snapshot.ts';
import { startJob } from '../../restore/restore-job.ts';
import { withQuery } from '../../runtime/request.ts';
import type { Body } from '../body.ts';
import type { Call } from '../call.ts';
import { resourcesOf } from '../instances/follow.ts';
import { requireHostAccessGranted } from '../instances/grants.ts';
import { readRelatedObjects } from '../instances/read-related-objects.ts';
import { stringifyWithLxdNames, type Reply } from '../reply.ts';
import { subresourcePath } from '../streams/subresource.ts';
import { rsyncTransport, type OfferedSnapshot } from './messages.ts';
import { requireCopyable, startMigration } from './peer.ts';

const architectures: Readonly<Record<string, number>> = { x86_64: 2, aarch64: 4 };

/** Offers a container to another server: with `all` of these snapshots, or `only` that snapshot in place of its disk. */
export async function sendInstance(
  call: Call,
  instance: Instance,
  body: Body,
  { all = [], only }: { readonly all?: readonly Snapshot[]; readonly only?: Snapshot },
): Promise<Reply> {
  requireCopyable(instance, body, Boolean(body.json['target']));
  await requireHostAccessGranted(call, (only && withSnapshotSettings(instance, only)) ?? instance);
  const around = await readRelatedObjects(call, [instance]);
  const sent = all.filter(
    ({ metadata, status }) => status?.takenAt && metadata.annotations?.[exportedAnnotation] === undefined,
  );
  const offered = sent.map((one) => describeSnapshot(toLxdSnapshot(one, instance, around)));
  const order = { description: 'Migrating instance', resources: resourcesOf(call, instance.metadata.name) };
  return startMigration(call, order, async (moving, peer) => {
    peer.send({ ...rsyncTransport, snapshots: offered, snapshotNames: offered.map(({ name = '' }) => name) });
    const { refresh, snapshotNames, hardLinks = false } = await peer.header();
    const query = { rsync: 'send', ...formatRsyncQuery({ hardLinks }) };
    const send = ({ metadata }: Snapshot): Promise<void> =>
      peer.sync(withQuery(`${resourcePath(snapshots, metadata)}/content`, query));
    for (const [index, one] of sent.entries())
      if (refresh !== true || snapshotNames?.includes(offered[index]?.name ?? '')) await send(one);
    if (only !== undefined) await send(only);
    else if (toLxdStatus(instance).status === 'Stopped')
      await peer.sync(subresourcePath(instance.metadata, 'files', query));
    else {
      const job = startJob(moving, 'copy');
      await takeTemporarySnapshot(job, buildTargetReference(instance), false)
        .then(send)
        .finally(() => removeTemporarySnapshots(job));
    }
    await peer.confirmed();
  });
}

function describeSnapshot(view: ReturnType<typeof toLxdSnapshot>): OfferedSnapshot {
  const shown = JSON.parse(stringifyWithLxdNames(view)) as typeof view; // with the names that LXD's clients know
  const toPairs = (values: LxdConfigMap) => Object.entries(values).map(([key, value]) => ({ key, value }));
  const toSeconds = (time: string): number => Math.floor(Math.max(0, Date.parse(time)) / 1_000);
  return {
    ...shown,
    config: toPairs(shown.config),
    devices: Object.entries(shown.devices).map(([name, device]) => ({ name, config: toPairs(device) })),
    architecture: architectures[shown.architecture] ?? 0,
    createdSeconds: toSeconds(shown.created_at),
    expirySeconds: toSeconds(shown.expires_at),
  };
}
