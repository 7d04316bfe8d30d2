import assert from 'node:assert/strict';

import { load } from 'js-yaml';

import type { Network } from '../../src/api/generated/network.ts';
import { assertCloudHealthy } from '../support/bare-hosts/assert-cloud-healthy.ts';
import { BareHosts } from '../support/bare-hosts/bare-hosts.ts';
import { answerServiceQuestions, diskOf, useCloudHosts } from '../support/bare-hosts/cloud-hosts.ts';
import { importBusybox } from '../support/bare-hosts/form-cluster.ts';
import { openTerminal } from '../support/bare-hosts/terminal.ts';
import { eventually } from '../support/eventually.ts';

const router = '198.51.100.1';

describe('smoke: a cloud with Ceph and OVN, from the packages on three bare Debian 13 hosts', function () {
  this.timeout(15 * 60_000);
  this.bail(true); // each case continues from the previous one
  const lab = new BareHosts('smcloud');
  const hosts = [lab.host(1), lab.host(2), lab.host(3)] as const;
  const { run, install, waitFor } = useCloudHosts(lab);
  const inside = (name: string, script: string) => run(`muster exec ${name} -- sh -ec '${script}'`);
  const writeSynced = (name: string, word: string) =>
    inside(name, `echo ${word} | dd of=/root/note conv=fsync`);
  // A copy would have another ID.
  const listImageIds = () =>
    run(`export CEPH_CONF=/var/lib/muster/ceph/ceph.conf
      rados --pool remote --namespace "$(rbd namespace ls remote | grep muster-)" listomapkeys rbd_directory`);
  /** The member that is the first OVN gateway. */
  let gateway = '';

  it('installs the packages, and sets up the cloud with one command on each host', async () => {
    await Promise.all(hosts.map(install));
    const init = openTerminal(hosts[0], 'muster cloud init');
    await init.answer(/Address at which/);
    await init.answer(/How many more hosts/);
    const [, passphrase] = await init.expect(/Passphrase: ([a-z ]+)\r/);
    for (const host of hosts.slice(1)) {
      const join = openTerminal(host, 'muster cloud join');
      await join.answer(/Passphrase shown there/, passphrase);
      await join.finish();
    }
    await init.answer(/Set up local storage/, 'yes');
    await init.answer(/Storage driver/);
    for (const host of hosts) await init.answer(new RegExp(`Local disk of ${host.name}`), diskOf(host, 1));
    await init.answer(/Ceph, so that/, 'yes');
    for (const host of hosts) await init.answer(new RegExp(`Disks of ${host.name}`), diskOf(host, 2));
    await answerServiceQuestions(init);
    await init.answer(/Continue\?/, 'yes');
    assert.match(await init.finish(), /The cloud is ready/);
    assert.match(await run(`blkid -p ${diskOf(hosts[0], 2)}`), /ceph_bluestore/);
  });

  it('uses the members with the ovn-chassis role as gateways', async () => {
    await run('for name in n2 n3; do muster cluster role add $name ovn-chassis; done');
    gateway = await waitFor('the gateways', async () => {
      const { status } = load(await run('muster network show default')) as Network;
      const gateways = status?.ovn?.gateways ?? [];
      assert.deepEqual(gateways.toSorted(), ['n2', 'n3']);
      return gateways[0] ?? '';
    });
  });

  it('moves an instance on Ceph RBD without a copy', async () => {
    await importBusybox(hosts[0]);
    await run('for name in web db; do muster launch busybox $name --target n1; done');
    await inside('web', 'echo unsynced >/root/note');
    const before = await listImageIds();
    assert.match(before, /default_web/);
    await run(`muster move web --target ${gateway}`);
    assert.match(await run('muster list web'), new RegExp(`Running.* ${gateway}\n`));
    assert.deepEqual([await inside('web', 'cat /root/note'), await listImageIds()], ['unsynced\n', before]);
  });

  it('connects two members over OVN, and applies an ACL', async () => {
    await waitFor('answers', () => inside('web', `ping -c1 -w3 db; ping -c1 -w3 ${router}`));
    await inside('db', 'mkdir /www; echo up >/www/index.html; httpd -h /www -p 80; httpd -h /www -p 81');
    const survey = () =>
      inside('web', 'for port in 80 81; do timeout 3 wget -qO- db:$port 2>/dev/null || echo blocked; done');
    assert.equal(await survey(), 'up\nup\n');
    await run(`muster network acl create db
      muster network acl rule add db ingress action=allow destination_port=80
      muster config device override db eth0 security.acls=db`);
    await eventually('the ACL', 120_000, async () => assert.equal(await survey(), 'up\nblocked\n'));
  });

  it('shares a CephFS volume between containers on two members', async () => {
    await run(`muster volume create remote-fs shared security.shared=true
      for name in web db; do muster volume attach remote-fs shared $name /srv; done`);
    for (const name of ['web', 'db'])
      await eventually('the mount', 120_000, () => inside(name, 'grep /srv /proc/mounts'));
    await inside('db', 'echo from db >/srv/letter');
    assert.equal(await inside('web', 'cat /srv/letter'), 'from db\n');
    await run('muster volume detach remote-fs shared web');
  });

  it('survives the loss of a host with an OSD and the gateway, and heals its instance with the last synced write', async () => {
    await run('muster cluster set cluster.offline_threshold=11 cluster.healing_threshold=1');
    await waitFor('a healthy cloud, and a lease for web', async () => {
      await assertCloudHealthy(hosts[0]);
      assert.match(await run('muster info web -o yaml'), /heldBy: Guard/);
    });
    await writeSynced('web', 'last');
    await lab.host(Number(gateway.slice(1))).powerOff();
    await waitFor('the other gateway', () => inside('db', `ping -c1 -w3 ${router}`));
    await waitFor('a write with two OSDs', () => writeSynced('db', 'degraded'));
    await waitFor('the healed instance', async () => {
      assert.doesNotMatch(await run('muster list web'), new RegExp(` ${gateway}\n`));
      assert.equal(await inside('web', 'cat /root/note'), 'last\n');
    });
  });
});
