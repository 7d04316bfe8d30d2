import assert from 'node:assert/strict';
import fc from 'fast-check';
import type { Instance } from '../../../../src/api/generated/instance.ts';
import type { Profile } from '../../../../src/api/generated/profile.ts';
import { networks, storagePools, storageVolumes } from '../../../../src/api/generated/resources.ts';
import type { ControllerInformers } from '../../../../src/controllers/informers.ts';
import { createReferences } from '../../../../src/controllers/views/references.ts';
import { buildInstance, buildProfile } from '../../../support/build-objects.ts';
import { InformerCache } from '../../../support/controllers/informer-cache.ts';

const disk = (pool: string) => ({ root: { type: 'disk' as const, disk: { path: '/' as const, pool } } });
const nic = (network: string) => ({ eth0: { type: 'nic' as const, nic: { network } } });

function start(filled: readonly Instance[] = []) {
  const instances = new InformerCache<Instance>();
  const profiles = new InformerCache<Profile>();
  for (const instance of filled) instances.put(instance);
  // The other kinds are not asked for.
  const informers = { instances, profiles } as unknown as ControllerInformers;
  const references = createReferences(informers);
  return {
    instances,
    profiles,
    references,
    pool: (name: string) => references.listUsers(storagePools, { name }).toSorted(),
    network: (name: string) => references.listUsers(networks, { name }).toSorted(),
  };
}

describe('controllers/views/references', () => {
  it('tracks the users of a pool or a network, also through a profile that is created later', () => {
    const { instances, profiles, pool, network } = start([buildInstance('early', { generation: 1 })]);
    instances.put(buildInstance('own', { generation: 1, spec: { devices: disk('fast') } }));
    assert.deepEqual(pool('fast'), ['instance default/own']);
    profiles.put(buildProfile('default', { spec: { devices: { ...disk('local'), ...nic('lan') } } }));
    assert.deepEqual(pool('local'), ['instance default/early', 'profile default/default']);
    assert.deepEqual(network('lan'), [
      'instance default/early',
      'instance default/own',
      'profile default/default',
    ]);
    profiles.remove('default/default');
    assert.deepEqual([pool('local'), network('lan')], [[], []]);
  });

  it('updates the references when an instance is changed, deleted, or recreated under the same name', () => {
    const { instances, pool } = start();
    const using = (uid: string, generation: number, name: string) =>
      buildInstance('web', { uid, generation, spec: { devices: disk(name) } });
    instances.put(using('1', 1, 'a'));
    instances.put(using('1', 2, 'b'));
    assert.deepEqual([pool('a'), pool('b')], [[], ['instance default/web']]);
    instances.put(using('2', 2, 'c'));
    assert.deepEqual([pool('b'), pool('c')], [[], ['instance default/web']]);
    instances.remove('default/web');
    assert.deepEqual(pool('c'), []);
  });

  it('tells volumes of different namespaces apart', () => {
    const { instances, references } = start();
    const data = { type: 'disk' as const, disk: { path: '/data' as const, volume: 'data' } };
    const here = buildInstance('web', { spec: { devices: { data } } });
    instances.put(here);
    instances.put(buildInstance('web', { namespace: 'shop', spec: { devices: { data } } }));
    assert.deepEqual(references.instancesOf(storageVolumes, { namespace: 'default', name: 'data' }), [here]);
    assert.deepEqual(references.keysNamedBy(here, storageVolumes), ['default/data']);
  });

  it('agrees with a full scan after any changes', () => {
    const name = fc.constantFrom('a', 'b', 'c');
    const change = fc.oneof(
      fc.record({
        kind: fc.constant('instance' as const),
        name,
        pool: fc.option(name),
        profiles: fc.array(name),
      }),
      fc.record({ kind: fc.constant('profile' as const), name, pool: fc.option(name) }),
      fc.record({ kind: fc.constant('gone' as const), name }),
    );
    fc.assert(
      fc.property(fc.array(change, { maxLength: 20 }), (changes) => {
        const now = start();
        for (const [index, one] of changes.entries()) {
          const generation = index + 1;
          if (one.kind === 'gone') now.instances.remove(`default/${one.name}`);
          else {
            const devices = one.pool === null ? {} : disk(one.pool);
            if (one.kind === 'profile')
              now.profiles.put(buildProfile(one.name, { generation, spec: { devices } }));
            else {
              const spec = { devices, profiles: one.profiles };
              now.instances.put(buildInstance(one.name, { generation, spec }));
            }
          }
        }
        const anew = start([...now.instances.list()]);
        for (const profile of now.profiles.list()) anew.profiles.put(profile);
        for (const pool of ['a', 'b', 'c']) assert.deepEqual(now.pool(pool), anew.pool(pool));
      }),
    );
  });

  it('unsubscribes from the caches', () => {
    const { instances, profiles, references } = start();
    references.close();
    assert.equal(instances.subscribers.size + profiles.subscribers.size, 0);
  });

  it('counts an instance that it cannot read as a user of what it names, and indexes the others', () => {
    const devices = { ...disk('fast'), broken: null as never };
    const broken = (name: string) => buildInstance(name, { generation: 1, spec: { devices } });
    const { instances, pool } = start([broken('early')]);
    instances.put(broken('late'));
    instances.put(buildInstance('sound', { generation: 1, spec: { devices: disk('fast') } }));
    assert.deepEqual(
      pool('fast'),
      ['early', 'late', 'sound'].map((name) => `instance default/${name}`),
    );
  });
});
