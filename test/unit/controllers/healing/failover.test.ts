import assert from 'node:assert/strict';
import { namespaces } from '../../../../src/api/builtin.ts';
import { findCondition } from '../../../../src/api/conditions.ts';
import type { ClusterLink } from '../../../../src/api/generated/cluster-link.ts';
import type { FenceDevice } from '../../../../src/api/generated/fence-device.ts';
import { clusterLinks } from '../../../../src/api/generated/resources.ts';
import {
  failoverCondition,
  failoverTargetAnnotation,
  parseFailoverScope,
} from '../../../../src/api/link/failover.ts';
import * as replica from '../../../../src/api/link/replica.ts';
import { runFailover } from '../../../../src/controllers/healing/take-over.ts';
import { createFailoverCheck } from '../../../../src/hostagent/instance/start/failover-check.ts';
import { reportStartableNamespaces } from '../../../../src/membership/links/report-failover-scope.ts';
import { evaluateFailover, type FailoverFacts } from '../../../../src/reconcilers/clusterlink/failover.ts';
import { testFenceDeviceStep } from '../../../../src/reconcilers/healing/fence-device.ts';
import { buildCondition, buildInstance, neverAborted, runStep } from '../../../support/build-objects.ts';
import { MemoryClusterApi } from '../../../support/controllers/memory-cluster-api.ts';
import { FakeClock } from '../../../support/fake-clock.ts';

const estate = { namespaces: ['shop'], members: ['n1', 'n2'] };
const since = '2026-01-01T00:00:00Z';
const stamp = { [replica.standbySinceAnnotation]: since };

function buildLink(reason = 'Unreachable', said = 'Armed'): ClusterLink {
  const conditions = [
    buildCondition('Ready', { reason }),
    buildCondition(failoverCondition, { reason: said }),
  ];
  return {
    apiVersion: 'muster.dev/v1alpha1',
    kind: 'ClusterLink',
    spec: { failover: { afterSeconds: 60 } },
    metadata: { name: 'paris', resourceVersion: '1' },
    status: { identityStatus: 'active', estate, conditions },
  };
}

function buildShop(mode = 'standby', from = 'paris') {
  const annotations = {
    ...stamp,
    [replica.replicaClusterAnnotation]: from,
    [failoverTargetAnnotation]: from,
  };
  const labels = { [replica.replicaModeLabel]: mode };
  return {
    apiVersion: 'v1',
    kind: 'Namespace',
    metadata: { name: 'shop', resourceVersion: '1', labels, annotations },
  };
}

function buildDevice(member: string, { cluster = 'paris', generation = 1, name = member } = {}) {
  return {
    apiVersion: '',
    kind: 'FenceDevice',
    metadata: { name, generation },
    spec: { remote: { cluster, member }, agent: 'fence_x' },
    status: { conditions: [buildCondition('Ready', { observedGeneration: 1 })] },
  };
}

function inGroup(name: string, generation = 1): FenceDevice {
  const device = buildDevice('n2', { name, generation });
  return { ...device, spec: { ...device.spec, group: 'power' } };
}

const web = buildInstance('web', { annotations: { ...stamp, [replica.replicatedAtAnnotation]: since } });
const due: FailoverFacts = {
  getNamespace: () => buildShop(),
  instancesIn: () => [web],
  volumesOf: () => [],
  devices: [buildDevice('n1', { name: 'n1-b' }), buildDevice('n1'), buildDevice('n2')],
  silentMs: 60_000,
  nowMs: Date.parse(since) + 86_400_000,
};

describe('failover: the verdict', () => {
  const late = { nowMs: due.nowMs + 1 };
  const withVolume = (at: string) => {
    const metadata = { name: 'data', annotations: { ...stamp, [replica.replicatedAtAnnotation]: at } };
    return {
      volumesOf: () => [{ apiVersion: '', kind: 'StorageVolume', metadata, spec: { pool: 'local' } }],
    };
  };
  const withSecond = (...own: FenceDevice[]) => ({ devices: [buildDevice('n1'), ...own] });
  const cases: readonly (readonly [string, string | undefined, Partial<FailoverFacts>, ClusterLink?])[] = [
    ['a long silence', 'Fencing', {}],
    ['a short one', 'Waiting', { silentMs: 59_999 }],
    [
      'a fencing that an earlier leader has begun',
      'Waiting',
      { silentMs: 0 },
      buildLink('Unreachable', 'Fencing'),
    ],
    ['one member that answers', 'Armed', {}, buildLink('Degraded')],
    ['a cluster that refuses us', 'Armed', {}, buildLink('Unauthenticated')],
    ['a link without the wish', undefined, {}, { ...buildLink(), spec: {} }],
    ['a leader that names no heir', 'NothingToTakeOver', {}, { ...buildLink(), status: {} }],
    ['a namespace that is gone', 'NothingToTakeOver', { getNamespace: () => undefined }],
    ['one that leads here', 'NothingToTakeOver', { getNamespace: () => buildShop('leader') }],
    ['the standby of a third', 'NothingToTakeOver', { getNamespace: () => buildShop('standby', 'oslo') }],
    ['a device of another cluster', 'NoFenceDevice', withSecond(buildDevice('n2', { cluster: 'oslo' }))],
    ['one that was changed since its try', 'NoFenceDevice', withSecond(buildDevice('n2', { generation: 2 }))],
    ['a whole group', 'Fencing', withSecond(inGroup('a'), inGroup('b'))],
    [
      'a group with an unconfirmed device',
      'NoFenceDevice',
      withSecond(inGroup('a'), inGroup('b'), inGroup('c', 2)),
    ],
    ['a group of one', 'NoFenceDevice', withSecond(inGroup('a'))],
    ['an old replica', 'ReplicasTooOld', late],
    ['a fresh one with an old volume', 'ReplicasTooOld', withVolume('2025-12-01T00:00:00Z')],
    ['a fresh one with a fresh volume', 'Fencing', withVolume(since)],
    ['one that has aged while hosts went off', 'Fencing', late, buildLink('Unreachable', 'Fencing')],
    ['what is no replica', 'ReplicasTooOld', { instancesIn: () => [web, buildInstance('db')] }],
    [
      'one that would not start',
      'Fencing',
      { instancesIn: () => [web, buildInstance('db', { spec: { running: false } })] },
    ],
    ['none that has arrived', 'ReplicasTooOld', { instancesIn: () => [{ ...web, spec: { hold: 'x' } }] }],
  ];
  for (const [what, want, facts, link = buildLink()] of cases) {
    it(`is ${want} for ${what}`, () => {
      const verdict = evaluateFailover(link, { ...due, ...facts });
      assert.deepEqual(
        [verdict?.conditionText.reason, verdict?.takeover !== undefined],
        [want, want === 'Fencing'],
      );
    });
  }

  it('does not treat a replica as stale only because of the demotion', () => {
    const restored = buildInstance('web', { annotations: { [replica.replicatedAtAnnotation]: since } });
    const verdict = evaluateFailover(buildLink(), { ...due, instancesIn: () => [restored] });
    assert.match(
      verdict?.conditionText.message ?? '',
      /shop\/web has not been replicated since .* a standby/,
    );
  });
});

describe('failover: taking over', () => {
  type Act = (device: string, api: MemoryClusterApi) => unknown;
  async function takeOver({ ask, cut }: { readonly ask?: Act; readonly cut?: Act }, facts = due) {
    const link = buildLink();
    const clusterApi = new MemoryClusterApi([link, buildShop()]);
    const off: string[] = [];
    const tools = {
      clusterApi,
      clock: new FakeClock(),
      events: { record: () => undefined },
      async readPower({ metadata }: FenceDevice) {
        await ask?.(metadata.name, clusterApi);
        return off.includes(metadata.name) ? ('off' as const) : ('on' as const);
      },
      async switchOff({ metadata }: FenceDevice) {
        // A host that is switched on again at once must get no yes.
        assert.deepEqual((await reportStartableNamespaces(clusterApi, 'paris', neverAborted)).namespaces, []);
        await cut?.(metadata.name, clusterApi);
        off.push(metadata.name);
      },
    };
    assert.deepEqual(await reportStartableNamespaces(clusterApi, 'paris', neverAborted), estate);
    await runFailover(tools, link, evaluateFailover(link, facts), neverAborted);
    const { status } = (await clusterApi.get(clusterLinks, { name: 'paris' })) ?? {};
    const shop = await clusterApi.get(namespaces, { name: 'shop' });
    const heir = shop?.metadata.annotations?.[failoverTargetAnnotation] ?? '-';
    const { reason } = findCondition(status, failoverCondition) ?? {};
    return `${reason} [${off.toSorted().join()}] ${replica.readReplicaState(shop).mode} ${heir}`;
  }
  const failing = (name: string) => (device: string) => assert.notEqual(device, name);
  const answer: Act = async (device, api) => {
    if (device !== 'n2') return;
    const { status } = (await api.get(clusterLinks, { name: 'paris' })) ?? {};
    const conditions = status?.conditions?.map((one) =>
      one.type === 'Ready' ? buildCondition('Ready') : one,
    );
    await api.mergePatch(
      clusterLinks,
      { name: 'paris' },
      { status: { conditions } },
      { subresource: 'status' },
    );
  };
  const cases = [
    ['promotes when all are off, without an heir', {}, 'Fencing [n1,n2] leader -'],
    ['takes the next device of a member', { cut: failing('n1') }, 'Fencing [n1-b,n2] leader -'],
    ['switches none off if one cannot be', { ask: failing('n2') }, 'FenceFailed [] standby paris'],
    ['promotes nothing while one is on', { cut: failing('n2') }, 'Fencing [n1] standby paris'],
    ['switches none off when one answers meanwhile', { ask: answer }, 'Armed [] standby paris'],
    ['believes an answer more than a device', { cut: answer }, 'Fencing [n1,n2] standby paris'],
  ] as const;
  for (const [what, acts, want] of cases) it(what, async () => assert.equal(await takeOver(acts), want));

  it('needs all fence devices of a group', async () => {
    const facts = { ...due, devices: [buildDevice('n1'), inGroup('a'), inGroup('b')] };
    assert.equal(await takeOver({}, facts), 'Fencing [a,b,n1] leader -');
    assert.equal(await takeOver({ ask: failing('b') }, facts), 'FenceFailed [] standby paris');
    assert.equal(await takeOver({ cut: failing('b') }, facts), 'Fencing [a,n1] standby paris');
  });
});

describe('failover: a fence device for a member of another cluster', () => {
  const withState = (state: 'Active' | 'Unreachable') => ({
    ...buildLink(),
    status: {
      members: [
        { name: 'n1', address: 'n1:1', state },
        { address: 'n2:1', state },
      ],
    },
  });
  const cases = [
    ['is wrong if it says off while that answers', withState('Active'), withState('Active'), /WrongHost/],
    ['is right if the link was only late', withState('Active'), withState('Unreachable'), /Confirmed/],
    ['needs its link', undefined, undefined, /LinkNotFound/],
  ] as const;
  for (const [what, before, after, want] of cases) {
    it(what, async () => {
      const seen = { link: before };
      const deps = {
        getMember: () => undefined,
        isAlive: () => false,
        getLink: () => seen.link,
        listDevices: () => [],
        readPower: () => Promise.resolve('off' as const),
        awaitProbes: () => Promise.resolve(void (seen.link = after)),
      };
      assert.match(await runStep(testFenceDeviceStep, buildDevice('n1'), deps), want);
    });
  }

  const n1 = { name: 'n1', address: 'n1:1', state: 'Active' } as const;
  const strangers = [
    ['says when the other cluster has no such member', [n1], /MemberNotFound.*it has n1/],
    ['waits for one that may be it', [n1, { address: 'n2:1', state: 'Unreachable' }], /MemberOffline/],
    ['waits for the first probe', [], /MemberOffline/],
  ] as const;
  for (const [what, members, want] of strangers) {
    it(what, async () => {
      const deps = {
        getMember: () => undefined,
        isAlive: () => false,
        awaitProbes: () => Promise.resolve(),
        listDevices: () => [],
        getLink: () => ({ ...buildLink(), status: { members: [...members] } }),
        readPower: () => Promise.resolve('on' as const),
      };
      assert.match(await runStep(testFenceDeviceStep, buildDevice('n2', { generation: 2 }), deps), want);
    });
  }
});

describe('failover: a member of the primary cluster', () => {
  const cases = [
    ['starts when its heir knows it and stands by', estate, /^$/],
    ['not when that has taken over', { ...estate, namespaces: [] }, /is not a standby/],
    ['not when that would not switch it off', { ...estate, members: ['n2'] }, /does not know this member/],
    ['not on the word of an earlier release', { member: 'n1' }, /is not a standby/],
  ] as const;
  for (const [what, said, want] of cases) {
    it(what, async () => {
      const check = createFailoverCheck(() => Promise.resolve(said), 'n1', new FakeClock());
      assert.match((await check(buildShop('leader'))) ?? '', want);
    });
  }

  it('needs one confirmation from the failover target, which stays valid if the target becomes unreachable', async () => {
    const clock = new FakeClock();
    const answers = [undefined, estate];
    const ask = () => Promise.resolve(answers.shift()).then((said) => said ?? assert.fail('cut'));
    const check = createFailoverCheck(ask, 'n1', clock);
    const seen = [];
    for (const ms of [0, 9_000, 1_000, 60_000]) {
      await clock.advance(ms);
      seen.push((await check(buildShop('leader')))?.includes('is unreachable'));
    }
    assert.deepEqual(seen, [true, true, undefined, undefined]);
  });

  it('is not silently dropped from an oversized member list: the entire failover scope is ignored', () => {
    const members = Array.from({ length: 101 }, (_, index) => `n${index}`);
    assert.deepEqual(parseFailoverScope({ ...estate, members }), { namespaces: [], members: [] });
  });
});
