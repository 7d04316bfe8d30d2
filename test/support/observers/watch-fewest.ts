import type { Instance } from '../../../src/api/generated/instance.ts';
import { instances } from '../../../src/api/generated/resources.ts';
import { readKubeconfig } from '../../../src/membership/client/read-kubeconfig.ts';
import { createClusterApi } from '../../../src/runtime/create-cluster-api.ts';
import type { TestCluster } from '../cluster.ts';

/** How few of the selected instances ran at one time while `act` did its work, by every change of them. */
export async function watchFewestRunning(
  cluster: TestCluster,
  labelSelector: string,
  act: () => Promise<unknown>,
): Promise<number> {
  const api = createClusterApi(readKubeconfig(cluster.kubectlEnv['KUBECONFIG'] ?? ''));
  const over = new AbortController();
  const { items, resourceVersion } = await api.list(instances, { labelSelector }, over.signal);
  const runs = ({ metadata, status }: Instance) =>
    status?.state === 'Running' && metadata.deletionTimestamp === undefined;
  const running = new Set(items.filter(runs).map(({ metadata }) => metadata.name));
  let fewest = running.size;
  const follow = async (): Promise<void> => {
    for await (const event of api.watch(instances, { labelSelector, resourceVersion }, over.signal)) {
      if (event.type === 'BOOKMARK') continue;
      if (event.type !== 'DELETED' && runs(event.object)) running.add(event.object.metadata.name);
      else running.delete(event.object.metadata.name);
      fewest = Math.min(fewest, running.size);
    }
    throw new Error('the watch ended too soon');
  };
  try {
    await Promise.race([act(), follow()]);
    return fewest;
  } finally {
    over.abort();
    await api.close();
  }
}
