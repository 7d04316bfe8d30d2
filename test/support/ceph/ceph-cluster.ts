import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { findProcessesOf, sendSignal, waitUntilGone } from '../../../scripts/lab/processes.ts';
import { describeNetwork } from '../../../scripts/lab/spec.ts';
import { useTestCluster, type TestCluster, type TestClusterOptions } from '../cluster.ts';
import { testUsers } from './ceph-users.ts';
import { startCeph, testFileSystem } from './ceph.ts';

/** A test cluster with these pools, each with its driver, on a Ceph of its own. */
export function useCephCluster(
  pools: Readonly<Record<string, 'ceph' | 'cephfs'>>,
  { prepare, ...options }: TestClusterOptions,
): () => TestCluster {
  const stack = new AsyncDisposableStack();
  const cluster = useTestCluster({
    ...options,
    async prepare(started) {
      await addCephPools(stack, started, options.name, pools);
      await prepare?.(started);
      await started.kubectl([
        'wait',
        '--for=condition=Ready',
        'pool',
        ...Object.keys(pools),
        '--timeout=55s',
      ]);
    },
  });
  after(() => stack.disposeAsync());
  return cluster;
}

/** Starts a Ceph, which ends with the stack. */
export async function addCephPools(
  stack: AsyncDisposableStack,
  cluster: TestCluster,
  name: string,
  pools: Readonly<Record<string, 'ceph' | 'cephfs'>>,
): Promise<void> {
  const address = `${describeNetwork(cluster.lab.spec)}.1`;
  const hasFileSystem = Object.values(pools).includes('cephfs');
  const ceph = stack.adopt(await startCeph({ name, address, osds: 1, hasFileSystem }), (one) => one.remove());
  for (const [pool, driver] of Object.entries(pools)) {
    const own = driver === 'ceph' ? { client: 'Userspace' } : { fileSystem: testFileSystem };
    const spec = { driver, [driver]: { configFile: ceph.configFile, user: testUsers[driver], ...own } };
    await cluster.apply({
      apiVersion: 'muster.dev/v1alpha1',
      kind: 'StoragePool',
      metadata: { name: pool },
      spec,
    });
  }
}

/** Ends those processes of one member whose command line is like this. */
export async function endClients(
  directory: string,
  like: RegExp,
  how: 'SIGKILL' | 'SIGTERM' = 'SIGKILL',
): Promise<void> {
  const all = await findProcessesOf(directory);
  const lines = await Promise.all(
    all.map(({ pid }) => readFile(`/proc/${pid}/cmdline`, 'utf8').catch(() => '')),
  );
  const clients = all.filter((_, index) => like.test(lines[index] ?? ''));
  assert(clients.length > 0, `no process is like ${like.source}`);
  for (const client of clients) await sendSignal(client, how);
  for (const client of clients) await waitUntilGone(client, 30_000);
}
