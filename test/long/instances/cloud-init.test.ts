import assert from 'node:assert/strict';
import { copyFileSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { findCondition } from '../../../src/api/conditions.ts';
import { images, instances } from '../../../src/api/generated/resources.ts';
import {
  buildObject,
  buildPlacedInstance,
  createSurroundings,
  getInstance,
} from '../../support/host/host-objects.ts';
import { createTestHost, eventually, type TestAgent, type TestHost } from '../../support/host/test-host.ts';
import { provideDebianImage } from '../../support/images/debian-image.ts';

describe('long: Debian’s cloud-init in an instance', function () {
  this.timeout(30 * 60_000);
  let host: TestHost;
  let agent: TestAgent;
  const launch = (name: string, cloudInit: object) =>
    agent.ask({
      verb: 'create',
      resource: instances,
      object: buildPlacedInstance(name, { image: 'debian', cloudInit }),
    });
  const until = (name: string, reason: string) =>
    eventually(
      () => getInstance(agent, name),
      (seen) => findCondition(seen?.status, 'Ready')?.reason === reason,
      240_000,
    );

  before(async () => {
    host = await createTestHost('cloud');
    copyFileSync(
      await provideDebianImage(['cloud-init', 'udev']),
      join(host.dataDir, 'import', 'default', 'debian.tar'),
    );
    agent = await host.startAgent();
    await createSurroundings(agent, '10.91.142.1/24', { driver: 'btrfs', size: '2GiB' });
    const object = buildObject('Image', 'debian', { spec: { source: { file: 'debian.tar', member: 'm1' } } });
    await agent.ask({ verb: 'create', resource: images, object });
  });

  after(async () => {
    await agent.stop();
    host.dispose();
  });

  it('is ready when user, vendor and network data are carried out, and not before', async () => {
    await launch('good', {
      userData: '#!/bin/sh\nuntil [ -e /root/go ]; do sleep 0.2; done\nhostname >/root/user\n',
      vendorData: '#cloud-config\nruncmd: ["echo done >/root/vendor"]\n',
      networkConfig:
        'version: 1\nconfig: [{type: physical, name: eth0, mtu: 1400, subnets: [{type: dhcp}]}]\n',
    });
    const { status } = (await until('good', 'CloudInitRunning')) ?? {};
    const read = (file: string): string => readFileSync(`/proc/${status?.pid ?? 0}/root${file}`, 'utf8');
    host.run(
      'lxc-attach',
      '-P',
      join(host.dataDir, 'instances'),
      '-n',
      'default_good',
      '--',
      'touch',
      '/root/go',
    );
    await until('good', 'Ready');
    assert.deepEqual([read('/root/user'), read('/root/vendor')], ['good\n', 'done\n']);
    assert.match(read('/etc/systemd/network/10-cloud-init-eth0.network'), /MTUBytes=1400/);
    assert.match(read('/run/systemd/resolve/resolv.conf'), /nameserver 10\.91\.142\.1/);
  });

  it('is not ready when cloud-init has failed', async () => {
    await launch('bad', { userData: '#!/bin/sh\nexit 1\n' });
    await until('bad', 'CloudInitFailed');
  });
});
