import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { instances, storageVolumes } from '../../../../src/api/generated/resources.ts';
import type { KubernetesObject } from '../../../../src/api/meta.ts';
import type { HostRecord } from '../../../../src/cli/host/host-record.ts';
import { HostRequestRefusedError } from '../../../../src/cli/host/host-provider.ts';
import { requireSameHostProvider } from '../../../../src/cli/host/open-source.ts';
import { buildHostVmObjects, type HostVmSpec } from '../../../../src/cli/host/vm/build-host-vm-objects.ts';
import { createVmHostProvider } from '../../../../src/cli/host/vm/machine-source.ts';
import { MemoryClusterApi } from '../../../support/controllers/memory-cluster-api.ts';

const host: HostRecord = { name: 'h1', source: 'vm', claim: randomUUID(), placeId: 'uid-1', place: 'there' };
const shape: HostVmSpec = {
  namespace: 'lab',
  image: 'debian',
  cpus: 2,
  memory: '2GiB',
  rootSize: '8GiB',
  disks: 2,
  diskSize: '4GiB',
  storage: 'local',
  network: 'br',
  profiles: [],
  target: undefined,
};
const own = buildHostVmObjects(host, shape, 'first');

async function open(objects: readonly KubernetesObject[]) {
  const namespace = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'lab', uid: 'uid-1' } };
  const clusterApi = new MemoryClusterApi([namespace]);
  for (const object of objects) await clusterApi.create({ ...instances, kind: object.kind }, object as never); // by its kind
  const endpoint = { server: 'https://outer', caPem: '' };
  const source = await createVmHostProvider(
    { clusterApi, endpoint, namespace: 'lab', signal: AbortSignal.timeout(2_000) },
    shape,
  );
  const listNames = async () =>
    [...(await clusterApi.list(instances, {})).items, ...(await clusterApi.list(storageVolumes, {})).items]
      .map(({ metadata }) => metadata.name)
      .toSorted();
  return { source, listNames };
}

describe('cli/host: virtual machines', () => {
  it('creates the VM and volumes missing after an earlier run, and removes them, but not a copy of the VM', async () => {
    const copy = { ...own.instance, metadata: { ...own.instance.metadata, name: 'copy' } };
    const { source, listNames } = await open([copy, ...own.volumes.slice(0, 1)]);
    assert.equal((await source.observe(host)).kind, 'unstarted');
    await source.start(host, 'second');
    assert.deepEqual(await listNames(), ['copy', 'h1', 'h1-disk1', 'h1-disk2']);
    assert.equal((await source.observe(host)).kind, 'started');
    await source.remove(host);
    assert.deepEqual(await listNames(), ['copy']);
  });

  it('neither adopts nor deletes an unrelated object of the same name', async () => {
    const { source, listNames } = await open([
      buildHostVmObjects({ ...host, claim: randomUUID() }, shape, '').instance,
    ]);
    await assert.rejects(
      source.start(host, ''),
      (error) =>
        error instanceof HostRequestRefusedError && error.message.includes('Instance h1 already exists'),
    );
    await source.remove(host);
    assert.deepEqual(await listNames(), ['h1']);
  });

  it('reports a failure of cloud-init as that of the host', async () => {
    const conditions = [{ type: 'Ready', status: 'False', reason: 'CloudInitFailed', message: '' }];
    const { source } = await open([Object.assign({}, own.instance, { status: { conditions } })]);
    assert.equal((await source.observe(host)).kind, 'failed');
  });

  it('does not look for a host in another cluster than its own', async () => {
    const { source } = await open([]);
    requireSameHostProvider(host, source);
    assert.throws(
      () => requireSameHostProvider({ ...host, placeId: 'uid-2' }, source),
      /name that cluster with --on/,
    );
  });
});
