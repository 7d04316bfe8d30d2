import assert from 'node:assert/strict';
import type { KubernetesObject } from '../../../../src/api/meta.ts';
import type { Move } from '../../../../src/api/placement/move.ts';
import { watchInstanceReferences } from '../../../../src/hostagent/loops/watch-instance-references.ts';
import { createInformers, type AgentInformers } from '../../../../src/hostagent/shared/informers.ts';
import type { InstanceDriver } from '../../../../src/hostagent/instance/driver.ts';
import { createReferenceLookup } from '../../../../src/hostagent/instance/spec/create-reference-lookup.ts';
import { requireExclusiveVolumeUse } from '../../../../src/hostagent/move/carried-volumes.ts';
import { buildInstance, buildVolume } from '../../../support/build-objects.ts';
import { InformerCache } from '../../../support/controllers/informer-cache.ts';
import { FakeClock } from '../../../support/fake-clock.ts';

const move: Move = { from: 'a', to: 'b', reason: 'Requested', live: true, sharedVolumes: ['data'] };
const buildMoving = (differences: Partial<Move> = {}, namespace = 'default') =>
  buildInstance('first', { namespace, status: { move: { ...move, phase: 'Finishing', ...differences } } });

describe('hostagent: a shared volume that a live move takes along', () => {
  let informers: AgentInformers;
  let caches: Record<keyof AgentInformers, InformerCache<KubernetesObject>>;

  beforeEach(() => {
    informers = createInformers(() => new InformerCache(), 'a');
    caches = informers as unknown as typeof caches; // created just above
    caches.volumes.put(buildVolume('data', { rawDisk: true }));
  });

  const cases = [
    [
      'is kept from another instance before the memory is sent',
      'second',
      buildMoving({ phase: 'Stopping' }),
      false,
    ],
    ['is kept from it while the memory is sent', 'second', buildMoving(), false],
    ['is kept from it after the handover', 'second', buildMoving({ phase: 'Starting' }), false],
    ['stays available to the VM that moves', 'first', buildMoving(), true],
    ['is available after a failure', 'second', buildMoving({ phase: 'Failed' }), true],
    ['is not that of another namespace', 'second', buildMoving({}, 'other'), true],
    ['is not another volume', 'second', buildMoving({ sharedVolumes: ['logs'] }), true],
  ] as const;
  for (const [title, name, moving, isAvailable] of cases)
    it(title, () => {
      caches.leaving.put(moving);
      const world = createReferenceLookup({ informers, memberName: 'a' }, { name });
      assert.equal(world.getVolume('data') !== undefined, isAvailable);
    });

  it('wakes the instances that wait for it when the move is cancelled, and no sooner', () => {
    const devices = { data: { type: 'disk', disk: { volume: 'data' } } } as const;
    caches.instances.put(buildInstance('second', { spec: { profiles: [], devices } }));
    caches.instances.put(buildInstance('third', { spec: { profiles: [] } }));
    caches.leaving.put(buildMoving({ phase: 'Stopping' }));
    const keys: string[] = [];
    const ended = new AbortController();
    const tools = { clock: new FakeClock(), memberName: 'a' };
    watchInstanceReferences(informers, tools).feed({ add: (key) => keys.push(key) }, ended.signal);
    caches.leaving.put(buildMoving());
    assert.deepEqual([...keys], []);
    caches.leaving.remove('default/first');
    ended.abort();
    assert.deepEqual(keys, ['default/second']);
  });

  it('fails the move if another instance has attached it just before', async () => {
    const check = (...names: string[]) => {
      const driver = {
        list: () => Promise.resolve(names),
        observe: (name: string) =>
          Promise.resolve({ name, state: 'Running', runsWith: { devices: [{ base: '/pool/data' }] } }),
      } as unknown as InstanceDriver; // all that is asked of it
      return requireExclusiveVolumeUse({ driver, informers }, buildMoving(), new AbortController().signal);
    };
    await check('default_first');
    await assert.rejects(check('default_first', 'default_second'), /also attached to default_second/);
  });
});
