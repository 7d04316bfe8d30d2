import assert from 'node:assert/strict';
import { clusters, instances, snapshots } from '../../../src/api/generated/resources.ts';
import type { InstanceView } from '../../../src/lxd/views/instance-view.ts';
import { useLxc } from '../../support/lxc/use-lxc.ts';

const { signal } = new AbortController();

describe('lxd-api: names, snapshots and moves with the real lxc', function () {
  this.timeout(120_000);
  const { member, run, fails, muster } = useLxc();
  const at = (name: string) => ({ name, namespace: 'default' });
  const show = (name: string) => member().call<InstanceView>('GET', `/1.0/instances/${name}`);

  it('takes capitals, underscores and colons in names, and keeps similar names apart', async () => {
    await run('lxc profile create my_Base && lxc storage create Fast_1 dir');
    await run('lxc storage volume create Fast_1 my_data && lxc storage volume snapshot Fast_1 my_data A:1');
    await run('lxc init box Web -p default -p my_Base && lxc init box web');
    await run('lxc storage volume attach Fast_1 my_data Web data /data');
    await run(
      'lxc snapshot Web before_upgrade && lxc snapshot Web Before_upgrade && lxc restore Web before_upgrade',
    );
    const { name, profiles, devices } = await show('Web');
    assert.deepEqual(
      [name, profiles, devices['data']?.['pool'], devices['data']?.['source']],
      ['Web', ['default', 'my_Base'], 'Fast_1', 'my_data'],
    );
    assert.deepEqual(await member().call('GET', '/1.0/instances?filter=devices.data.source+eq+my_data'), [
      '/1.0/instances/Web',
    ]);
    assert.match(await run('lxc storage volume show Fast_1 my_data/A:1'), /name: .*A:1/);
    await run('lxc publish Web/Before_upgrade --alias kept && lxc image delete kept');
    await fails('lxc info WEB', /not found/);
    await fails('lxc init box Web', /"Web" already exists/);
    await fails('lxc init box my_web', /Invalid instance name/);
    await run('lxc rename Web WebTwo && lxc delete WebTwo/before_upgrade && lxc delete WebTwo web');
  });

  it('keeps the settings in a snapshot, for its copies and its restore', async () => {
    await run('lxc init box s1 -c limits.memory=128MiB -c environment.RELEASE=old && lxc snapshot s1 good');
    await run('lxc config set s1 limits.memory=64MiB environment.RELEASE=new user.later=yes');
    assert.match(await run('lxc config show s1/good'), /RELEASE: old/);
    await run('lxc copy s1/good s2 && lxc copy s1 s3 && lxc rename s1 s4 && lxc start s4');
    await run('lxc restore s4 good && lxc restore s3 good');
    for (const name of ['s2', 's3', 's4']) {
      const { config } = await show(name);
      assert.deepEqual(
        [config['limits.memory'], config['environment.RELEASE'], config['user.later']],
        ['128MiB', 'old', undefined],
      );
    }
    assert.equal((await show('s4')).status, 'Running');
  });

  it('keeps the current settings in "muster restore" unless the snapshot\'s settings are requested', async () => {
    await run('lxc config set s3 environment.RELEASE=newer');
    for (const [flags, release] of [
      [[], 'newer'],
      [['--with-settings'], 'old'],
    ] as const) {
      await muster('restore', 's3', 'good', ...flags);
      assert.equal((await show('s3')).config['environment.RELEASE'], release);
    }
  });

  it('renames a snapshot, which keeps its content and settings, and frees its former name', async () => {
    await run(
      'lxc snapshot s3 other && lxc rename s3/good s3/best && lxc snapshot s3 good && lxc delete s3/good',
    );
    await fails('lxc rename s3/best s3/other', /already in use/);
    await run('lxc config set s3 environment.RELEASE=newest && lxc restore s3 best');
    assert.equal((await show('s3')).config['environment.RELEASE'], 'old');
    const change = { spec: { settings: '{"spec":{}}' } };
    await assert.rejects(
      member().api.mergePatch(snapshots, at('s3.best'), change, {}, signal),
      /cannot be changed/,
    );
    const { apiVersion, kind } = snapshots;
    const spec = { of: { kind: 'Instance', name: 's4' }, replaces: 's3.best' } as const;
    await assert.rejects(
      member().api.create(snapshots, { apiVersion, kind, metadata: at('s4.stolen'), spec }, signal),
      /no such snapshot/,
    );
  });

  it('moves to another pool, under a new name and under the same one', async () => {
    await run('lxc move s2 m2 --storage Fast_1');
    assert.equal(await member().api.get(instances, at('s2'), signal), undefined);
    await run('lxc move m2 --storage local');
    assert.equal((await show('m2')).expanded_devices['root']?.['pool'], 'local');
  });

  it('removes the key of a device that is unset, and refuses an unknown key of raw.lxc', async () => {
    await run('lxc profile device add my_Base tmp disk path=/mnt pool=Fast_1 source=my_data readonly=true');
    assert.doesNotMatch(
      await run('lxc profile device unset my_Base tmp readonly && lxc profile show my_Base'),
      /readonly/,
    );
    await fails('lxc profile set my_Base raw.lxc lxc.notaconfigkey=x', /LXC has no key/);
  });

  it('creates an empty container, which can be copied and renamed', async () => {
    await run('lxc init --empty bare && lxc snapshot bare && lxc copy bare twin && lxc rename twin other');
    const { status, config } = await show('bare');
    assert.deepEqual([status, config['volatile.base_image']], ['Stopped', undefined]);
    await run('lxc delete bare other');
  });

  it('takes the architecture from the image, and from the request only for an empty instance', async () => {
    const create = (name: string, architecture: string, source: object) =>
      `lxc query --wait -X POST /1.0/instances -d '${JSON.stringify({ name, architecture, source })}'`;
    await run(create('numbered', '2', { type: 'image', alias: 'box' }));
    await run(create('foreign', 's390x', { type: 'image', alias: 'box' }));
    await run(create('debian', 'amd64', { type: 'none' }));
    for (const name of ['numbered', 'foreign', 'debian'])
      assert.equal((await show(name)).architecture, 'x86_64');
    await fails(create('unknown', '2', { type: 'none' }), /architecture/);
    await fails('lxc info unknown', /not found/);
    await run('lxc delete numbered foreign debian');
  });

  it('takes boot.mode and core.https_address', async () => {
    await run(
      'lxc profile set my_Base boot.mode=uefi-nosecureboot && lxc config set core.https_address=[::]:8443',
    );
    assert.equal(
      await run('lxc profile get my_Base boot.mode; lxc config get core.https_address'),
      'uefi-nosecureboot\n[::]:8443',
    );
    assert.equal((await member().api.get(clusters, { name: 'cluster' }, signal))?.spec?.lxdAPI?.https, true);
  });

  it('starts a copy that a client of LXD 6 requests with "start" and its own profiles', async () => {
    const source = { type: 'copy', source: 'model', override_snapshot_profiles: true };
    const body = JSON.stringify({ name: 'started', start: true, profiles: ['default'], source });
    await run(`lxc init box model && lxc query --wait -X POST -d '${body}' /1.0/instances`);
    assert.equal(await run('lxc list started -c s -f csv'), 'RUNNING');
  });

  it('takes limits from an instance type', async () => {
    await run('lxc init box t1 -t c1.5-m2 -c limits.memory=1GiB');
    const { config } = await show('t1');
    assert.deepEqual(
      [config['limits.cpu'], config['limits.cpu.allowance'], config['limits.memory']],
      ['2', '75%', '1GiB'],
    );
    await fails('lxc init box t2 -t t2.micro', /no named instance types/);
  });
});
