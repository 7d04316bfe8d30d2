import { isTrue } from '../../../src/api/conditions.ts';
import { replaceDisk } from '../../../test/support/replace-disk.ts';
import { images, instances, storagePools, storageVolumes } from '../../../src/api/generated/resources.ts';
import type { StoragePool } from '../../../src/api/generated/storage-pool.ts';
import type { StorageVolume } from '../../../src/api/generated/storage-volume.ts';
import type { KubernetesObject } from '../../../src/api/meta.ts';
import type { Resource } from '../../../src/api/resource.ts';
import { readKubeconfig } from '../../../src/membership/client/read-kubeconfig.ts';
import type { ClusterApi } from '../../../src/runtime/cluster-api.ts';
import { createClusterApi } from '../../../src/runtime/create-cluster-api.ts';
import { testFileSystem } from '../../../test/support/ceph/ceph.ts';
import { eventually } from '../../../test/support/eventually.ts';
import { MusterSystem } from '../../systems/muster-system.ts';
import { timeoutMs, type Disks } from '../../systems/system.ts';
import { image, type GuestOrder } from '../order.ts';
import { memberLog, poolSize, runScript, settle, type LoneSystem } from './lone-system.ts';

const apiVersion = 'muster.dev/v1alpha1';
const namespace = 'default';
const member = {
  name: 'n1',
  dataDirectory: '/tmp/member',
  logFile: memberLog,
  pidFile: '',
  namespace: '',
  ipAddress: '127.0.0.1',
  address: '127.0.0.1:8443',
};
const musterd = '/mnt/build/bin/musterd';
const inTime = (): AbortSignal => AbortSignal.timeout(timeoutMs);

export interface LoneMuster extends LoneSystem {
  /** Deletes the pools that were added, which musterd would look after while others are measured. */
  clear(): Promise<void>;
}

export async function startLoneMuster({ imageFile, isProfiled }: GuestOrder): Promise<LoneMuster> {
  const { address, dataDirectory, logFile } = member;
  await runScript(`
    cp ${imageFile} /tmp/image
    ${musterd} init --data-dir ${dataDirectory} --name ${member.name} --address ${address} --manifests /mnt/manifests/default --log-level ${isProfiled ? 'debug' : 'info'} >${logFile} 2>&1 &
    timeout 250 sh -c 'until [ -d ${dataDirectory}/pools/local ]; do sleep 2; done' || { cat ${logFile} >&2; exit 1; }`);
  const endpoint = readKubeconfig(`${dataDirectory}/admin.kubeconfig`);
  const api = createClusterApi(endpoint);
  await eventually('member that serves', timeoutMs, () =>
    until(api, storagePools, 'local', (found) => isTrue(found?.status, 'Ready')),
  );
  await settle();
  const system = new MusterSystem({
    members: [member],
    endpoint: () => endpoint,
    [Symbol.asyncDispose]: () => api.close(),
  });
  await system.addImage(image, '/tmp/image');
  await until(api, images, image, (found) => isTrue(found?.status, 'Ready'));
  const added: string[] = [];
  return {
    instances: system,
    volumes: askForVolumes(api, system),
    async addPool(name, driver) {
      await api.create(
        storagePools,
        { apiVersion, kind: 'StoragePool', metadata: { name }, spec: describePool(name, driver) },
        inTime(),
      );
      added.push(name);
      await until(api, storagePools, name, (found) => isTrue(found?.status, 'Ready'));
    },
    async clear() {
      for (const resource of [instances, storageVolumes] as Resource<KubernetesObject>[]) {
        for (const { metadata } of (await api.list(resource, {}, inTime())).items)
          await remove(api, resource, metadata);
      }
      for (const name of added.splice(0)) await remove(api, storagePools, { name });
    },
  };
}

function describePool(name: string, driver: string): StoragePool['spec'] {
  if (driver === 'lvm' || driver === 'zfs') return { driver, size: poolSize };
  if (driver === 'ceph') return { driver, takeOver: true, ceph: { osdPool: `muster-${name}` } };
  return { driver: 'cephfs', cephfs: { fileSystem: testFileSystem, path: `/muster-${name}` } };
}

function askForVolumes(api: ClusterApi, system: MusterSystem): Disks {
  const make = async (name: string, spec: StorageVolume['spec']): Promise<void> => {
    await api.create(
      storageVolumes,
      { apiVersion, kind: 'StorageVolume', metadata: { name, namespace }, spec },
      inTime(),
    );
    await until(api, storageVolumes, name, (found) => isTrue(found?.status, 'Ready'));
  };
  return {
    create: (name, { pool }) =>
      make(name, { pool, member: member.name, from: { kind: 'Image', name: image } }),
    copy: (from, name, { pool }) =>
      make(name, { pool, member: member.name, from: { kind: 'Snapshot', name: from } }),
    snapshot: (name) => system.snapshot(name, 'StorageVolume'),
    async restore(name) {
      await replaceDisk(api, await api.get(storageVolumes, { name, namespace }, inTime()), {
        action: 'Restore',
        snapshot: name,
      });
      await until(api, storageVolumes, name, (found) => found?.status?.restored !== undefined);
    },
    delete: (name) => remove(api, storageVolumes, { name, namespace }),
  };
}

async function remove<T extends KubernetesObject>(
  api: ClusterApi,
  resource: Resource<T>,
  ref: Parameters<ClusterApi['delete']>[1],
): Promise<void> {
  await api.delete(resource, ref, {}, inTime());
  await until(api, resource, ref.name, (found) => found === undefined);
}

async function until<T extends KubernetesObject>(
  api: ClusterApi,
  resource: Resource<T>,
  name: string,
  isDone: (found: T | undefined) => boolean,
): Promise<void> {
  const fieldSelector = `metadata.name=${name}`;
  const { items, resourceVersion } = await api.list(resource, { fieldSelector }, inTime());
  let [found] = items;
  if (isDone(found)) return;
  try {
    for await (const event of api.watch(resource, { resourceVersion, fieldSelector }, inTime())) {
      if (event.type === 'MODIFIED') found = event.object;
      if (isDone(event.type === 'DELETED' ? undefined : found)) return;
    }
    throw new Error('the watch has ended');
  } catch (cause) {
    throw new Error(`waiting for ${JSON.stringify(found)}`, { cause });
  }
}
