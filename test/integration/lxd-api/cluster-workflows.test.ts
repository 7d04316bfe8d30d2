import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { findFreePort } from '../../../scripts/lab/find-free-port.ts';
import { secrets } from '../../../src/api/builtin.ts';
import { instances, members, storagePools, storageVolumes } from '../../../src/api/generated/resources.ts';
import {
  apiCertificateSecretRef,
  parseApiCertificateSecret,
} from '../../../src/membership/client/api-certificate-secret.ts';
import { createTestPki } from '../../support/certificates.ts';
import { eventually } from '../../support/eventually.ts';
import { useLxc } from '../../support/lxc/use-lxc.ts';

const { signal } = new AbortController();
const namespace = 'default';

describe('lxd-api: a cluster with the real lxc', function () {
  this.timeout(120_000);
  const { member, run, fails } = useLxc();
  const readSpec = async () => (await member().api.get(members, { name: 'n1' }, signal))?.spec;

  it('listens on core.https_address, and keeps the former one if it cannot', async () => {
    const address = `127.0.0.31:${await findFreePort()}`;
    await run(`lxc config set core.https_address ${address}`);
    assert.match(await run(`curl -sk https://${address}/1.0`), /"auth":"untrusted"/);
    await fails('lxc config set core.https_address 192.0.2.1', /cannot listen on 192.0.2.1:8443/);
    assert.equal(await run('lxc config get core.https_address'), address);
    assert.deepEqual((await readSpec())?.clientAddresses, [address]);
    await run('lxc config unset core.https_address');
    assert.equal((await readSpec())?.clientAddresses, undefined);
  });

  it('moves the only member to cluster.https_address, also if clients already use that', async () => {
    const before = (await readSpec())?.address;
    const after = `127.0.0.32:${await findFreePort()}`;
    await run(`lxc config set core.https_address ${after} && lxc config set cluster.https_address ${after}`);
    assert.equal(await run('lxc cluster list -f csv | cut -d, -f2 | head -1'), `https://${after}`);
    await run(`lxc config set cluster.https_address ${before} && lxc config unset core.https_address`);
    assert.equal(await run('lxc config get cluster.https_address'), before);
  });

  it('describes the member that is the target, and counts a stand-by as a database member', async () => {
    const { cluster } = member();
    assert.equal((await cluster.join('n2', await cluster.token('n1', 'n2'))).code, 0);
    await cluster.start('n2', [], 'sim');
    await eventually('a stand-by with the pool', 60_000, async () => {
      assert.match(await run('lxc cluster show n2'), /- database-standby[^]*^database: true/m);
      assert.match(await run('lxc storage show local'), /^- n2$/m);
    });
    assert.match(await run('lxc info --target n2'), /server_name: n2/);
    await fails('lxc info --target n3', /not found/);
    await fails('lxc config set cluster.https_address 127.0.0.33:1', /several members/);
  });

  it("changes a member's keys while a pool is pending, and its bandwidth limit afterwards", async () => {
    await run(
      'lxc storage create fast dir source=/srv/typo --target n1 && lxc storage create fast dir --target n2',
    );
    await fails('lxc storage set fast user.a=b', /not created yet/);
    await fails('lxc storage set fast user.a=b --target n1', /may not be used as member-specific key/);
    const source = path.join(member().cluster.root, 'fast');
    await run(`lxc storage set fast source=${source} --target n1 && lxc storage create fast dir`);
    await run('lxc storage set fast rsync.bwlimit=2MiB');
    assert.equal(await run('lxc storage get fast rsync.bwlimit'), '2MiB');
    const read = async () => (await member().api.get(storagePools, { name: 'fast' }, signal))?.spec;
    const spec = {
      driver: 'dir',
      members: [{ name: 'n1', source }],
      dir: { optionalQuotas: true },
    };
    assert.deepEqual(await read(), { ...spec, rsyncKiBPerSecond: 2_048 });
    await run('lxc storage unset fast rsync.bwlimit');
    assert.deepEqual(await read(), spec);
  });

  it("refuses an impossible size for a member's pool, and unsets a size", async () => {
    await run(
      'for m in n1 n2; do lxc storage create sized btrfs size=300MiB --target $m; done; lxc storage create sized btrfs',
    );
    await fails('lxc storage set sized size=400 --target n2', /write 400MiB/);
    await run('lxc storage set sized size=400MiB --target n2');
    assert.equal(await run('lxc storage get sized size --target n2'), '400MiB');
    await run('lxc storage unset sized size --target n2');
    const { spec } = (await member().api.get(storagePools, { name: 'sized' }, signal)) ?? {};
    assert.deepEqual(spec, { driver: 'btrfs', size: '300MiB' });
    await run('lxc storage delete sized');
  });

  it('refuses to delete a group that a project names', async () => {
    await run(
      'lxc cluster group create blue && lxc project create team -c restricted=true -c restricted.cluster.groups=blue',
    );
    await fails('lxc cluster group delete blue', /"blue" is used by project team/);
    await run('lxc project unset team restricted.cluster.groups && lxc cluster group delete blue');
  });

  it('rolls back a pool that a member cannot create, and keeps its config keys for the next attempt', async () => {
    await run('lxc storage create thin lvm --target n1 && lxc storage create thin lvm --target n2');
    await fails('lxc storage create thin lvm user.a=b', /no driver lvm/);
    assert.equal(await member().api.get(storagePools, { name: 'thin' }, signal), undefined);
    assert.match(await run('lxc storage show thin'), /user.a: b[^]*status: Errored/);
    await fails('lxc storage create thin lvm user.a=c', /keeps the keys of its failed creation/);
    await run('lxc storage delete thin');
    await fails('lxc storage show thin', /not found/);
  });

  it('has one volume name on two members, and gives an instance the volume of its member', async () => {
    const volume = 'lxc storage volume';
    await run(`${volume} create local www --target n1 && ${volume} create local www --target n2`);
    await fails(`${volume} create local www --target n2`, /already exists/);
    await fails(`${volume} show local www`, /more than one cluster member/);
    await run(`${volume} rename local www site --target n1 && ${volume} rename local www site --target n2`);
    await fails(
      'lxc profile device add default data disk pool=local source=site path=/srv',
      /Several members/,
    );
    await run(
      'lxc init box far --target n2 && lxc config device add far data disk pool=local source=site path=/srv',
    );
    assert.equal(await run('lxc config device get far data source'), 'site');
    const far = await member().api.get(instances, { namespace, name: 'far' }, signal);
    const name = far?.spec.devices?.['data']?.disk?.volume ?? '';
    assert.equal((await member().api.get(storageVolumes, { namespace, name }, signal))?.status?.member, 'n2');
  });

  it('refuses a static IPv6 address that DHCPv6 would not assign', async () => {
    await run('lxc network create six ipv4.address=none ipv6.address=fd42:6::1/64');
    const add = 'lxc config device add far eth0 nic network=six ipv6.address=fd42:6::9';
    await fails(add, /needs ipv6.dhcp.stateful=true/);
    await run(`lxc network set six ipv6.dhcp.stateful=true && ${add}`);
  });

  it("stores the cluster's certificate, unless the private key does not match it", async () => {
    const pki = await createTestPki();
    const { certPem, keyPem } = await pki.issueMember('api', 'api.example.com');
    const at = (name: string): string => path.join(member().cluster.root, name);
    for (const [name, pem] of Object.entries({ crt: certPem, key: keyPem, other: pki.caKeyPem }))
      await writeFile(at(name), pem);
    await fails(`lxc cluster update-certificate ${at('crt')} ${at('other')}`, /does not belong/);
    await run(`lxc cluster update-certificate ${at('crt')} ${at('key')}`);
    const stored = await member().api.get(secrets, apiCertificateSecretRef, signal);
    assert.deepEqual(stored && parseApiCertificateSecret(stored), { certPem, keyPem });
  });
});
