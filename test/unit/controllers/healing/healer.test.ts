import assert from 'node:assert/strict';
import { bootSettings, healingSettings } from '../../../../src/api/defaults.ts';
import type { Instance } from '../../../../src/api/generated/instance.ts';
import { instances, members } from '../../../../src/api/generated/resources.ts';
import { Healer, type HealerDeps } from '../../../../src/controllers/healing/healer.ts';
import { isBeingHealed } from '../../../../src/reconcilers/healing/lease.ts';
import { buildCondition, buildInstance, buildMember, neverAborted } from '../../../support/build-objects.ts';
import { MemoryClusterApi } from '../../../support/controllers/memory-cluster-api.ts';
import { FakeClock } from '../../../support/fake-clock.ts';

/** Member a has failed with three instances, the last of them in a namespace of its own. */
function openCluster(differences: Partial<HealerDeps> = {}, more: Instance['status'] = {}, urgent = '') {
  const clock = new FakeClock();
  const status = { member: 'a', epoch: 1, runLease: { epoch: 1, heldBy: 'Guard' }, ...more } as const;
  let cached: readonly Instance[] = ['1', '2', '3'].map((name) =>
    buildInstance(name, {
      resourceVersion: name,
      namespace: name === '3' ? 'other' : 'default',
      status,
      spec: { placement: { priority: Number(name === urgent) } },
    }),
  );
  const lost = buildMember('a', { status: { conditions: [buildCondition('Online', { status: 'False' })] } });
  const clusterApi = new MemoryClusterApi([lost, ...cached]);
  const deps: HealerDeps = {
    clock,
    clusterApi,
    events: { record: () => undefined },
    powerCuts: { ensure: () => ({}) },
    assumed: { assume: () => undefined, forget: () => undefined },
    settings: () => settings,
    listMembers: () => [lost, buildMember('b')],
    silentMsOf: () => Infinity,
    devicesOf: () => [],
    instancesOn: (member) => cached.filter((one) => one.status?.member === member),
    listBeingHealed: () => cached.filter((one) => isBeingHealed(one, clock.now())),
    listHealed: () => cached.filter((one) => one.status?.healed !== undefined),
    bootOf: () => bootSettings({}),
    evaluateHealable: () => ({ status: 'True', reason: 'Recreatable', message: '' }),
    checksStandbys: () => true,
    findPlace: () => ({ kind: 'found', member: 'b', message: '' }),
    ...differences,
  };
  /** A new leader looks once a second for so long. Answers where the instances are, and what is said of the member. */
  const lead = async (seconds: number, answer?: (standby: object) => object): Promise<string> => {
    const healer = new Healer(deps);
    const getMember = async () => (await clusterApi.get(members, lost.metadata)) ?? lost;
    for (let count = 0; count < seconds; count += 1) {
      await healer.look(await getMember(), neverAborted);
      for (const { metadata, status: { standby } = {} } of (await clusterApi.list(instances, {})).items)
        if (answer !== undefined && standby?.check !== undefined) {
          const patch = { status: { standby: { check: null, ...answer(standby) } } };
          await clusterApi.mergePatch(instances, metadata, patch, { subresource: 'status' });
        }
      cached = (await clusterApi.list(instances, {})).items;
      await clock.advance(1_000);
    }
    return `${cached.map((one) => one.status?.member).join('')} ${(await getMember()).status?.healing?.message ?? ''}`;
  };
  return Object.assign(lead, { deps });
}

const settings = { ...healingSettings(undefined), thresholdMs: 20_000 };

describe('controllers/healing/healer', () => {
  it('restarts its wait under each new leader', async () => {
    const lead = openCluster();
    await lead(35);
    assert.match(await lead(35), /^aaa/);
    assert.match(await lead(45), /^bbb/);
  });

  it('limits concurrent healings, serves namespaces in turn, and does not wait forever for a healing', async () => {
    const lead = openCluster({ settings: () => ({ ...settings, maxInstances: 2 }) });
    assert.match(await lead(60), /^bab .*maxInstances/);
    assert.match(await lead(60), /^bbb/);
  });

  it('heals the instance with the highest priority in a namespace first', async () => {
    const lead = openCluster({ settings: () => ({ ...settings, maxInstances: 1 }) }, {}, '2');
    assert.match(await lead(45), /^aba/);
  });

  it('heals by boot priority within a namespace, and does not wait forever for one that does not start', async () => {
    const lead = openCluster({
      bootOf: ({ metadata }) => bootSettings({ priority: Number(metadata.name === '2') }),
    });
    assert.match(await lead(60), /^abb .*default\/1 is waiting for instances with a higher boot priority/);
    assert.match(await lead(60), /^bbb/);
  });

  it('waits for the boot delay of an instance that was healed', async () => {
    const startedAt = new Date(new FakeClock().now()).toISOString();
    const database = buildInstance('database', {
      spec: { boot: { priority: 1, delaySeconds: 90 } },
      status: { startedAt },
    });
    const lead = openCluster({
      listHealed: () => [database],
      bootOf: ({ spec }) => bootSettings(spec.boot ?? {}),
    });
    assert.match(await lead(85), /^aab/);
    assert.match(await lead(45), /^bbb/);
  });

  it('does not wait forever behind a member whose leases never end', async () => {
    const stuck = buildMember('c', { status: { healing: { state: 'Fencing', message: '' } } });
    const lead = openCluster({ listMembers: () => [stuck, buildMember('b')] });
    assert.match(await lead(110), /^aaa .*maxMembers/);
    assert.match(await lead(170), /^bbb/);
  });

  it('fences one of two members that fail together, although the cache does not show the first write yet', async () => {
    const status = { conditions: [buildCondition('Online', { status: 'False' })] };
    const lost = ['a', 'c'].map((name) => buildMember(name, { status }));
    const clusterApi = new MemoryClusterApi(lost);
    const cached = [...(await clusterApi.list(members, {})).items];
    const healer = new Healer({
      ...openCluster().deps,
      clusterApi,
      listMembers: () => [...cached, ...['b', 'd', 'e'].map((name) => buildMember(name))],
      instancesOn: (member) => [
        buildInstance(member, { status: { member, epoch: 1, runLease: { epoch: 1, heldBy: 'Guard' } } }),
      ],
    });
    for (const member of cached) await healer.look(member, neverAborted);
    const { items } = await clusterApi.list(members, {});
    assert.deepEqual(
      items.map((one) => one.status?.healing?.state),
      ['Fencing', 'Waiting'],
    );
  });

  it('heals the other instances when one instance has no eligible member', async () => {
    const lead = openCluster({
      findPlace: ({ metadata }) =>
        metadata.name === '1'
          ? { kind: 'none', reason: 'NoSuitableMember', message: 'no room' }
          : { kind: 'found', member: 'b', message: '' },
    });
    assert.match(await lead(45), /^abb .*default\/1: no room/);
  });

  describe('with standby copies', () => {
    const copied = {
      standby: { member: 'b', pool: 'local', copy: { serial: 1, at: '1999-01-01T00:00:00Z' } },
    };
    const evaluateHealable = ({ status }: Instance) =>
      status?.standby?.copy === undefined
        ? { status: 'False', reason: 'NoStandby', message: 'none' }
        : { status: 'True', reason: 'HasStandby', message: '' };
    const confirm = ({ check }: { check?: string }) => ({ copy: { seenAt: check } });

    it('heals only after their member has found them', async () => {
      const lead = openCluster({ evaluateHealable }, copied);
      assert.match(await lead(100), /^aaa .*member b has not confirmed/);
      assert.match(await lead(45, confirm), /^bbb/);
    });

    it("does not take a time from that member's clock for an answer", async () => {
      const seenAt = new Date(new FakeClock().now() + 45_000).toISOString();
      const standby = { ...copied.standby, copy: { ...copied.standby.copy, seenAt } };
      assert.match(await openCluster({ evaluateHealable }, { standby })(100), /^aaa/);
    });

    it('leaves an instance on its member if its copy is gone', async () => {
      const lead = openCluster({ evaluateHealable }, copied);
      assert.match(await lead(100, () => ({ copy: null })), /^aaa/);
    });

    it('keeps the lease while a copy is unconfirmed, and recreates nothing from an image', async () => {
      const verdict = { status: 'Unknown', reason: 'StandbyUnconfirmed', message: 'b is offline' };
      const lead = openCluster({ evaluateHealable: () => ({ ...verdict }) }, copied);
      assert.match(await lead(100), /^aaa .*b is offline/);
      Object.assign(verdict, { status: 'True', reason: 'HasStandby' });
      assert.match(await lead(45, confirm), /^bbb/);
    });
  });

  it('needs no confirmation from a member that failed before it took over an instance', async () => {
    assert.match(await openCluster({}, { runLease: { epoch: 1, unclaimed: true } })(45), /^bbb/);
  });

  it('does not rely on the run lease guard alone where fencing is required', async () => {
    const lead = openCluster({ settings: () => ({ ...settings, requireFencing: true }) });
    assert.match(await lead(100), /^aaa .*muster cluster fenced a/);
  });
});
