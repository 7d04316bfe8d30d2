import assert from 'node:assert/strict';
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { findCondition, isTrue } from '../../src/api/conditions.ts';
import type { Instance } from '../../src/api/generated/instance.ts';
import type { Member } from '../../src/api/generated/member.ts';
import { instances, members, networks } from '../../src/api/generated/resources.ts';
import type { KubernetesObject } from '../../src/api/meta.ts';
import { discardStraysAnnotation } from '../../src/api/names.ts';
import type { LxcState } from '../../src/hostagent/instance/lxc/lxc-state.ts';
import { buildPlacedInstance, createSurroundings, getInstance } from '../support/host/host-objects.ts';
import type { KillPoint } from '../support/host/kill-points.ts';
import { createTestHost, eventually, type TestAgent, type TestHost } from '../support/host/test-host.ts';

const waitMs = 40_000;

describe('slow: instance lifecycle under agent crashes and lost state', function () {
  this.timeout(90_000);
  let host: TestHost;
  let agent: TestAgent;
  /** Runs all the while, and must not notice anything. */
  let steadyPid: number | undefined;

  const create = (name: string): Promise<unknown> =>
    agent.ask({ verb: 'create', resource: instances, object: buildPlacedInstance(name) });
  const remove = (name: string): Promise<unknown> =>
    agent.ask({ verb: 'delete', resource: instances, name: { namespace: 'default', name } });
  const until = (name: string, isRight: (seen: Instance | undefined) => boolean) =>
    eventually(() => getInstance(agent, name), isRight, waitMs);
  const untilReady = async (name: string): Promise<Instance> => {
    const ready = await until(name, (seen) => isTrue(seen?.status, 'Ready'));
    assert(ready !== undefined);
    return ready;
  };
  const untilGone = (name: string) => until(name, (seen) => seen === undefined);
  const restart = async (killPoint?: KillPoint): Promise<void> => {
    await agent.kill();
    agent = await host.startAgent(killPoint);
  };
  const stateFile = (name: string): string =>
    join(host.dataDir, 'instances', `default_${name}`, 'state.json');
  const volumesOf = (name: string): readonly string[] => {
    const directory = join(host.dataDir, 'pools', 'default', 'instances');
    return readdirSync(directory)
      .filter((found) => found.includes(`default_${name}_`))
      .map((found) => join(directory, found));
  };
  const recordsOf = (name: string): readonly string[] => {
    const directory = join(host.dataDir, 'records', 'instances');
    return readdirSync(directory)
      .filter((found) => found.startsWith(`default_${name}_`))
      .map((found) => join(directory, found));
  };
  /** As after a recovery of the database from a copy that never had it. The agent must not run meanwhile. */
  const forget = (name: string, kind = 'Instance'): KubernetesObject => {
    const file = join(host.dataDir, 'objects.json');
    const objects = JSON.parse(readFileSync(file, 'utf8')) as KubernetesObject[];
    const lost = objects.find((object) => object.kind === kind && object.metadata.name === name);
    assert(lost !== undefined);
    writeFileSync(file, JSON.stringify(objects.filter((object) => object !== lost)));
    return lost;
  };
  const lose = async (name: string): Promise<KubernetesObject> => {
    await agent.kill();
    const lost = forget(name);
    agent = await host.startAgent();
    return lost;
  };
  const readMember = async (): Promise<Member> =>
    (await agent.ask({ verb: 'get', resource: members, name: { name: 'm1' } })) as Member;
  const untilStrays = async (isRight: (found: NonNullable<Member['status']>['strays']) => boolean) =>
    (await eventually(readMember, ({ status }) => isRight(status?.strays), waitMs)).status?.strays ?? [];

  before(async () => {
    host = await createTestHost('instances');
    agent = await host.startAgent();
    await createSurroundings(agent, '10.91.8.1/24');
    await create('steady');
    steadyPid = (await untilReady('steady')).status?.pid;
  });

  afterEach(async () => {
    assert.equal((await untilReady('steady')).status?.pid, steadyPid, 'another instance was affected');
  });

  after(() => {
    host.dispose();
  });

  it('runs under a seccomp filter', () => {
    const countFilters = (pid: number): number =>
      Number(/^Seccomp_filters:\s(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]);
    assert(countFilters(steadyPid ?? 0) > countFilters(agent.pid));
  });

  const making: readonly KillPoint[] = [
    ...(['before createVolume', 'after createVolume', 'before define', 'after define'] as const),
    ...(['before start', 'after start'] as const),
  ];
  for (const [index, point] of making.entries()) {
    it(`completes an instance's creation after the agent was killed ${point}`, async () => {
      const name = `made-${index}`;
      await restart(point);
      await create(name).catch(() => undefined);
      await agent.ended;
      agent = await host.startAgent();
      const { status } = await untilReady(name);
      assert.match(status?.imageDigest ?? '', /^sha256:/);
      assert.equal(volumesOf(name).length, 1);
    });
  }

  it('attaches and detaches a device once, also if the agent is killed right afterwards', async () => {
    const name = { namespace: 'default', name: 'steady' };
    const countMounts = (): number =>
      readFileSync(`/proc/${steadyPid ?? 0}/mounts`, 'utf8').split(' /scratch ').length - 1;
    const scratch = { type: 'disk', disk: { path: '/scratch', source: 'tmpfs:', size: '1Mi' } };
    for (const [point, device, want] of [
      ['after plug', scratch, 1],
      ['after unplug', null, 0],
    ] as const) {
      await restart(point);
      const patch = { spec: { devices: { scratch: device } } };
      await agent.ask({ verb: 'patch', resource: instances, name, patch }).catch(() => undefined);
      await agent.ended;
      agent = await host.startAgent();
      await eventually(
        () => readFileSync(stateFile('steady'), 'utf8'),
        (text) => (JSON.parse(text) as LxcState).start?.spec.devices.length === 1 + want,
      );
      assert.equal(countMounts(), want);
    }
  });

  const removing: readonly KillPoint[] = [
    ...(['before kill', 'after kill', 'before delete', 'after delete'] as const),
    ...(['before deleteVolume', 'after deleteVolume'] as const),
  ];
  for (const [index, point] of removing.entries()) {
    it(`completes an instance's removal after the agent was killed ${point}`, async () => {
      const name = `made-${index}`;
      const { status } = await untilReady(name);
      await restart(point);
      await remove(name).catch(() => undefined);
      await agent.ended;
      agent = await host.startAgent();
      await untilGone(name);
      assert.deepEqual([volumesOf(name), recordsOf(name), existsSync(stateFile(name))], [[], [], false]);
      assert(!existsSync(`/proc/${status?.pid ?? 0}/root`));
    });
  }

  it('leaves no ID range or partial disk if the agent was killed right after removing a disk', async () => {
    await create('brief');
    await untilReady('brief');
    await restart('before deleteVolume');
    await remove('brief').catch(() => undefined);
    await agent.ended;
    for (const volume of volumesOf('brief')) rmSync(volume, { recursive: true });
    for (const record of recordsOf('brief')) writeFileSync(`${record}.new`, '{');
    agent = await host.startAgent();
    await untilGone('brief');
    const records = readdirSync(join(host.dataDir, 'records'), { recursive: true, encoding: 'utf8' });
    assert.deepEqual(
      records.filter((file) => file.includes('brief')),
      [],
    );
  });

  it('finishes removing an instance from the host although its API object is already gone', async () => {
    await create('half');
    await untilReady('half');
    await restart('after kill');
    await remove('half').catch(() => undefined);
    await agent.ended;
    forget('half');
    agent = await host.startAgent();
    await eventually(
      () => [volumesOf('half'), recordsOf('half'), existsSync(stateFile('half'))],
      ([volumes, records, hasState]) => hasState === false && `${String(volumes)}${String(records)}` === '',
      waitMs,
    );
  });

  it('resumes after the agent was killed right after creating the state directory', async () => {
    await create('cut');
    await untilReady('cut');
    await remove('cut');
    await untilGone('cut');
    await agent.kill();
    mkdirSync(join(host.dataDir, 'instances', 'default_cut'));
    agent = await host.startAgent();
    await create('cut');
    await untilReady('cut');
  });

  it('adopts a running instance with its data although its state and record are damaged', async () => {
    const before = await untilReady('cut');
    const letter = join(volumesOf('cut')[0] ?? '', 'rootfs', 'letter.txt');
    writeFileSync(letter, 'keep me');
    await agent.kill();
    for (const file of [stateFile('cut'), ...recordsOf('cut')]) writeFileSync(file, '{"damaged');
    agent = await host.startAgent();
    await agent.ask({
      verb: 'patch',
      resource: instances,
      name: { namespace: 'default', name: 'cut' },
      patch: { spec: { description: 'seen' } },
    });
    await eventually(
      () => readFileSync(stateFile('cut'), 'utf8'),
      (text) => text.endsWith('}'),
    );
    assert.equal((await untilReady('cut')).status?.pid, before.status?.pid);
    assert.equal(readFileSync(letter, 'utf8'), 'keep me');
  });

  it('makes no new disk in the place of one that is missing, and reports it', async () => {
    await untilReady('cut');
    const [volume = ''] = volumesOf('cut');
    const aside = join(host.dataDir, 'aside');
    const name = { namespace: 'default', name: 'cut' };
    await agent.ask({ verb: 'patch', resource: instances, name, patch: { spec: { running: false } } });
    await until('cut', (seen) => seen?.status?.state === 'Stopped');
    await agent.kill();
    renameSync(volume, aside);
    agent = await host.startAgent();
    // As where the status was never told what the disk was made from.
    const patch = { spec: { running: true }, status: { imageDigest: null } };
    await agent.ask({ verb: 'patch', resource: instances, name, patch });
    const missing = await until(
      'cut',
      (seen) => findCondition(seen?.status, 'Ready')?.reason === 'RootDiskGone',
    );
    assert.match(findCondition(missing?.status, 'Ready')?.message ?? '', /is missing from pool default/);
    assert.deepEqual(volumesOf('cut'), []);
    renameSync(aside, volume);
    await untilReady('cut');
    assert.equal(readFileSync(join(volume, 'rootfs', 'letter.txt'), 'utf8'), 'keep me');
  });

  it('keeps and reports an instance that the API has lost, and adopts it without a restart', async () => {
    const before = await untilReady('cut');
    const lost = await lose('cut');
    const [stray] = await untilStrays((found) => found?.length === 1);
    assert.deepEqual([stray?.name, stray?.state, stray?.reason], ['cut', 'Running', 'Unknown']);
    const manifest = JSON.parse(stray?.manifest ?? '{}') as Instance;
    assert.deepEqual([manifest.metadata.uid, manifest.spec], [lost.metadata.uid, before.spec]);
    assert(findCondition((await readMember()).status, 'Strays')?.message.includes('default/cut'));
    await agent.ask({ verb: 'create', resource: instances, object: manifest });
    const after = await untilReady('cut');
    assert.deepEqual(
      [after.status?.pid, after.status?.startedAt],
      [before.status?.pid, before.status?.startedAt],
    );
    await untilStrays((found) => found === undefined);
  });

  it('keeps a network that was lost while instances are on it', async () => {
    const { status } = await untilReady('cut');
    await agent.kill();
    const network = forget('muster0', 'Network');
    agent = await host.startAgent();
    await until('cut', (seen) => findCondition(seen?.status, 'Prepared')?.reason === 'NetworkNotReady');
    const address = status?.addresses?.[0]?.address ?? '';
    host.run('ping', '-c1', '-W5', address);
    await agent.ask({ verb: 'create', resource: networks, object: network });
    assert.equal((await untilReady('cut')).status?.pid, status?.pid);
  });

  it('does not touch an orphaned instance while another instance has its name', async () => {
    const before = await untilReady('cut');
    await lose('cut');
    await create('cut');
    const taken = await until('cut', (seen) => findCondition(seen?.status, 'Ready')?.reason === 'NameTaken');
    const [stray] = await untilStrays((found) => found?.length === 1);
    assert.deepEqual([stray?.state, stray?.reason], ['Running', 'Replaced']);
    assert.notEqual(taken?.metadata.uid, before.metadata.uid);
    await remove('cut');
    await untilGone('cut');
    assert(existsSync(`/proc/${before.status?.pid ?? 0}/root`));
    const [volume = ''] = volumesOf('cut');
    assert.equal(readFileSync(join(volume, 'rootfs', 'letter.txt'), 'utf8'), 'keep me');
  });

  it('stops an instance that is assigned to another member, even during a reboot, and keeps its disk', async () => {
    const [stray] = await untilStrays((found) => found?.length === 1);
    const manifest = JSON.parse(stray?.manifest ?? '{}') as Instance;
    await agent.ask({ verb: 'create', resource: instances, object: manifest });
    const { status } = await untilReady('cut');
    // The kernel tells liblxc that the container reboots, and liblxc starts it again by itself.
    host.run('nsenter', '-t', `${status?.pid ?? 0}`, '-p', '-U', '-m', '-r', '/bin/busybox', 'reboot', '-f');
    const name = { namespace: 'default', name: 'cut' };
    await agent.ask({ verb: 'patch', resource: instances, name, patch: { status: { member: 'm2' } } });
    await untilStrays((found) => found?.[0]?.reason === 'PlacedElsewhere' && found[0].state === 'Stopped');
    const state = host.run('lxc-info', '-P', join(host.dataDir, 'instances'), '-n', 'default_cut', '--state');
    assert.match(state, /STOPPED/);
    assert.equal(volumesOf('cut').length, 1);
  });

  it('removes an orphaned instance with its disk on request', async () => {
    const [stray] = await untilStrays((found) => found?.length === 1);
    const patch = { metadata: { annotations: { [discardStraysAnnotation]: stray?.id } } };
    await agent.ask({ verb: 'patch', resource: members, name: { name: 'm1' }, patch });
    await untilStrays((found) => found === undefined);
    assert.deepEqual([volumesOf('cut'), recordsOf('cut'), existsSync(stateFile('cut'))], [[], [], false]);
  });
});
