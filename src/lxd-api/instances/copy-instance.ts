import type { Instance } from '../../api/generated/instance.ts';
import { instances } from '../../api/generated/resources.ts';
import { withoutMacAndIpAddresses } from '../../api/instance/without-one-shot-requests.ts';
import { withSnapshotSettings } from '../../api/storage/snapshot-settings.ts';
import { applyMergePatch } from '../../base/merge-patch.ts';
import { toLxdWritableFields } from '../../lxd/views/instance-view.ts';
import { pickVerbatimAnnotations } from '../../lxd/views/spellings.ts';
import { buildCopyTarget } from '../../operations/plan-copy.ts';
import { createdByAnnotation } from '../../operations/step.ts';
import { mergeDiff } from '../../runtime/commit.ts';
import type { Body } from '../body.ts';
import type { Call } from '../call.ts';
import { changeObject, checkName, getObject } from '../objects.ts';
import { notSupported, type Reply, LxdError } from '../reply.ts';
import { startTransfer } from '../run-transfer.ts';
import { awaitChangeOrRevert } from './change-instance.ts';
import { startInstance } from './change-state.ts';
import { createOperation, followOperation, startInstanceOperation } from './follow.ts';
import { readRelatedObjects } from './read-related-objects.ts';
import { getSnapshot, listSnapshots } from './snapshot-routes.ts';
import { readConfigAndDevices, readProfiles, writeInstance } from './write-config-and-devices.ts';
import { type CopyJob, copyWithGrant } from './grant-copy.ts';
import type { TransferSpec } from '../../api/generated/transfer.ts';

/** Copies an instance. `empty` is the Instance built from the request, whose name and spec override those of the original. */
export async function copyInstance(call: Call, body: Body, empty: Instance): Promise<Reply> {
  const source = body.object('source');
  const [name = '', snapshotName] = (source.text('source') ?? '').split('/');
  const there = { ...call, namespace: checkName('project', source.text('project') ?? call.namespace) };
  const isBare = [
    source.flag('instance_only'),
    source.flag('container_only'),
    snapshotName !== undefined,
  ].includes(true);
  const overridesProfiles = source.flag('override_snapshot_profiles') === true;
  source.finish(['type', 'base-image', 'live', 'allow_inconsistent', 'refresh']);
  const original = await getObject(there, instances, name);
  const snapshot = snapshotName === undefined ? undefined : await getSnapshot(there, original, snapshotName);
  if (overridesProfiles && !isBare && (await listSnapshots(there, original)).length > 0)
    throw refuseSnapshotProfiles();
  const isElsewhere = there.namespace !== call.namespace;
  if (isElsewhere && snapshot !== undefined) throw notSupported('A copy of a snapshot to another project');
  const model = (snapshot && withSnapshotSettings(original, snapshot)) ?? original;
  const draft = await describeCopy(call, body, { empty, original: model });
  // An Operation copies one disk, instantly if the pool can clone. Snapshots, or another project, need a Transfer.
  const needsTransfer = isElsewhere || (!isBare && (await listSnapshots(there, original)).length > 0);
  const to = buildCopyTarget(original, empty.metadata.name, draft.spec);
  return startInstanceOperation(call, empty, 'Creating instance', async (lasting) => {
    await copyWithGrant(lasting, model, draft, (marks) =>
      needsTransfer
        ? startTransfer(lasting, original, describeTransfer(call, draft, isBare), marks)
        : startCopy(
            lasting,
            original,
            { action: 'Copy', snapshot: snapshot?.metadata.name, to, withVolumes: false },
            marks,
          ),
    );
    const copy = await getObject(lasting, instances, to.name);
    const overrides =
      (needsTransfer ? mergeDiff(withoutMacAndIpAddresses(original.spec), draft.spec) : undefined) ?? {};
    const changed = await changeObject(lasting, instances, copy, (stored) => ({
      ...stored,
      metadata: {
        ...stored.metadata,
        annotations: { ...stored.metadata.annotations, ...draft.metadata.annotations },
      },
      spec: applyMergePatch(stored.spec, overrides) as Instance['spec'], // the API validates the spec
    }));
    await awaitChangeOrRevert(lasting, copy, changed);
    if (empty.spec.running === true)
      await startInstance(lasting, await getObject(lasting, instances, to.name));
  });
}

/** The body's keys and devices are added to the original's. */
async function describeCopy(
  call: Call,
  body: Body,
  { empty, original }: Readonly<Record<'empty' | 'original', Instance>>,
): Promise<Instance> {
  const like = {
    ...empty,
    metadata: { ...empty.metadata, annotations: pickVerbatimAnnotations(original) },
    spec: { ...original.spec, ...empty.spec, running: false },
  };
  const around = await readRelatedObjects(call, [like]);
  const shown = toLxdWritableFields(like, around);
  const wanted = {
    ...readConfigAndDevices(body, shown),
    ephemeral: body.flag('ephemeral') ?? false,
    profiles: readProfiles(body) ?? shown.profiles,
  };
  body.finish(['architecture', 'type', 'stateful']);
  const draft = await writeInstance(call, like, wanted, { around, shown });
  return { ...draft, spec: withoutMacAndIpAddresses(draft.spec) };
}

async function startCopy(...order: Parameters<typeof createOperation>): Promise<CopyJob> {
  const created = await createOperation(...order);
  return {
    isCreatorOf: ({ metadata }) => metadata.annotations?.[createdByAnnotation] === created.metadata.uid,
    follow: () => followOperation(order[0], created),
  };
}

function describeTransfer(
  call: Call,
  { metadata: { name }, spec }: Instance,
  withoutSnapshots: boolean,
): Omit<TransferSpec, 'of'> {
  if (spec.placement?.clusterGroup !== undefined)
    throw notSupported('A copy with snapshots to a cluster group');
  const pool = Object.values(spec.devices ?? {}).find(({ disk }) => disk?.path === '/')?.disk?.pool;
  const place = { targetNamespace: call.namespace, member: spec.placement?.member, pool };
  return { mode: 'Copy', name, withoutSnapshots, ...place };
}

/** LXD 5.21 and later ask for that with each `lxc copy --profile`, whether or not the server announces it. */
export function refuseSnapshotProfiles(): LxdError {
  return new LxdError(
    501,
    'The field "override_snapshot_profiles" is not supported by Muster; use --instance-only, or assign the profiles afterwards',
  );
}
