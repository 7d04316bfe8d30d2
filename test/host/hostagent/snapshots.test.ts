import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { findCondition, isTrue } from '../../../src/api/conditions.ts';
import type { Instance } from '../../../src/api/generated/instance.ts';
import { instances, snapshots } from '../../../src/api/generated/resources.ts';
import type { Snapshot } from '../../../src/api/generated/snapshot.ts';
import { buildPlacedInstance, createSurroundings, getInstance } from '../../support/host/host-objects.ts';
import type { KillPoint } from '../../support/host/kill-points.ts';
import { createTestHost, eventually, type TestAgent, type TestHost } from '../../support/host/test-host.ts';

const waitMs = 60_000;

for (const [driver, subnet] of [
  ['dir', '10.91.21.1/24'],
  ['btrfs', '10.91.22.1/24'],
] as const) {
  describe(`host: snapshots of instances on ${driver}`, function () {
    this.timeout(150_000);
    let host: TestHost;
    let agent: TestAgent;
    const volumes = (): string => join(host.dataDir, 'pools', 'default', 'instances');
    const letterOf = (name: string): string => {
      const volume = readdirSync(volumes()).find(
        (entry) => /^default_[a-z]+_\w+$/.test(entry) && entry.includes(`_${name}_`),
      );
      return join(volumes(), volume ?? '', 'rootfs', 'root', 'letter');
    };
    const until = (name: string, isRight: (seen: Instance | undefined) => boolean) =>
      eventually(() => getInstance(agent, name), isRight, waitMs);
    const untilReady = (name: string) => until(name, (seen) => isTrue(seen?.status, 'Ready'));
    const key = (name: string) => ({ namespace: 'default', name });
    const change = (name: string, spec: object) =>
      agent.ask({ verb: 'patch', resource: instances, name: key(name), patch: { spec } });
    const getSnapshot = async (name: string) =>
      (await agent.ask({ verb: 'get', resource: snapshots, name: key(name) })) as Snapshot | undefined;
    /** As the controller leaves it. */
    const take = async (name: string): Promise<void> => {
      const web = await getInstance(agent, 'web');
      const { apiVersion } = snapshots;
      const owner = { apiVersion, kind: 'Instance', name: 'web', uid: web?.metadata.uid ?? '' };
      const metadata = { ...key(name), finalizers: ['muster.dev/snapshot'], ownerReferences: [owner] };
      const spec = { of: { kind: 'Instance', name: 'web' } };
      const object = { apiVersion, kind: 'Snapshot', metadata, spec, status: { member: 'm1' } };
      await agent.ask({ verb: 'create', resource: snapshots, object });
    };
    const untilTaken = (name: string) =>
      eventually(
        () => getSnapshot(name),
        (seen) => isTrue(seen?.status, 'Ready'),
        waitMs,
      );
    /** The agent kills itself there, and another one goes on. */
    const killAt = async (point: KillPoint, work: () => Promise<unknown>): Promise<void> => {
      await agent.stop();
      agent = await host.startAgent(point);
      await work().catch(() => undefined);
      await agent.ended;
      agent = await host.startAgent();
    };

    before(async () => {
      host = await createTestHost(`snap-${driver}`);
      agent = await host.startAgent();
      await createSurroundings(agent, subnet, { driver, ...(driver === 'btrfs' ? { size: '512MiB' } : {}) });
      await agent.ask({ verb: 'create', resource: instances, object: buildPlacedInstance('web') });
      await untilReady('web');
    });
    after(async () => {
      await agent.stop();
      host.dispose();
    });

    it('takes a snapshot of a running instance, also if the agent is killed meanwhile', async () => {
      const { status } = (await getInstance(agent, 'web')) ?? {};
      writeFileSync(letterOf('web'), 'before');
      await killAt('after createSnapshot', () => take('web.transfer-a'));
      const taken = await untilTaken('web.transfer-a');
      assert.match(taken?.status?.takenAt ?? '', /^20/);
      writeFileSync(letterOf('web'), 'after');
      assert.equal((await untilReady('web'))?.status?.pid, status?.pid);
    });

    it('takes a point-in-time snapshot despite continuous writes', async () => {
      // A round writes the same number to all of them, and a copy takes its time from each to the next.
      const directories = Array.from({ length: 6 }, (_, index) => `/srv/${index}`);
      const fill = `for f in ${directories.join(' ')}; do mkdir -p $f; head -c 20000000 /dev/zero >$f/much; done`;
      const round = `for f in ${directories.join(' ')}; do echo $i >$f/letter; done`;
      const write = `${fill}; i=0; while :; do i=$((i+1)); ${round}; done`;
      const attach = ['lxc-attach', '-P', join(host.dataDir, 'instances'), '-n', 'default_web', '--'];
      const inside = [`--net=/run/netns/${host.namespace}`, ...attach, '/bin/busybox', 'sh', '-c', write];
      const writer = spawn('nsenter', inside);
      const lastOf = (rootfs: string): number[] =>
        directories.map((directory) => Number(readFileSync(join(rootfs, directory, 'letter'), 'utf8')));
      const rootfs = dirname(dirname(letterOf('web')));
      await eventually(
        () => existsSync(join(rootfs, directories.at(-1) ?? '', 'letter')),
        (isThere) => isThere,
      );
      await take('web.busy');
      await untilTaken('web.busy');
      writer.kill();
      const snapshot = readdirSync(volumes()).find((name) => name.includes('@web.busy_')) ?? '';
      const kept = lastOf(join(volumes(), snapshot, 'rootfs'));
      // One may be empty, to be written at that moment.
      const written = kept.filter((number) => number > 0);
      assert(
        written.length >= kept.length - 1 && Math.max(...written) - Math.min(...written) <= 1,
        kept.join(' '),
      );
    });

    it('restores a snapshot once, also if the agent is killed meanwhile, and restarts the instance', async () => {
      const { status } = (await getInstance(agent, 'web')) ?? {};
      await killAt('before restoreSnapshot', () =>
        change('web', { restore: { snapshot: 'web.transfer-a' } }),
      );
      const restored = await until(
        'web',
        (seen) => seen?.status?.restored?.snapshot === 'web.transfer-a' && isTrue(seen.status, 'Ready'),
      );
      assert.notEqual(restored?.status?.pid, status?.pid);
      assert.equal(readFileSync(letterOf('web'), 'utf8'), 'before');
      writeFileSync(letterOf('web'), 'written since');
      await agent.kill();
      agent = await host.startAgent();
      await change('web', { description: 'seen' });
      await untilReady('web');
      assert.equal(readFileSync(letterOf('web'), 'utf8'), 'written since');
    });

    it('reports that there is no such snapshot, and lets the instance run', async () => {
      const { status } = (await getInstance(agent, 'web')) ?? {};
      await change('web', { restore: { snapshot: 'web.transfer-never' } });
      const told = await until(
        'web',
        (seen) => findCondition(seen?.status, 'Prepared')?.reason === 'SnapshotNotFound',
      );
      assert.equal(told?.status?.pid, status?.pid);
      await change('web', { restore: { snapshot: 'web.transfer-a', request: 'again' } });
      await until(
        'web',
        (seen) => seen?.status?.restored?.request === 'again' && isTrue(seen.status, 'Ready'),
      );
      assert.equal(readFileSync(letterOf('web'), 'utf8'), 'before');
    });

    it('creates another instance from the snapshot', async () => {
      const spec = { from: { kind: 'Snapshot', name: 'web.transfer-a' } };
      await agent.ask({ verb: 'create', resource: instances, object: buildPlacedInstance('twin', spec) });
      await untilReady('twin');
      assert.equal(readFileSync(letterOf('twin'), 'utf8'), 'before');
      await agent.ask({ verb: 'delete', resource: instances, name: key('twin') });
      await until('twin', (seen) => seen === undefined);
    });

    it('deletes a snapshot with its object, also if the agent is killed meanwhile', async () => {
      await killAt('after deleteSnapshot', () =>
        agent.ask({ verb: 'delete', resource: snapshots, name: key('web.transfer-a') }),
      );
      await eventually(
        () => getSnapshot('web.transfer-a'),
        (seen) => seen === undefined,
        waitMs,
      );
      assert.deepEqual(
        readdirSync(volumes()).filter((entry) => entry.includes('web.transfer-a')),
        [],
      );
    });

    it('leaves no data of a snapshot that is deleted while it is being taken', async () => {
      await take('web.hasty');
      while ((await getSnapshot('web.hasty'))?.status?.conditions === undefined)
        await new Promise(setImmediate);
      await agent.ask({ verb: 'delete', resource: snapshots, name: key('web.hasty') });
      await eventually(
        () => getSnapshot('web.hasty'),
        (seen) => seen === undefined,
        waitMs,
      );
      // The next one waits for whatever is still being done to the disk.
      await take('web.next');
      await untilTaken('web.next');
      assert.deepEqual(
        readdirSync(volumes()).filter((entry) => entry.includes('hasty')),
        [],
      );
    });

    it('deletes a snapshot with its instance', async () => {
      await take('web.b');
      await untilTaken('web.b');
      await agent.ask({ verb: 'delete', resource: instances, name: key('web') });
      await until('web', (seen) => seen === undefined);
      await agent.ask({ verb: 'delete', resource: snapshots, name: key('web.b') });
      await eventually(
        () => getSnapshot('web.b'),
        (seen) => seen === undefined,
        waitMs,
      );
      assert(!existsSync(volumes()) || readdirSync(volumes()).every((entry) => !entry.includes('web')));
    });
  });
}
