import { isApiError } from '../../api/api-error.ts';
import { findCondition, type ObjectWithConditions } from '../../api/conditions.ts';
import { cloudObjectNames } from '../../api/names.ts';
import { describeError } from '../../base/describe-error.ts';
import { pollUntil } from '../../runtime/watch-until.ts';
import { withCluster, type ClusterConnection } from '../shared/cluster-connection.ts';
import { openProgressLine } from '../shared/progress-line.ts';
import { findByName, readObjects, type CloudObjects } from './survey.ts';

/** One object that the command waits for. */
export interface AwaitedObject {
  readonly message: string;
  /** Whether the object's controller reports that a user has to act. */
  readonly isStalled?: boolean;
}

const lookEveryMs = 1_000;
const stalledMs = 90_000;
const silentMs = 10 * 60_000;

/** Shows the pending objects until there are none. Gives up after a long time without change, but the cluster continues. */
export async function waitForCloudObjects(
  kubeconfig: string | undefined,
  list: (
    objects: CloudObjects,
    connection: ClusterConnection,
  ) => Promise<readonly AwaitedObject[]> | readonly AwaitedObject[],
): Promise<void> {
  using line = openProgressLine();
  const look = async (connection: ClusterConnection) => list(await readObjects(connection), connection);
  const last = { said: '', sinceMs: 0 };
  await pollUntil({}, lookEveryMs, async () => {
    const awaited = await withCluster(kubeconfig, look).catch((error: unknown): readonly AwaitedObject[] => {
      if (!isApiError(error, 'ServiceUnavailable', 'Timeout')) throw error;
      return [{ message: describeError(error) }];
    });
    const first = awaited.find(({ isStalled }) => isStalled === true) ?? awaited[0];
    if (first === undefined) return true;
    const said = awaited.map(({ message }) => message).join('\n  ');
    if (said !== last.said) Object.assign(last, { said, sinceMs: performance.now() });
    if (performance.now() - last.sinceMs > (first.isStalled === true ? stalledMs : silentMs))
      throw new Error(
        `no progress:\n  ${said}\nThe cluster continues automatically once that is fixed; "muster cloud status" shows the progress`,
      );
    line.show(first.message + (awaited.length > 1 ? ` (and ${awaited.length - 1} more)` : ''));
    return undefined;
  });
}

/** Returns the objects that `muster cloud` creates, in dependency order. */
export function listCloudObjects({
  ceph,
  cephDisks,
  pools,
  networks,
}: CloudObjects): readonly ObjectWithConditions[] {
  const { localPool, remotePool, filePool, uplink, network } = cloudObjectNames;
  return [
    ...cephDisks,
    ...(ceph === undefined ? [] : [ceph]),
    ...[localPool, remotePool, filePool].flatMap((name) => findByName(pools, name) ?? []),
    ...[uplink, network].flatMap((name) => findByName(networks, name) ?? []),
  ];
}

export function listUnready(objects: readonly ObjectWithConditions[]): readonly AwaitedObject[] {
  return objects.flatMap(({ kind, metadata: { name, generation }, status }) => {
    const ready = findCondition(status, 'Ready');
    if (ready?.status === 'True' && ready.observedGeneration === generation) return [];
    const message = `${kind} ${name}: ${ready?.message ?? 'it has no status yet'}`;
    return [{ message, isStalled: findCondition(status, 'Stalled')?.status === 'True' }];
  });
}
