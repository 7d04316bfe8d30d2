import assert from 'node:assert/strict';
import type { NetworkForward } from '../../../../src/api/generated/network-forward.ts';
import { forceStopAnnotations } from '../../../../src/api/instance/force-stop.ts';
import type { KubernetesObject } from '../../../../src/api/meta.ts';
import { ConnectionDrainer } from '../../../../src/hostagent/instance/drain/drains.ts';
import { findGraceMs } from '../../../../src/hostagent/instance/drain/plan-drain.ts';
import type { InstanceObservation } from '../../../../src/hostagent/instance/driver.ts';
import type { Informer } from '../../../../src/runtime/informer.ts';
import { buildCondition, buildNetwork } from '../../../support/build-objects.ts';
import { buildRunning } from '../../../support/controllers/maintenance-world.ts';
import { FakeClock } from '../../../support/fake-clock.ts';
import { buildForward } from '../../../support/policy/cast.ts';

type Status = NonNullable<NetworkForward['status']>;

const web = buildRunning('web');
const observed = {
  name: 'default_web',
  state: 'Running',
  startedAtMs: 1,
  isFrozen: false,
} as InstanceObservation; // all that is read
const network = buildNetwork('lan', {
  spec: { grants: [{ instances: ['*'], listenAddresses: ['192.0.2.0/24'] }] },
});
const serving: Status = { targets: [{ instance: 'web', address: '10.0.0.2', member: 'a' }] };
const removed: Status = {
  draining: [{ instance: 'web', address: '10.0.0.2', revision: 2 }],
  members: ['a', 'b'],
};

const socket = (port: string, state: string, peer = '0300000A') =>
  `  1: 0200000A:${port} ${peer}:9C40 ${state} 0:0\n`;
const open = socket('0050', '01');

function forwardWith(status: Status, spec: Partial<NetworkForward['spec']> = {}): NetworkForward {
  const base = {
    network: 'lan',
    listenAddress: '192.0.2.1',
    targets: [{ instance: 'web' }],
    ports: [{ port: 80 }],
  };
  return {
    ...buildForward('default/www', { ...base, ...spec }),
    status: { conditions: [buildCondition('Accepted')], ...status },
  };
}

function cacheOf<T extends KubernetesObject>(get: () => T): Informer<T> {
  return {
    start: () => undefined,
    synced: Promise.resolve(),
    subscribe: () => () => undefined,
    get,
    list: () => [get()],
  };
}

async function setUp(status: Status) {
  const world = { status, observed, sockets: open, events: [] as string[] };
  const clock = new FakeClock();
  const drains = new ConnectionDrainer({
    clock,
    events: { record: (_about, _type, reason, message) => void world.events.push(`${reason}: ${message}`) },
    driver: { readTcpSockets: () => Promise.resolve(world.sockets) },
    forwards: cacheOf(() => forwardWith(world.status)),
    networks: cacheOf(() => network),
  });
  await clock.advance(0);
  return {
    world,
    clock,
    drains,
    wait: async (instance = web) => (await drains.wait(instance, world.observed))?.message ?? 'stop',
  };
}

describe('hostagent/instance/drain', () => {
  it('waits for the controller, then for every member, then for open connections', async () => {
    const { world, wait } = await setUp(serving);
    assert.match(await wait(), /every member/);
    world.status = { ...removed, acknowledged: { a: 2, b: 1 } };
    assert.match(await wait(), /every member/);
    world.status = { ...removed, acknowledged: { a: 2, b: 3 } };
    assert.match(await wait(), /up to 10 s for open connections/);
    world.sockets = '';
    assert.deepEqual([await wait(), world.events], ['stop', []]);
  });

  it('gives up on a slow member after 10 s, and on connections after the grace period', async () => {
    const { world, clock, wait } = await setUp({ ...removed, acknowledged: { a: 2 } });
    const after = async (ms: number) => clock.advance(ms).then(() => wait());
    await wait();
    assert.match(await after(9_999), /every member/);
    assert.match(await after(1), /open connections/);
    assert.match(await after(9_999), /open connections/);
    assert.equal(await after(1), 'stop');
    assert.match(
      world.events.join('\n'),
      /^DrainTimedOut: its removal from forward www on b was.*\nDrainExpired: .*$/,
    );
  });

  it('keeps its deadline when the instance reboots', async () => {
    const { world, clock, drains, wait } = await setUp({ ...removed, acknowledged: { a: 2, b: 2 } });
    await wait();
    await clock.advance(10_000);
    drains.forget(observed.name, { ...observed, state: 'Changing' });
    world.observed = { ...observed, startedAtMs: 9_000 };
    assert.equal(await wait(), 'stop');
    drains.forget(observed.name, { ...observed, state: 'Stopped' });
    assert.match(await wait(), /open connections/);
  });

  it('waits for no acknowledgement where the controller requests none', async () => {
    const { world, wait } = await setUp(serving);
    await wait();
    world.status = { targets: [] };
    assert.match(await wait(), /open connections/);
  });

  it('does not delay a forced stop, or an instance behind no forward', async () => {
    const { wait } = await setUp(serving);
    assert.equal(await wait(buildRunning('web', { annotations: forceStopAnnotations(web.status) })), 'stop');
    assert.equal(await wait(buildRunning('db')), 'stop');
  });

  for (const [name, spec, sockets, wantMs] of [
    ['an established connection', { drainSeconds: 30 }, open, 30_000],
    ['unsent data after a close', {}, socket('0050', '04'), 10_000],
    [
      'listeners and ended connections',
      {},
      socket('0050', '0A') + socket('0050', '05') + socket('0050', '06'),
      0,
    ],
    ['a connection from the instance itself', {}, socket('0050', '01', '0200000A'), 0],
    ['another port', {}, socket('0016', '01'), 0],
    ['the target port', { ports: [{ port: 443, targetPort: 80 }] }, open, 10_000],
    ['all ports, and an outgoing connection', { ports: undefined }, open, 0],
    ['all ports, and an incoming connection', { ports: undefined }, open + socket('0050', '0A'), 10_000],
    ['unknown sockets', {}, undefined, 10_000],
    ['unknown sockets, and only UDP', { ports: [{ port: 53, protocol: 'UDP' }] }, undefined, 0],
  ] satisfies [string, Partial<NetworkForward['spec']>, string | undefined, number][]) {
    it(`grants ${wantMs} ms for ${name}`, () =>
      assert.equal(findGraceMs([forwardWith({}, spec)], sockets), wantMs));
  }
});
