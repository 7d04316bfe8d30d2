import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { isTrue } from '../../../src/api/conditions.ts';
import { instances, snapshots, storageVolumes } from '../../../src/api/generated/resources.ts';
import { buildPlacedInstance, createSurroundings, getInstance } from '../../support/host/host-objects.ts';
import { createTestHost, eventually, type TestAgent, type TestHost } from '../../support/host/test-host.ts';

const waitMs = 60_000;
const web = { namespace: 'default', name: 'web' };
const data = { namespace: 'default', name: 'data' };

describe('host: a container whose volumes are block devices', function () {
  this.timeout(150_000);
  let host: TestHost;
  let agent: TestAgent;
  const until = (state: string) =>
    eventually(
      () => getInstance(agent, 'web'),
      (seen) =>
        seen?.status?.state === state &&
        isTrue(seen.status, 'Ready') &&
        seen.status.observedGeneration === seen.metadata.generation,
      waitMs,
    );
  const change = (spec: object) =>
    agent.ask({ verb: 'patch', resource: instances, name: web, patch: { spec } });
  const resize = (size: string) =>
    change({ devices: { root: { type: 'disk', disk: { path: '/', pool: 'default', size } } } });
  async function run(script: string): Promise<string> {
    const { pid = 0 } = (await until('Running'))?.status ?? {};
    return execFileSync('nsenter', ['-t', `${pid}`, '-p', '-U', '-m', '-r', '-w', '/bin/sh', '-ec', script], {
      encoding: 'utf8',
    });
  }
  const measureMib = async () => Number(await run('stat -f -c %b /')) / 256;
  const listMounts = () =>
    readFileSync('/proc/mounts', 'utf8')
      .split(' ')
      .filter((word) => word.startsWith(`${host.dataDir}/pools/`));

  before(async () => {
    host = await createTestHost('on-disks');
    agent = await host.startAgent();
    await createSurroundings(agent, '10.91.193.1/24', { driver: 'lvm', volumeSize: '64MiB' });
  });
  after(async () => {
    await agent.stop();
    host.dispose();
  });

  it('runs, and writes to its root disk and to a volume', async () => {
    const { apiVersion, kind } = storageVolumes;
    const metadata = { ...data, finalizers: ['muster.dev/volume'] };
    const object = { apiVersion, kind, metadata, spec: { pool: 'default' }, status: { member: 'm1' } };
    await agent.ask({ verb: 'create', resource: storageVolumes, object });
    const devices = { data: { type: 'disk', disk: { path: '/srv', volume: 'data' } } };
    await agent.ask({ verb: 'create', resource: instances, object: buildPlacedInstance('web', { devices }) });
    assert.equal(
      await run('echo one >/letter; echo two >/srv/letter; stat -c %u /letter /srv/letter'),
      '0\n0\n',
    );
  });

  it('gets a smaller disk when it is stopped', async () => {
    await resize('48MiB');
    assert((await measureMib()) > 48);
    await change({ running: false });
    await until('Stopped');
    await change({ running: true });
    assert((await measureMib()) < 48);
  });

  it('stops retrying a size that cannot be applied', async () => {
    await run('yes | head -c 20000000 >/large');
    await resize('16MiB');
    await change({ running: false });
    await until('Stopped');
    await resize('48MiB');
  });

  it("does not repeat the restore of a snapshot that exceeds the disk's size", async () => {
    const { uid = '' } = (await until('Stopped'))?.metadata ?? {};
    const { apiVersion, kind } = snapshots;
    const of = { kind: 'Instance', name: 'web' };
    const metadata = {
      ...web,
      name: 'web.transfer-large',
      ownerReferences: [{ ...of, apiVersion, uid, controller: true }],
    };
    const object = { apiVersion, kind, metadata, spec: { of }, status: { member: 'm1' } };
    await agent.ask({ verb: 'create', resource: snapshots, object });
    await resize('16MiB');
    await change({ restore: { snapshot: 'web.transfer-large' } });
    assert.deepEqual((await until('Stopped'))?.status?.restored, { snapshot: 'web.transfer-large' });
    await resize('48MiB');
  });

  it('finds its root disk and volume again after a host restart', async () => {
    await change({ running: false });
    await until('Stopped');
    await agent.kill();
    execFileSync('umount', listMounts());
    agent = await host.startAgent();
    await change({ running: true });
    assert.equal(await run('cat /letter /srv/letter'), 'one\ntwo\n');
  });

  it('leaves no block device and no mount after its deletion', async () => {
    await agent.ask({ verb: 'delete', resource: instances, name: web });
    await agent.ask({ verb: 'delete', resource: storageVolumes, name: data });
    await eventually(
      () => [...listMounts(), ...readdirSync(join(host.dataDir, 'pools', 'default.disks'))],
      (left) => left.every((name) => name.startsWith('image@')),
      waitMs,
    );
  });
});
