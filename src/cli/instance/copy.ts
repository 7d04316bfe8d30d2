import { listWritableVolumes } from '../../api/capture/with-volumes.ts';
import type { Instance } from '../../api/generated/instance.ts';
import { describeOutOfService } from '../../api/instance/out-of-service.ts';
import { images, instances } from '../../api/generated/resources.ts';
import { parseRemoteImageRef } from '../../api/image/remote-image-ref.ts';
import { parseSnapshotArgument } from '../../api/storage/snapshot-names.ts';
import type { ClusterConnection } from '../shared/cluster-connection.ts';
import { requireRemoteImage } from '../image/fetch-image.ts';
import {
  buildMemberAndPoolChanges,
  type MemberAndPoolFlags,
} from './shared/build-member-and-pool-changes.ts';
import { readVolumeFlags, readExpandedInstance, type VolumeFlags } from './shared/attached-volumes.ts';
import { getInstance } from './shared/instance-access.ts';
import { requireExisting } from './shared/require-existing.ts';
import { withoutMacAndIpAddresses } from '../../api/instance/without-one-shot-requests.ts';
import type { WaitFlags } from '../program/flags.ts';
import { hasLinkPrefix, transferInstance, transferToNamespace, type TransferFlags } from './transfer.ts';
import { UsageError } from '../../base/usage-error.ts';
import { chooseSnapshot } from './snapshots.ts';
import { applyOverrides, hasOverrides, type OverrideFlags } from './shared/override-spec.ts';
import { buildCopyTarget } from '../../operations/plan-copy.ts';
import { runOperation } from '../shared/run-operation.ts';

const { apiVersion, kind } = instances;

type CopyFlags = MemberAndPoolFlags & OverrideFlags & VolumeFlags;

/** As in LXD, the copy is not started: the user may not want two identical instances to run at once. */
export async function copyInstance(
  connection: ClusterConnection,
  source: string,
  name: string,
  flags: CopyFlags & TransferFlags,
): Promise<void> {
  if ([source, name].some((one) => /^[./]|:\//.test(one)))
    throw new UsageError(
      'this command copies instances; for files, use "muster file push FILE INSTANCE/PATH" and "muster file pull"',
    );
  const { targetProject = connection.namespace } = flags;
  const isElsewhere = targetProject !== connection.namespace;
  if ((isElsewhere || hasLinkPrefix(source, name)) && hasOverrides(flags))
    throw new UsageError(
      '--config, --device, --profile and --network are supported only within a namespace; the copy is stopped, so change it afterwards',
    );
  if ((isElsewhere || hasLinkPrefix(source, name)) && flags.withoutVolumes === true)
    throw new UsageError('--without-volumes is supported only within a namespace');
  if (isElsewhere)
    return transferToNamespace(connection, 'Copy', [source, name], { ...flags, targetProject });
  if (hasLinkPrefix(source, name)) return transferInstance(connection, 'Copy', [source, name], flags);
  if (flags.refresh === true) throw new UsageError('--refresh is supported only between clusters');
  await copyBeside(connection, source, name, flags);
}

async function copyBeside(
  connection: ClusterConnection,
  source: string,
  name: string,
  flags: CopyFlags & WaitFlags,
): Promise<void> {
  const { clusterApi, namespace, signal } = connection;
  const word = parseSnapshotArgument(source);
  const instance = await getInstance(connection, word?.instance ?? source);
  if ((await clusterApi.get(instances, { namespace, name }, signal)) !== undefined)
    throw new UsageError(`instance "${name}" already exists`);
  const changed = await applyOverrides(connection, withoutMacAndIpAddresses(instance.spec), flags);
  const place = await buildMemberAndPoolChanges(connection, { ...instance, spec: changed }, flags);
  const withVolumes = readVolumeFlags(flags);
  const snapshot = await chooseSnapshot(connection, instance, word?.snapshot);
  const spec = { ...changed, ...place, running: false };
  // Validate the copy in a dry run first. The API's error names the field and the rule, which the message of a failed
  // Operation cannot.
  const trial = { ...spec, from: { kind: 'Snapshot', name: 'any' } } as const;
  // With volumes, the copy differs from this spec.
  if (
    listWritableVolumes((await readExpandedInstance(connection, { ...instance, spec })).devices).length === 0
  )
    await clusterApi.create(
      instances,
      { apiVersion, kind, metadata: { namespace, name }, spec: trial },
      signal,
      { isDryRun: true },
    );
  const to = buildCopyTarget(instance, name, spec);
  await runOperation(connection, instance, { action: 'Copy', snapshot, to, withVolumes }, flags);
  if (flags.wait === false) return;
  const copy = await getInstance(connection, name);
  for (const note of describeCopy(copy, instance)) console.error(`note: ${note}`);
  console.error(`Instance ${name} copied from ${source}; "muster start ${name}" starts it`);
}

function describeCopy({ metadata, spec }: Instance, original: Instance): readonly string[] {
  const readOnly = Object.entries(spec.devices ?? {}).flatMap(([device, { disk }]) =>
    disk?.readOnly === true && original.spec.devices?.[device]?.disk?.readOnly !== true
      ? (disk.volume ?? [])
      : [],
  );
  return [
    ...readOnly.map((volume) => `volume ${volume} is not copied, and is attached read-only`),
    ...describeOutOfService(metadata.name, metadata.labels),
  ];
}

/** `[IMAGE] INSTANCE`. As with deletion, a running instance requires `--force`. */
export async function rebuildInstance(
  connection: ClusterConnection,
  first: string,
  second: string | undefined,
  flags: WaitFlags & { readonly force?: boolean; readonly purge?: boolean },
): Promise<void> {
  const name = second ?? first;
  const instance = await getInstance(connection, name);
  const { spec, status } = instance;
  if (status?.pid !== undefined && flags.force !== true)
    throw new UsageError(`${name} is running; stop it first, or pass --force`);
  const word = second === undefined ? spec.image : first;
  if (word === undefined)
    throw new UsageError(`${name} was created without an image; specify an image before the instance name`);
  const remote = parseRemoteImageRef(word);
  const image = remote === undefined ? word : await requireRemoteImage(connection, remote);
  await requireExisting(connection, connection.namespace, [['image', images, [image]]]);
  await runOperation(connection, instance, { action: 'Rebuild', image, purge: flags.purge }, flags);
  if (flags.wait === false) return;
  console.error(`Instance ${name} rebuilt from image ${image}`);
}
