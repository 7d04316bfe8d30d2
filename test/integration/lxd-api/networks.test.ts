import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { clusters, networkACLs, networkForwards, networks } from '../../../src/api/generated/resources.ts';
import { describeDataDir } from '../../../src/membership/files/data-dir.ts';
import { kubectlPath } from '../../support/cluster.ts';
import { useLxc } from '../../support/lxc/use-lxc.ts';
import { buildAcl } from '../../support/policy/cast.ts';

const { signal } = new AbortController();

describe('lxd-api: networks, ACLs and forwards with the real lxc', function () {
  this.timeout(120_000);
  const { member, run, fails } = useLxc();
  const getLan = async () => (await member().api.get(networks, { name: 'lan' }, signal))?.spec;
  const at = (name: string) => ({ name, namespace: 'default' });

  it('translates all fields of a rule, and refuses bad ones', async () => {
    await fails('lxc network acl create 10.0.0.1 </dev/null', /cannot be an IP address/);
    await run('lxc network acl create first user.team=a </dev/null && lxc network acl rename first Web');
    const add = 'lxc network acl rule add Web ingress action=allow';
    const rule =
      'source=@external,10.0.0.1-10.0.0.9 destination=10.9.0.2 protocol=udp source_port=53,60-61 state=disabled';
    await run(`${add} ${rule}`);
    await fails(`${add} ${rule}`, /Duplicate/);
    await fails(`${add} source=10.0.0.9-10.0.0.1`, /not a valid source/);
    const [acl] = (await member().api.list(networkACLs, { namespace: 'default' }, signal)).items;
    const translated = {
      action: 'Allow',
      disabled: true,
      from: [{ external: true }, { ipRange: '10.0.0.1-10.0.0.9' }],

      localAddresses: ['10.9.0.2'],
      ports: [{ protocol: 'UDP' }],
      sourcePorts: [{ port: 53 }, { port: 60, endPort: 61 }],
    };
    assert.deepEqual(acl?.spec, {
      config: { 'user.team': 'a' },
      egress: { defaultAction: 'Reject' },
      ingress: { defaultAction: 'Reject', rules: [translated] },
    });
    const backwards = buildAcl('default/bad', {
      egress: { rules: [{ action: 'Drop', localAddresses: ['::2-::1'] }] },
    });
    await assert.rejects(member().api.create(networkACLs, backwards, signal), /rising range/);
  });

  it("sets an ACL of the default project on a network, and protects it from that project's tenants", async () => {
    await member().api.create(networkACLs, buildAcl('muster-system/base', {}), signal);
    await member().api.create(networkACLs, buildAcl('default/open', {}), signal);
    await run('lxc network create lan ipv4.address=10.9.0.1/24 security.acls=base');
    await run('lxc network set lan security.acls=base,open security.acls.default.egress.action=allow');
    await fails('lxc network set lan security.acls=nope', /"nope" does not exist/);
    assert.equal(await run('lxc network get lan security.acls'), 'base,open');
    const { acls, aclDefaults } = (await getLan()) ?? {};
    assert.deepEqual([acls, aclDefaults], [['base', 'default/open'], { egress: { action: 'Allow' } }]);
    await fails('lxc network acl delete open', /in use/);
    await assert.rejects(member().api.delete(networkACLs, at('open'), {}, signal), /network lan lists it/);
    const { adminKubeconfig } = describeDataDir(member().cluster.dataDir('n1'));
    const kubectl = (line: string) =>
      promisify(execFile)(kubectlPath, ['--kubeconfig', adminKubeconfig, ...line.split(' ')]);
    await kubectl('create rolebinding tina -n default --clusterrole=edit --user=tina');
    const patch = (name: string) =>
      kubectl(`--as=tina patch networkacl ${name} -n default --type=merge -p {"spec":{"egress":{}}}`);
    await member().api.create(networkACLs, buildAcl('default/own', {}), signal);
    await patch('own');
    await assert.rejects(patch('open'), /only those who may edit that network/);
    await run('lxc network acl rule add open ingress action=allow');
    const { uid = '' } = (await member().api.get(networkACLs, at('own'), signal))?.metadata ?? {};
    const ownerReferences = [
      { apiVersion: networkACLs.apiVersion, kind: networkACLs.kind, name: 'own', uid },
    ];
    await member().api.create(
      networkACLs,
      { ...buildAcl('default/owned', {}), metadata: { ...at('owned'), ownerReferences } },
      signal,
    );
    await fails('lxc network set lan security.acls=owned', /has an owner/);
  });

  it('does not store a network, or a change, that the cluster refuses', async () => {
    await fails('lxc network create other ipv4.address=10.9.0.1/24', /overlaps/);
    await run('lxc network create other ipv4.address=10.8.0.1/24');
    await fails('lxc network set other ipv4.address=10.9.0.1/24', /overlaps/);
    assert.equal(
      (await member().api.get(networks, { name: 'other' }, signal))?.status?.ipv4Address,
      '10.8.0.1/24',
    );
  });

  it('removes a subnet with unset, and chooses one with auto', async () => {
    assert.doesNotMatch(
      await run(
        'lxc network unset other ipv4.address && lxc network unset other ipv6.address && lxc network show other',
      ),
      /\.address/,
    );
    assert.equal(
      (await member().api.get(networks, { name: 'other' }, signal))?.status?.ipv4Address,
      undefined,
    );
    assert.match(
      await run('lxc network set other ipv4.address=auto && lxc network get other ipv4.address'),
      /\/24$/,
    );
  });

  it('refuses devices that LXD refuses', async () => {
    await run('lxc init box c1 -n lan');
    await fails('lxc config device add c1 eth1 nic network=lan', /DNS name already used/);
    await fails('lxc config device add c1 ../x nic network=other', /name of a device/);
    await fails(
      'lxc config device add c1 p proxy listen=tcp:192.0.2.1:80 connect=tcp:[fd42::2]:80 nat=true',
      /IP version/,
    );
  });

  it('forwards ports to different targets, with a grant that ends with the forward', async () => {
    const create = 'lxc network forward create lan 192.0.2.7 target_address=10.9.0.2 user.a=b </dev/null';
    await fails(create, /does not grant/);
    await member().api.mergePatch(
      clusters,
      { name: 'cluster' },
      { spec: { lxdAPI: { grantIn: ['default'] } } },
      {},
      signal,
    );
    const add = 'lxc network forward port add lan 192.0.2.7 tcp';
    await run(`${create} && ${add} 80-81 10.9.0.3 90,91`);
    await fails(`${add} 81 10.9.0.4`, /overlap/);
    await fails(`${add} 82 10.7.0.4`, /not in the network's subnet/);
    assert.match(
      await run('lxc network forward show lan 192.0.2.7'),
      /listen_port: 80-81\n +target_port: 90,91/,
    );
    assert.deepEqual((await member().api.get(networkForwards, at('lan-192-0-2-7'), signal))?.spec, {
      network: 'lan',
      listenAddress: '192.0.2.7',
      config: { 'user.a': 'b' },
      targets: [{ address: '10.9.0.2' }],
      otherPorts: true,
      ports: [80, 81].map((port) => ({
        protocol: 'TCP',
        port,
        targetPort: port + 10,
        targetAddress: '10.9.0.3',
      })),
    });
    await run('lxc network forward delete lan 192.0.2.7');
    await fails('lxc network forward create lan 10.9.0.77 </dev/null', /belongs to network lan/);
    assert.deepEqual([await run('lxc network forward list lan -f csv'), (await getLan())?.grants], ['', []]);
  });

  it("grants a NIC's routes and raw.dnsmasq, and deletes forwards with their network", async () => {
    await run('lxc config device set c1 eth0 ipv4.routes=198.51.100.0/28');
    assert.deepEqual((await getLan())?.grants, [
      {
        instances: ['default/c1'],
        routes: ['198.51.100.0/28'],
        automatic: true,
        instanceUID: await run('lxc config get c1 volatile.uuid'),
      },
    ]);
    await run('lxc network set lan raw.dnsmasq=dhcp-option=42,10.9.0.1 && lxc delete c1');
    assert.deepEqual((await getLan())?.grants, []);
    await run('lxc network forward create lan 2001:db8:: </dev/null && lxc network delete lan');
    assert.deepEqual((await member().api.list(networkForwards, {}, signal)).items, []);
    assert.deepEqual((await member().api.get(clusters, { name: 'cluster' }, signal))?.spec?.hostAccess, []);
  });

  it('renames an unused network, which keeps its subnet and keys', async () => {
    const subnet = await run('lxc network create -q early user.a=b && lxc network get early ipv4.address');
    await fails('lxc network rename early other', /already exists/);
    await run('lxc network rename early late');
    assert.equal(await run('lxc network get late ipv4.address; lxc network get late user.a'), `${subnet}\nb`);
    await fails('lxc network show early', /not found/);
    await run('lxc init box r1 -n late');
    await fails('lxc network rename late later', /in use/);
  });

  it("refuses a NIC's address outside its subnet", async () => {
    await fails('lxc config device set r1 eth0 ipv4.address=203.0.113.7', /not within network "late"/);
  });

  it('refuses a forward from an address that no host can have', async () => {
    for (const address of ['0.0.0.0', '224.0.0.1', '::'])
      await fails(`lxc network forward create late ${address}`, /unicast/);
  });

  it('rolls back a device that its member cannot attach', async () => {
    await fails('lxc config device add r1 eth1 nic network=other vlan=7', /does not support VLANs/);
    await run('lxc config device add r1 eth1 nic network=other vlan=1');
  });

  it('creates a hidden network for the first p2p NIC, for the projects with automatic grants', async () => {
    await run(
      'lxc profile create wired && lxc profile device add wired eth1 nic nictype=p2p host_name=veth7',
    );
    assert.deepEqual((await member().api.get(networks, { name: 'p2p' }, signal))?.spec, {
      type: 'p2p',
      namespaces: ['default'],
    });
    assert.equal(await run('lxc profile device get wired eth1 nictype'), 'p2p');
    assert.doesNotMatch(await run('lxc network list -f csv'), /p2p/);
  });
});
