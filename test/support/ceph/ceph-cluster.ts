import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { findProcessesOf, sendSignal, waitUntilGone } from '../../../scripts/lab/processes.ts';
import { describeNetwork } from '../../../scripts/lab/spec.ts';
import { useTestCluster, type TestCluster, type TestClusterOptions } from '../cluster.ts';
import { testUsers } from './ceph-users.ts';
import { startCeph, testFileSystem, type TestCeph } from './ceph.ts';

/** A test cluster with these pools, each with its driver, on a Ceph of its own. */
export function useCephCluster(
  pools: Readonly<Record<string, 'ceph' | 'cephfs'>>,
  { prepare, ...options }: TestClusterOptions,
): () => TestCluster {
  let ceph: TestCeph | undefined;
  const cluster = useTestCluster({
    ...options,
    async prepare(started) {
      const address = `${describeNetwork(started.lab.spec)}.1`;
      const hasFileSystem = Object.values(pools).includes('cephfs');
      ceph = await startCeph({ name: options.name, address, osds: 1, hasFileSystem });
      for (const [name, driver] of Object.entries(pools)) {
        const own = driver === 'ceph' ? { client: 'Userspace' } : { fileSystem: testFileSystem };
        const spec = { driver, [driver]: { configFile: ceph.configFile, user: testUsers[driver], ...own } };
        await started.apply({
          apiVersion: 'muster.dev/v1alpha1',
          kind: 'StoragePool',
          metadata: { name },
          spec,
        });
      }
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
  after(() => ceph?.remove());
  return cluster;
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
