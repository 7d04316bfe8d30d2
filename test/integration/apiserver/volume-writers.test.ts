import assert from 'node:assert/strict';
import { instances, profiles, storageVolumes } from '../../../src/api/generated/resources.ts';
import { roleBindings, roles } from '../../../src/api/builtin.ts';
import { adoptionHold } from '../../../src/api/instance/adoption.ts';
import type { KubernetesObject } from '../../../src/api/meta.ts';
import { lxdManager } from '../../../src/api/names.ts';
import type { Resource } from '../../../src/api/resource.ts';
import type { ClusterApi } from '../../../src/runtime/cluster-api.ts';
import { createClusterApi } from '../../../src/runtime/create-cluster-api.ts';
import { startTestApiServer, type TestApiServer } from '../../support/apiserver/api-server.ts';
import { neverAborted as signal } from '../../support/build-objects.ts';

const namespace = 'default';
const refusal = /would both write to volume/;

describe('apiserver: a volume has one writer', () => {
  const clients = new DisposableStack();
  let server: TestApiServer;
  let api: ClusterApi;
  let count = 0;

  function create(resource: Resource<KubernetesObject>, name: string, spec: object, options = {}) {
    const object = {
      apiVersion: resource.apiVersion,
      kind: resource.kind,
      metadata: { namespace, name },
      spec,
    };
    return api.create(resource, object, signal, options);
  }
  const patch = (resource: Resource<KubernetesObject>, name: string, spec: object) =>
    api.mergePatch(resource, { namespace, name }, { spec }, {}, signal);
  const attach = (volume: string, disk = {}) => ({
    devices: { data: { type: 'disk', disk: { volume, path: '/data', ...disk } } },
  });
  const launch = async (spec: object, options = {}) =>
    (await create(instances, `i${(count += 1)}`, { image: 'busybox', ...spec }, options)).metadata.name;
  async function createVolume(spec = {}): Promise<string> {
    return (await create(storageVolumes, `v${(count += 1)}`, { pool: 'local', ...spec })).metadata.name;
  }

  before(async () => {
    server = await startTestApiServer();
    const connectInside = () => server.server.connectInside({ name: 'ann', groups: ['system:masters'] });
    api = clients.use(createClusterApi({ server: server.url, caPem: '', connectInside }));
  });
  after(async () => {
    clients.dispose();
    await server.close();
  });

  it("takes a client for LXD's API or an adoption only if it may share the volume", async () => {
    const volume = await createVolume();
    await launch(attach(volume));
    const metadata = { namespace, name: 'bob' };
    const apiGroups = ['muster.dev'];
    const rules = [
      { apiGroups, resources: ['*'], verbs: ['get', 'list'] },
      { apiGroups, resources: ['instances'], verbs: ['*'] },
    ];
    await api.create(roles, { apiVersion: roles.apiVersion, kind: roles.kind, metadata, rules }, signal);
    const binding = {
      apiVersion: roleBindings.apiVersion,
      kind: roleBindings.kind,
      metadata,
      roleRef: { kind: 'Role', name: 'bob' },
      subjects: [{ kind: 'User', name: 'bob' }],
    };
    await api.create(roleBindings, binding, signal);
    const connectInside = () => server.server.connectInside({ name: 'bob', groups: [] });
    const bob = clients.use(createClusterApi({ server: server.url, caPem: '', connectInside }));
    const adopted = { hold: adoptionHold, from: { kind: 'Adoption', name: 'old' } };
    for (const [spec, options] of [
      [{}, { fieldManager: lxdManager }],
      [adopted, {}],
    ] as const) {
      const { apiVersion, kind } = instances;
      const object = { apiVersion, kind, metadata, spec: { image: 'busybox', ...attach(volume), ...spec } };
      await assert.rejects(bob.create(instances, object, signal, options), /StorageVolume .* may not patch/);
      await api.create(instances, object, signal, { ...options, isDryRun: true });
    }
  });

  const ways: Readonly<Record<string, (volume: string) => Promise<unknown>>> = {
    'a new instance': (volume) => launch(attach(volume)),
    'a stopped instance': (volume) => launch({ ...attach(volume), running: false }),
    'a new device': async (volume) => patch(instances, await launch({}), attach(volume)),
    'a device that becomes writable': async (volume) =>
      patch(instances, await launch(attach(volume, { readOnly: true })), attach(volume, { readOnly: false })),
    async 'a rename that is withdrawn'(volume) {
      const { items } = await api.list(instances, { namespace }, signal);
      const renamedFrom = items.find(({ spec }) => spec.devices?.['data']?.disk?.volume === volume)?.metadata
        .name;
      return patch(instances, await launch({ ...attach(volume), renamedFrom }), { renamedFrom: null });
    },
    async 'a profile that is added'(volume) {
      await create(profiles, volume, attach(volume));
      return launch({ profiles: [volume] });
    },
    async 'a profile that is created later'(volume) {
      await launch({ profiles: [volume] });
      return create(profiles, volume, attach(volume));
    },
    async 'a profile that is changed'(volume) {
      await create(profiles, volume, {});
      await launch({ profiles: [volume] });
      return patch(profiles, volume, attach(volume));
    },
  };
  for (const [way, addWriter] of Object.entries(ways))
    it(`refuses a second one through ${way}, unless the volume is shared`, async () => {
      const own = await createVolume();
      const shared = await createVolume({ shared: true });
      for (const volume of [own, shared]) await launch(attach(volume));
      await assert.rejects(addWriter(own), refusal);
      await addWriter(shared);
    });

  it('accepts only one of several that arrive at once', async () => {
    const volume = await createVolume();
    const results = await Promise.allSettled(Array.from({ length: 5 }, () => launch(attach(volume))));
    assert.equal(results.filter(({ status }) => status === 'fulfilled').length, 1);
  });

  it('checks a volume that is created after its writers, and one that stops being shared', async () => {
    await launch(attach('late'));
    await launch(attach('late'));
    await assert.rejects(create(storageVolumes, 'late', { pool: 'local' }), refusal);
    await create(storageVolumes, 'late', { pool: 'local', shared: true });
    await assert.rejects(patch(storageVolumes, 'late', { shared: false }), refusal);
  });

  it("takes a second attachment through LXD's API as the declaration, and keeps that volume usable", async () => {
    const volume = await createVolume();
    await launch(attach(volume));
    await launch(attach(volume), { fieldManager: lxdManager });
    await launch(attach(volume));
  });
});
