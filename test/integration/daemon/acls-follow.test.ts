import assert from 'node:assert/strict';
import { namespaces } from '../../../src/api/builtin.ts';
import { findCondition, isTrue } from '../../../src/api/conditions.ts';
import * as kinds from '../../../src/api/generated/resources.ts';
import type { KubernetesObject } from '../../../src/api/meta.ts';
import type { Resource } from '../../../src/api/resource.ts';
import { neverAborted } from '../../support/build-objects.ts';
import { eventually } from '../../support/eventually.ts';
import { SimMembers } from '../../support/members/sim-members.ts';

const { instances, networkACLs, networkAddressSets, transfers } = kinds;
const selecting = (app: string) => ({ instanceSelector: { matchLabels: { app } } });
const ingress = { rules: [{ action: 'Allow' as const, from: [{ addressSet: 'office' }] }] };

describe('an ACL says what it protects, and follows its instance', function () {
  this.timeout(120_000);
  this.bail(true); // each case continues from the previous one
  let sim: SimMembers;
  const createIn = (
    namespace: string,
    resource: Resource<KubernetesObject>,
    name: string,
    rest: object,
    labels = {},
  ) => {
    const { apiVersion, kind } = resource;
    return sim.api.create(
      resource,
      { apiVersion, kind, metadata: { namespace, name, labels }, ...rest },
      neverAborted,
    );
  };
  const untilNics = (name: string, count: number) =>
    sim.until(networkACLs, name, ({ status }) => status?.nics === count);

  /** Moves or copies `db` into a new namespace, and returns how that has ended. */
  async function transfer(
    to: string,
    mode: 'Copy' | 'Move',
    prepare?: () => Promise<unknown>,
  ): Promise<string> {
    await sim.api.create(
      namespaces,
      { apiVersion: 'v1', kind: 'Namespace', metadata: { name: to } },
      neverAborted,
    );
    await eventually('its profile', 30_000, async () =>
      assert(await sim.api.get(kinds.profiles, { namespace: to, name: 'default' }, neverAborted)),
    );
    await prepare?.();
    await sim.create(transfers, to, { of: { kind: 'Instance', name: 'db' }, mode, targetNamespace: to });
    const { status } = await sim.until(
      transfers,
      to,
      (one) => isTrue(one.status, 'Ready') || isTrue(one.status, 'Stalled'),
    );
    return isTrue(status, 'Ready') ? 'done' : (findCondition(status, 'Stalled')?.message ?? '');
  }

  before(async () => {
    sim = await SimMembers.start();
    await sim.create(networkAddressSets, 'office', { addresses: ['198.51.100.0/24'] });
    await sim.create(networkACLs, 'closed', { ...selecting('db'), ingress });
    await sim.create(instances, 'db', { image: 'busybox' });
    await sim.until(instances, 'db', ({ status }) => isTrue(status, 'Ready'));
  });
  after(() => sim.daemons[Symbol.asyncDispose]());

  it('counts its NICs as labels, selectors and networks change', async () => {
    const unused = await untilNics('closed', 0);
    assert.match(findCondition(unused.status, 'Ready')?.message ?? '', /^it applies to no NIC/);
    await sim.patch(instances, 'db', { metadata: { labels: { app: 'db' } } });
    await untilNics('closed', 1);
    await sim.create(networkACLs, 'all', { ingress: { defaultAction: 'Allow' } });
    for (const acls of [['default/all'], null]) {
      await sim.api.mergePatch(kinds.networks, { name: 'musterbr0' }, { spec: { acls } }, {}, neverAborted);
      await untilNics('all', acls?.length ?? 0);
      const wanted = [...(acls ?? []), 'default/closed'].join();
      await sim.until(instances, 'db', ({ status }) => status?.acls?.join() === wanted);
    }
  });

  it('refuses a transfer that would change who is protected, or from whom', async () => {
    const other = () => createIn('other', networkACLs, 'closed', { spec: selecting('web') });
    assert.match(await transfer('other', 'Move', other), /NetworkACL closed protects it, but would not/);
    const crowd = () => createIn('crowd', instances, 'mail', { spec: { image: 'busybox' } }, { app: 'db' });
    assert.match(await transfer('crowd', 'Copy', crowd), /would also apply to instance mail/);
    const wide = () => createIn('wide', networkAddressSets, 'office', { spec: { addresses: ['0.0.0.0/0'] } });
    assert.match(await transfer('wide', 'Move', wide), /address set office, which has other addresses/);
  });

  for (const mode of ['Copy', 'Move'] as const)
    it(`goes along in a ${mode}, with its address set`, async () => {
      const namespace = mode.toLowerCase();
      assert.equal(await transfer(namespace, mode), 'done');
      const set = await sim.api.get(networkAddressSets, { namespace, name: 'office' }, neverAborted);
      assert.deepEqual(set?.spec.addresses, ['198.51.100.0/24']);
      const moved = await sim.api.get(instances, { namespace, name: 'db' }, neverAborted);
      assert.deepEqual(moved?.status?.acls, [`${namespace}/closed`]);
    });

  it('no longer counts the instance that has left', () => untilNics('closed', 0));
});
