import assert from 'node:assert/strict';
import { clusters, instances, operations, profiles } from '../../../src/api/generated/resources.ts';
import type { InstanceView } from '../../../src/lxd/views/instance-view.ts';
import { useLxc } from '../../support/lxc/use-lxc.ts';

const { signal } = new AbortController();

describe('lxd-api: host access grants with the real lxc', function () {
  this.timeout(120_000);
  const { member, run, fails, muster } = useLxc();
  const at = (name: string) => ({ name, namespace: 'default' });
  const show = (name: string) => member().call<InstanceView>('GET', `/1.0/instances/${name}`);
  const patchCluster = (spec: object) =>
    member().api.mergePatch(clusters, { name: 'cluster' }, { spec }, {}, signal);
  const listGrants = async () =>
    ((await member().api.get(clusters, { name: 'cluster' }, signal))?.spec?.hostAccess ?? []).map(
      ({ automaticSince: _since, instanceUID: _uid, ...grant }) => grant,
    );

  before(() => run('lxc init box m2'));

  it("grants the host access that an administrator's request adds, only in projects listed in grantIn", async () => {
    await fails('lxc config set m2 security.nesting=true', /muster cluster grant/);
    assert.equal((await show('m2')).config['security.nesting'], undefined);
    await patchCluster({ lxdAPI: { grantIn: ['default'] } });
    await run('lxc init box g1 -c security.nesting=true && lxc rename g1 g2 && lxc start g2');
    assert.deepEqual(await listGrants(), [{ instances: ['default/g2'], nesting: true }]);
    // What another user has asked for is not part of the request.
    await member().api.mergePatch(
      instances,
      at('m2'),
      { spec: { security: { privileged: true } } },
      {},
      signal,
    );
    await run('lxc config set m2 user.note=x && lxc delete --force g2');
    await fails('lxc copy m2 m3', /to be privileged/);
    assert.deepEqual(await listGrants(), []);
  });

  it('revokes the host access grant of a failed request, and keeps earlier grants', async () => {
    await run('lxc init box g3 -c security.nesting=true');
    await fails('lxc config set g3 security.privileged=true limits.cpu.priority=99', /cpuPriority/);
    await fails('lxc copy g3 g4 -c limits.cpu.priority=99', /cpuPriority/);
    assert.deepEqual(await listGrants(), [{ instances: ['default/g3'], nesting: true }]);
  });

  it('does not let a later instance of the same name inherit a grant, also of a copy', async () => {
    await run('lxc init box h1 -c security.nesting=true && lxc copy h1 h2');
    for (const name of ['h1', 'h2']) {
      const { apiVersion, kind, spec } =
        (await member().api.get(instances, at(name), signal)) ?? assert.fail();
      await muster('delete', name);
      await member().api.create(
        instances,
        { apiVersion, kind, metadata: at(name), spec: { ...spec, from: undefined } },
        signal,
      );
      await fails(`lxc start ${name}`, /does not allow/);
      await run(`lxc delete --force ${name}`);
    }
  });

  it('never stores a grant of a copy without its UID, which would outlive a failure of the member', async () => {
    const { resourceVersion } = await member().api.list(clusters, {}, signal);
    await run('lxc init box u1 -c security.nesting=true && lxc copy u1 u2');
    await run('lxc snapshot u1 && lxc copy u1 u3 && lxc start u2 u3 && lxc delete --force u1 u2 u3');
    for await (const event of member().api.watch(clusters, { resourceVersion }, signal)) {
      if (event.type === 'BOOKMARK') continue;
      const grants = event.object.spec?.hostAccess ?? [];
      assert.deepEqual(
        grants.filter(({ instanceUID }) => instanceUID === undefined),
        [],
      );
      if (grants.some(({ instances: named }) => named?.[0] === 'default/u3')) break;
    }
  });

  it('changes nothing in a restore whose settings need a missing profile or grant', async () => {
    await run(
      'lxc profile create was && lxc init box k1 -p default -p was -c user.k=old -c security.nesting=true',
    );
    await run(
      'lxc snapshot k1 s && lxc config set k1 user.k=new security.nesting= && lxc profile rename was is',
    );
    await fails('lxc restore k1 s', /no longer exists: Profile "was"/);
    await run('lxc profile create was');
    const { spec } = (await member().api.get(clusters, { name: 'cluster' }, signal)) ?? {};
    await patchCluster({
      hostAccess: spec?.hostAccess?.filter((one) => one.instances?.[0] !== 'default/k1'),
    });
    await fails('lxc restore k1 s', /does not allow/);
    const { config, profiles } = await show('k1');
    assert.deepEqual(
      [config['user.k'], config['security.nesting'], profiles],
      ['new', undefined, ['default', 'is']],
    );
    const { items } = await member().api.list(operations, { namespace: 'default' }, signal);
    assert.deepEqual(
      items.filter((one) => one.spec.of.name === 'k1'),
      [],
    );
  });

  it('grants what an imported instance asks for, or fails and leaves nothing', async () => {
    await run('lxc export -q g3 g3.tar.gz && lxc import -q g3.tar.gz g5 && lxc start g5');
    await patchCluster({ lxdAPI: { grantIn: [] } });
    await fails('lxc import -q g3.tar.gz g6', /muster cluster grant/);
    await fails('lxc info g6', /not found/);
  });

  it('grants nothing to an import of an instance whose request was refused', async () => {
    await patchCluster({ lxdAPI: { grantIn: ['*'] } });
    await run('lxc init box asks');
    await member().api.mergePatch(
      instances,
      { namespace: 'default', name: 'asks' },
      { spec: { security: { nesting: true } } },
      {},
      signal,
    );
    await run('lxc export -q asks asks.tar.gz && lxc delete asks');
    await fails('lxc import -q asks.tar.gz', /muster cluster grant/);
  });

  it('grants the host access added to a profile to the instances of the projects that share the profile', async () => {
    await patchCluster({ lxdAPI: { grantIn: ['*'] } });
    await run(
      'lxc profile create deep && lxc project create near -c features.profiles=false -c features.images=false',
    );
    await run(
      'lxc init box n1 -p default -p deep --project near && lxc profile set deep security.nesting=true',
    );
    await run('lxc start n1 --project near');
    assert.deepEqual((await listGrants()).at(-1), { instances: ['near/n1'], nesting: true });
  });

  it("protects a shared profile's copy-of annotation, and grants nothing for a profile that shadows it", async () => {
    const { api } = member();
    const unmarked = { metadata: { annotations: { 'muster.dev/copy-of': null } } };
    await assert.rejects(
      api.mergePatch(profiles, { namespace: 'near', name: 'deep' }, unmarked, {}, signal),
      /shared copy/,
    );
    const { apiVersion, kind } = profiles;
    await api.create(
      profiles,
      {
        apiVersion,
        kind,
        metadata: { namespace: 'near', name: 'plain' },
        spec: { security: { privileged: true } },
      },
      signal,
    );
    await run('lxc profile create plain');
    await fails('lxc init box n2 -p default -p plain --project near', /muster cluster grant/);
  });

  it('moves a grant with its instance, and gives none to an instance that has the new name', async () => {
    await patchCluster({ lxdAPI: { grantIn: ['*'] } });
    await run('lxc storage create far dir && lxc init box v1 -c security.nesting=true && lxc init box v2');
    const readVersion = async () =>
      (await member().api.get(clusters, { name: 'cluster' }, signal))?.metadata.generation;
    const before = await readVersion();
    await fails('lxc move v1 v2 --storage far', /already in use/);
    assert.equal(await readVersion(), before);
    await run('lxc move v1 v3 --storage far');
    const named = (await listGrants()).flatMap((grant) => grant.instances ?? []);
    assert.deepEqual(
      named.filter((key) => key.startsWith('default/v')),
      ['default/v3'],
    );
  });

  it('removes the grant of an ephemeral instance that is stopped', async () => {
    await patchCluster({ lxdAPI: { grantIn: ['*'] } });
    const isGranted = async () =>
      (await listGrants()).some((grant) => grant.instances?.[0] === 'default/brief');
    await run('lxc launch box brief -e -c security.nesting=true && lxc restart -f brief');
    assert.equal(await isGranted(), true);
    await run('lxc stop -f brief');
    assert.equal(await isGranted(), false);
  });
});
