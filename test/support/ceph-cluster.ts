import { describeNetwork } from '../../scripts/lab/spec.ts';
import { startCeph, testFileSystem, type TestCeph } from './ceph.ts';
import { useTestCluster, type TestCluster, type TestClusterOptions } from './cluster.ts';

/** A test cluster with a pool "shared" on a Ceph of its own. */
export function useCephCluster(
  driver: 'ceph' | 'cephfs',
  { prepare, ...options }: TestClusterOptions,
): () => TestCluster {
  let ceph: TestCeph | undefined;
  const cluster = useTestCluster({
    ...options,
    async prepare(started) {
      const address = `${describeNetwork(started.lab.spec)}.1`;
      ceph = await startCeph({ name: options.name, address, osds: 1, hasFileSystem: driver === 'cephfs' });
      const own = driver === 'ceph' ? { client: 'Userspace' } : { fileSystem: testFileSystem };
      const spec = { driver, [driver]: { configFile: ceph.configFile, ...own } };
      await started.apply({
        apiVersion: 'muster.dev/v1alpha1',
        kind: 'StoragePool',
        metadata: { name: 'shared' },
        spec,
      });
      await prepare?.(started);
      await started.kubectl(['wait', '--for=condition=Ready', 'pool/shared', '--timeout=55s']);
    },
  });
  after(() => ceph?.remove());
  return cluster;
}
