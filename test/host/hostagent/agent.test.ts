import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import type { Image } from '../../../src/api/generated/image.ts';
import type { Instance } from '../../../src/api/generated/instance.ts';
import { images, instances, networks, storagePools } from '../../../src/api/generated/resources.ts';
import { isTrue } from '../../../src/api/conditions.ts';
import type { KubernetesObject } from '../../../src/api/meta.ts';
import type { ObjectName, Resource } from '../../../src/api/resource.ts';
import { buildPlacedInstance, createSurroundings } from '../../support/host/host-objects.ts';
import { createTestHost, eventually, type TestAgent, type TestHost } from '../../support/host/test-host.ts';

const web: ObjectName = { namespace: 'default', name: 'web' };

describe('host: hostagent/agent', function () {
  this.timeout(60_000);
  let host: TestHost;
  let agent: TestAgent;

  const create = async (resource: Resource<KubernetesObject>, object: KubernetesObject): Promise<void> => {
    await agent.ask({ verb: 'create', resource, object });
  };
  const getInstance = async (name = web): Promise<Instance | undefined> =>
    (await agent.ask({ verb: 'get', resource: instances, name })) as Instance | undefined;
  const untilReady = async (name = web): Promise<Instance> => {
    const instance = await eventually(
      () => getInstance(name),
      (seen) => isTrue(seen?.status, 'Ready'),
    );
    assert(instance !== undefined);
    return instance;
  };
  const addressOf = (instance: Instance): string =>
    instance.status?.addresses?.find(({ family }) => family === 'inet')?.address ?? 'none';
  const answersPing = (address: string): boolean => {
    try {
      host.run('ping', '-c1', '-W2', address);
      return true;
    } catch {
      return false;
    }
  };

  before(async () => {
    host = await createTestHost('agent');
    agent = await host.startAgent();
    await createSurroundings(agent, '10.91.7.1/24');
  });

  after(() => {
    host.dispose();
  });

  it('imports an image from a file, and reports its metadata', async () => {
    const image = await eventually(
      async () =>
        (await agent.ask({
          verb: 'get',
          resource: images,
          name: { namespace: 'default', name: 'busybox' },
        })) as Image,
      ({ status }) => isTrue(status, 'Imported'),
    );
    const { status } = image;
    assert.match(status?.digest ?? '', /^sha256:[0-9a-f]{64}$/);
    assert.deepEqual(
      [status?.members, status?.properties?.['os']],
      [[{ name: 'm1', state: 'Ready' }], 'BusyBox'],
    );
  });

  it('starts an instance that answers a ping at the address it reports', async () => {
    await create(instances, buildPlacedInstance('web', { resources: { cpus: 1, memory: '64Mi' } }));
    const instance = await untilReady();
    assert.equal(instance.status?.state, 'Running');
    assert.match(addressOf(instance), /^10\.91\.7\.\d+$/);
    assert(answersPing(addressOf(instance)));
  });

  it('is resolved by DNS name from another instance', async () => {
    await create(instances, buildPlacedInstance('client'));
    const client = await untilReady({ namespace: 'default', name: 'client' });
    const names = ['-t', `${client.status?.pid ?? 0}`, '-n', '-m', '-r', '-w'];
    const answer = host.run('nsenter', ...names, '/bin/busybox', 'nslookup', '-type=a', 'web.default.muster');
    assert(answer.includes(addressOf(await untilReady())), answer);
  });

  it('removes the DNS name of a deleted instance, and reassigns its address to another instance', async () => {
    const name = { ...web, name: 'client' };
    const ipv4Address = addressOf(await untilReady(name));
    await agent.ask({ verb: 'delete', resource: instances, name });
    await eventually(
      () => getInstance(name),
      (seen) => seen === undefined,
    );
    await eventually(
      () => host.run('sh', '-c', 'busybox nslookup -type=a client.default.muster 10.91.7.1 2>&1 || true'),
      (answer) => answer.includes('NXDOMAIN'),
    );
    const devices = { eth0: { type: 'nic', nic: { network: 'muster0', ipv4Address } } };
    await create(instances, buildPlacedInstance('client', { devices }));
    assert.equal(addressOf(await untilReady(name)), ipv4Address);
  });

  it('leaves an instance running when the agent is killed, and adopts it without a restart', async () => {
    const before = await untilReady();
    await agent.kill();
    assert(answersPing(addressOf(before)));
    agent = await host.startAgent();
    await agent.ask({
      verb: 'patch',
      resource: instances,
      name: web,
      patch: { spec: { description: 'seen' } },
    });
    await eventually(getInstance, (seen) => seen?.status?.state === 'Running');
    const after = await untilReady();
    assert.deepEqual(after.status?.pid, before.status?.pid);
    assert.deepEqual(after.status?.startedAt, before.status?.startedAt);
  });

  it('restarts an instance that exited by itself', async () => {
    const before = await untilReady();
    process.kill(before.status?.pid ?? 0, 'SIGKILL');
    const after = await eventually(
      getInstance,
      (seen) => isTrue(seen?.status, 'Ready') && seen?.status?.pid !== before.status?.pid,
    );
    assert.equal(addressOf(after as Instance), addressOf(before));
  });

  it('stops and starts an instance according to its spec', async () => {
    const patch = (running: boolean): Promise<unknown> =>
      agent.ask({ verb: 'patch', resource: instances, name: web, patch: { spec: { running } } });
    await patch(false);
    const stopped = await eventually(getInstance, (seen) => seen?.status?.state === 'Stopped');
    assert(isTrue(stopped?.status, 'Ready'));
    assert.equal(stopped?.status?.addresses, undefined);
    await patch(true);
    await eventually(
      getInstance,
      (seen) => seen?.status?.state === 'Running' && isTrue(seen.status, 'Ready'),
    );
  });

  it('reports the missing dependency that blocks an instance', async () => {
    const devices = { eth0: { type: 'nic', nic: { network: 'nowhere' } } };
    await create(instances, buildPlacedInstance('lost', { devices }));
    const name = { namespace: 'default', name: 'lost' };
    const instance = await eventually(
      () => getInstance(name),
      (seen) => seen?.status?.conditions?.some(({ reason }) => reason === 'NetworkNotReady') ?? false,
    );
    assert.equal(instance?.status?.state, 'Pending');
    await agent.ask({ verb: 'delete', resource: instances, name });
    await eventually(
      () => getInstance(name),
      (seen) => seen === undefined,
    );
  });

  it('leaves nothing on the host when everything is deleted', async () => {
    for (const name of [web, { ...web, name: 'client' }]) {
      await agent.ask({ verb: 'delete', resource: instances, name });
      await eventually(
        () => getInstance(name),
        (seen) => seen === undefined,
      );
    }
    for (const resource of [storagePools, networks, images]) {
      const name =
        resource === images
          ? { namespace: 'default', name: 'busybox' }
          : { name: resource === networks ? 'muster0' : 'default' };
      const unused = [
        { type: 'InUse', status: 'False', reason: 'Unused', message: '', lastTransitionTime: '' },
      ];
      await agent.ask({
        verb: 'patch',
        resource,
        name,
        patch: { metadata: { finalizers: ['muster.dev/in-use'] }, status: { conditions: unused } },
      });
      await agent.ask({ verb: 'delete', resource, name });
      await eventually(
        async () => (await agent.ask({ verb: 'get', resource, name })) as Image,
        ({ status }) => status?.members?.length === 0,
      );
    }
    await agent.stop();
    await eventually(
      () => host.findLeftovers(),
      (left) => left.length === 0,
    );
    const files = ['instances', 'networks', 'pools', 'images'].flatMap((directory) =>
      readdirSync(join(host.dataDir, directory)),
    );
    assert.deepEqual(files.toSorted(), ['attach-nic']);
  });
});
