import type { Instance } from '../../api/generated/instance.ts';
import { instances } from '../../api/generated/resources.ts';
import { resourcePath } from '../../api/resource.ts';
import type { DiskSpace } from '../../api/storage/disk-space.ts';
import { requestOnce } from '../../runtime/request.ts';
import type { ClusterConnection } from '../shared/cluster-connection.ts';
import { readExpandedInstance } from './shared/attached-volumes.ts';
import { describeInstance } from './shared/describe-instance.ts';
import { getInstance } from './shared/instance-access.ts';
import { instanceColumns } from './shared/instance-columns.ts';
import { describeSnapshots, listSnapshots } from './shared/snapshot-access.ts';
import { formatObject } from '../shared/output.ts';
import type { OutputFlags } from '../program/flags.ts';

const stateMs = 5_000;

export async function printInstance(
  connection: ClusterConnection,
  name: string,
  { output }: OutputFlags,
): Promise<void> {
  const instance = await getInstance(connection, name);
  if (output !== 'table') {
    process.stdout.write(formatObject(instance, instanceColumns(undefined, false), output));
    return;
  }
  const expanded = await readExpandedInstance(connection, instance);
  // An earlier release has no Snapshots, and the user may not be allowed to list them.
  const snapshots = await listSnapshots(connection, instance).catch(() => []);
  const space = await findSpace(connection, instance);
  process.stdout.write(describeInstance(instance, expanded, space) + describeSnapshots(snapshots));
}

/** Returns undefined if the member is unreachable, so that the rest can still be shown. */
async function findSpace(
  { endpoint, signal }: ClusterConnection,
  { metadata, spec, status }: Instance,
): Promise<DiskSpace | undefined> {
  if (spec.type === 'virtual-machine' || !['Frozen', 'Running'].includes(status?.state ?? ''))
    return undefined;
  const request = { method: 'GET', path: `${resourcePath(instances, metadata)}/state` } as const;
  const state = await requestOnce<{ space?: DiskSpace }>(endpoint, request, stateMs, signal).catch(
    () => undefined,
  );
  return state?.space;
}
