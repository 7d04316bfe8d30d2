import assert from 'node:assert/strict';
import { storageVolumes } from '../../src/api/generated/resources.ts';
import { replaceDisk } from '../support/replace-disk.ts';
import { mkdir } from 'node:fs/promises';
import { readSeed } from '../../scripts/test/seed.ts';
import { findCondition, isTrue } from '../../src/api/conditions.ts';
import type { Instance } from '../../src/api/generated/instance.ts';
import { instances, networkForwards, profiles, snapshots } from '../../src/api/generated/resources.ts';
import { expandWithExistingProfiles } from '../../src/api/instance/expand-instance.ts';
import { isServing } from '../../src/api/instance/is-ready.ts';
import { createRandom } from '../proof/random.ts';
import { neverAborted } from '../support/build-objects.ts';
import { usePrompt } from '../support/clients/prompt.ts';
import { clusterTimeoutMs, useTestCluster } from '../support/cluster.ts';
import { eventually } from '../support/eventually.ts';
import { buildObject } from '../support/plan.ts';
import { applyImage, buildInstance, waitUntilReady } from '../support/workloads/instances.ts';
import { applyNetwork } from '../support/workloads/networks.ts';

const seed = readSeed();

describe('slow: features together', function () {
  this.timeout(2 * clusterTimeoutMs);
  const cluster = useTestCluster({ name: 'smtog', members: 2, prepare: applyImage });
  const { muster, refused, inside } = usePrompt(cluster);
  const kubectl = (line: string) => cluster().kubectl(line.split(' '));
  const patch = (what: string, spec: object) =>
    cluster().kubectl(['patch', what, '--type=merge', '-p', JSON.stringify({ spec })]);
  const until = (name: string, isSo: (seen: Instance) => boolean) =>
    eventually(`${name} with ${isSo.toString()}`, 90_000, async () => {
      const seen = await cluster().get(instances, name);
      assert(isSo(seen), JSON.stringify(seen.status));
      return seen;
    });
  const reasonOf = ({ status }: Instance, type: string) => findCondition(status, type)?.reason;

  before(async () => {
    await mkdir(`${cluster().directory}/backups`);
    await muster('backup create all ~/backups --member n1 --encryption none');
  });
  afterEach(() => kubectl('delete instancesets,instances,storagevolumes --all --cascade=foreground'));

  it(`changes nothing in a round trip, with seed ${seed}`, async () => {
    const random = createRandom(seed);
    const some = (all: object) => Object.fromEntries(Object.entries(all).filter(() => random.next() < 0.6));
    const spec = {
      profiles: ['default', 'app'],
      boot: { stopSeconds: 0 },
      ...some({
        description: 'a "shop"',
        config: { 'environment.A': 'b', 'user.c': 'd' },
        resources: { memory: '64MiB' },
        devices: { scratch: { type: 'disk', disk: { path: '/scratch', source: 'tmpfs:', size: '1MiB' } } },
        dnsAliases: ['shop'],
        running: true,
      }),
    };
    const marks = { labels: { app: 'shop' }, annotations: { note: 'kept' } };
    await cluster().apply(buildObject('Profile', 'app', {}));
    const first = buildObject('Instance', 'trip', { image: 'busybox', ...spec }, marks);
    await cluster().kubectl(['create', '-f', '-'], { input: JSON.stringify(first) });
    await waitUntilReady(cluster(), ['trip']);
    await inside('trip', 'echo kept >/mark');
    const before = await cluster().get(instances, 'trip');
    // Each returns the fields that docs/explanation/disruptions.md says it changes.
    const trips: Record<string, () => Promise<readonly string[]>> = {
      async restore() {
        await muster('backup run all');
        await muster('delete trip --force');
        await muster('backup restore ~/backups --instance trip');
        return [];
      },
      async export() {
        await muster('export trip ~/trip.tar');
        await muster('delete trip --force');
        await muster('import ~/trip.tar');
        await muster('start trip');
        return ['image', 'placement', 'running'];
      },
      async rename() {
        await muster('rename trip other');
        await muster('rename other trip');
        return [];
      },
      async move() {
        const { status } = await cluster().get(instances, 'trip');
        await muster(`move trip --target ${status?.member === 'n1' ? 'n2' : 'n1'}`);
        return ['placement'];
      },
    };
    let last = before;
    for (const [name, trip] of random.shuffle(Object.entries(trips))) {
      const changing = await trip();
      const now = await until('trip', ({ status }) => isTrue(status, 'Serving'));
      const describeKept = ({ metadata, spec: own }: Instance) => ({
        labels: metadata.labels,
        owners: metadata.ownerReferences,
        annotations: Object.entries(metadata.annotations ?? {}).filter(
          ([key]) => !key.startsWith('muster.dev/'),
        ),
        spec: Object.entries(own)
          .filter(([field]) => !changing.includes(field))
          .toSorted(),
      });
      assert.deepEqual(describeKept(now), describeKept(last), name);
      assert.equal(await inside('trip', 'cat /mark'), 'kept', name);
      last = now;
    }
    await muster('profile device add app eth0 nic network=musterbr0 limits.ingress=10Mbit');
    const known = await cluster().list(profiles);
    const { devices } = expandWithExistingProfiles(last, (name) =>
      known.find(({ metadata }) => metadata.name === name),
    );
    assert.equal(devices.get('eth0')?.nic?.ingressLimit, '10Mbit');
  });

  it('overwrites an instance without touching spec.running, and keeps what it had', async () => {
    await muster('volume create local data');
    const devices = { data: { type: 'disk', disk: { path: '/data', volume: 'data' } } } as const;
    await cluster().apply(buildInstance('db', { running: true, devices }));
    await waitUntilReady(cluster(), ['db']);
    await inside('db', 'echo old >/data/mark');
    await muster('backup run all');
    await inside('db', 'echo new >/data/mark');
    const before = await cluster().get(instances, 'db');
    await muster('backup restore ~/backups --instance db --overwrite');
    const after = await until('db', ({ status }) => isTrue(status, 'Serving'));
    // Nothing has written the spec, so that a sync from Git has nothing to revert.
    assert.equal(after.metadata.generation, before.metadata.generation);
    assert.equal(await inside('db', 'cat /data/mark'), 'old');
    const kept = (await cluster().list(snapshots)).find(({ spec }) => spec.of.name === 'data');
    await muster('stop db --force');
    await using api = cluster().openApi(1);
    await replaceDisk(api, await cluster().get(storageVolumes, 'data'), {
      action: 'Restore',
      snapshot: kept?.metadata.name,
    });
    await kubectl('wait --for=jsonpath={.status.restored.snapshot} storagevolume/data');
    await muster('start db');
    assert.equal(await inside('db', 'cat /data/mark'), 'new');
  });

  it('lets an InstanceSet adopt the replicas left by a restore or by an orphaning deletion', async () => {
    const template = { spec: { image: 'busybox', boot: { stopSeconds: 0 } } };
    const set = buildObject('InstanceSet', 'db', {
      replicas: 1,
      template,
      updateStrategy: { type: 'Replace' },
    });
    await cluster().apply(set);
    await muster('rollout status db');
    await inside('db-0', 'echo kept >/mark');
    await muster('backup run all');
    await kubectl('scale instanceset/db --replicas=0');
    await kubectl('wait --for=delete instance/db-0');
    assert.match(await muster('backup restore ~/backups --instance db-0'), /runs by itself until a set db/);
    await kubectl('scale instanceset/db --replicas=1');
    await muster('rollout status db');
    await kubectl('delete instanceset/db --cascade=orphan');
    await cluster().apply(set);
    await muster('rollout status db');
    assert.equal(await inside('db-0', 'cat /mark'), 'kept');
    assert.equal((await cluster().get(instances, 'db-0')).metadata.ownerReferences?.length, 1);
  });

  it('keeps an instance whose move is refused as a forward target, and drops one whose NIC is disconnected', async () => {
    const grants = [{ instances: ['default/*'], listenAddresses: ['10.68.1.0/28'] }];
    await applyNetwork(cluster(), 'lan', {
      type: 'bridge',
      bridge: { mode: 'vxlan' },
      ipv4: { address: '10.73.0.1/24' },
      grants,
    });
    await muster('volume create local shared security.shared=true --target n1');
    const devices = (ipv4Address: string) =>
      ({
        eth0: { type: 'nic', nic: { network: 'lan', ipv4Address } },
        shared: { type: 'disk', disk: { path: '/shared', volume: 'shared' } },
      }) as const;
    await cluster().apply(buildInstance('web', { devices: devices('10.73.0.50'), boot: { stopSeconds: 0 } }));
    await cluster().apply(buildInstance('peer', { devices: devices('10.73.0.51'), running: false }));
    await waitUntilReady(cluster(), ['web', 'peer']);
    await muster('network forward create web lan 10.68.1.10 web --port 80');
    const countTargets = async () => (await cluster().get(networkForwards, 'web')).status?.targets?.length;

    await patch('instance/web', { placement: { member: 'n2' } });
    const refusedMove = await until('web', (seen) => reasonOf(seen, 'Ready') === 'CannotMove');
    assert.deepEqual([isTrue(refusedMove.status, 'Serving'), await countTargets()], [true, 1]);
    await patch('instance/web', { placement: null });

    assert.match(await muster('device set web eth0 ipv4.address=10.73.0.60'), /restart/);
    await until(
      'web',
      (seen) => reasonOf(seen, 'Ready') === 'AddressChanged' && reasonOf(seen, 'Serving') === 'CutOff',
    );
    await eventually('no target', 20_000, async () => assert.equal(await countTargets(), 0));
    await until('web', (seen) => reasonOf(seen, 'Prepared') === 'RestartNeeded');
    await muster('restart web');
    await eventually('the target', 20_000, async () => assert.equal(await countTargets(), 1));

    await refused('cluster evacuate n1 --yes', /default\/web does not leave n1: .*volume shared/);
    await muster('cluster restore n1 --yes');
  });

  it('keeps an instance serving while its disk is copied, and moves it back to its member after a rename', async () => {
    await muster('launch busybox away --target n2 -c boot.host_shutdown_timeout=0');
    await using api = cluster().openApi(1);
    const { resourceVersion } = await api.list(instances, {}, neverAborted);
    await muster('move away --target n1');
    const whileCopying = new Set<boolean>();
    for await (const event of api.watch(instances, { resourceVersion }, AbortSignal.timeout(30_000))) {
      const phase = event.type === 'BOOKMARK' ? undefined : event.object.status?.move?.phase;
      if (phase === 'Stopping') break;
      if (phase === 'Copying' && event.type !== 'BOOKMARK') whileCopying.add(isServing(event.object));
    }
    assert.deepEqual([...whileCopying], [true]);
    await patch('instance/away', { placement: null });
    await muster('cluster evacuate n1 --yes');
    await muster('rename away back');
    await muster('cluster restore n1 --yes');
    assert.equal((await cluster().get(instances, 'back')).status?.member, 'n1');
  });
});
