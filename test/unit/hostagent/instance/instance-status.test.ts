import assert from 'node:assert/strict';
import type { Instance } from '../../../../src/api/generated/instance.ts';
import type { Network } from '../../../../src/api/generated/network.ts';
import type { ResolvedNic } from '../../../../src/hostagent/device/driver.ts';
import type { InstanceObservation, RuntimeSpec } from '../../../../src/hostagent/instance/driver.ts';
import {
  addressRecheckMs,
  reportInstance,
  writeRunStatus,
  type InstanceFacts,
} from '../../../../src/hostagent/instance/status/instance-status.ts';

const prepared = { status: 'True', reason: 'Prepared', message: '' } as const;
const network: Network = {
  apiVersion: 'muster.dev/v1alpha1',
  kind: 'Network',
  metadata: { name: 'muster0' },
  spec: { type: 'bridge' },
  status: { ipv4Address: '10.5.0.1/24' },
};
const nic: ResolvedNic = {
  type: 'nic',
  network,
  spec: { type: 'nic', id: 'mv1', name: 'eth0', bridge: 'muster0', hwaddr: '00:16:3e:00:00:01' },
  host: { id: 'mv1', hwaddr: '00:16:3e:00:00:01', isUnfiltered: false },
};
const runsWith: RuntimeSpec = {
  name: 'default_web',
  uid: 'u',
  epoch: 1,
  hostname: 'web',
  rootfs: '/',
  environment: {},
  limits: {},
  devices: [nic.spec],
};
const inet = { interface: 'eth0', family: 'inet', address: '10.5.0.9' } as const;
const former = { ...inet, address: '10.4.0.9' };
const inet6 = { interface: 'eth0', family: 'inet6', address: 'fd42::9' } as const;

function observe(state: InstanceObservation['state']): InstanceObservation {
  const startedAtMs = Date.parse('2026-01-01T00:00:00Z');
  return { name: 'default_web', uid: 'u', epoch: 1, state, isFrozen: false, pid: 42, startedAtMs };
}

function facts(more: Partial<InstanceFacts>): InstanceFacts {
  return { wantsRunning: true, prepared, observed: undefined, addresses: [], nics: [nic], ...more };
}

describe('hostagent/instance/status/instance-status', () => {
  it('reports hung firmware, and not the missing address that follows from it', () => {
    const observed = { ...observe('Running'), runsWith, isFirmwareHung: true } as const;
    const unready = { reason: 'FirmwareHung', message: '' };
    assert.equal(reportInstance(facts({ observed, unready })).ready.reason, 'FirmwareHung');
  });

  it('reports what to do about a changed subnet', () => {
    const say = (one: ResolvedNic) =>
      reportInstance(facts({ observed: observe('Running'), addresses: [former], nics: [one] })).ready;
    assert.equal(
      say(nic).message,
      'eth0 is cut off: 10.4.0.9 is outside 10.5.0.0/24, the subnet of network muster0; restart the instance',
    );
    assert.equal(say(nic).isStalled, true);
    assert.match(
      say({ ...nic, host: { ...nic.host, ipv4Address: former.address } }).message,
      /remove its reserved address/,
    );
  });

  const cases: readonly {
    readonly name: string;
    readonly facts: InstanceFacts;
    readonly want: readonly string[];
  }[] = [
    {
      name: 'runs with an address',
      facts: facts({ observed: observe('Running'), addresses: [inet] }),
      want: ['Running', 'True Running', 'True Ready'],
    },
    {
      name: 'runs and waits for its address',
      facts: facts({ observed: observe('Running'), addresses: [inet6] }),
      want: ['Running', 'True Running', 'False NoAddress'],
    },
    {
      name: 'is cut off by a changed subnet',
      facts: facts({ observed: observe('Running'), addresses: [former, inet6] }),
      want: ['Running', 'True Running', 'False AddressOutside'],
    },
    {
      name: 'may have further addresses outside the subnet',
      facts: facts({ observed: observe('Running'), addresses: [former, inet] }),
      want: ['Running', 'True Running', 'True Ready'],
    },
    {
      name: 'may have any address on an unfiltered NIC',
      facts: facts({
        observed: observe('Running'),
        addresses: [former],
        nics: [{ ...nic, host: { ...nic.host, isUnfiltered: true } }],
      }),
      want: ['Running', 'True Running', 'True Ready'],
    },
    {
      name: 'needs no address without a network',
      facts: facts({ observed: observe('Running'), nics: [] }),
      want: ['Running', 'True Running', 'True Ready'],
    },
    {
      name: 'is frozen as wanted, perhaps before it got an address',
      facts: facts({ wantsFrozen: true, observed: { ...observe('Running'), isFrozen: true } }),
      want: ['Frozen', 'True Frozen', 'True Frozen'],
    },
    {
      name: 'is paused although nobody wants that',
      facts: facts({ observed: { ...observe('Running'), isFrozen: true } }),
      want: ['Frozen', 'True Frozen', 'False Frozen'],
    },
    {
      name: 'is being stopped',
      facts: facts({
        wantsRunning: false,
        observed: observe('Running'),
        wait: { reason: 'Stopping', message: '' },
      }),
      want: ['Stopping', 'True Stopping', 'False Stopping'],
    },
    {
      name: 'is stopped as wanted',
      facts: facts({ wantsRunning: false, observed: observe('Stopped') }),
      want: ['Stopped', 'False Stopped', 'True Stopped'],
    },
    {
      name: 'ended by itself too often',
      facts: facts({ observed: observe('Stopped'), wait: { reason: 'BackingOff', message: '' } }),
      want: ['Error', 'False BackingOff', 'False BackingOff'],
    },
    {
      name: 'could not be started',
      facts: facts({ observed: observe('Stopped'), failure: 'no init' }),
      want: ['Error', 'False Failed', 'False Failed'],
    },
    {
      name: 'goes on running when a look fails',
      facts: facts({ observed: observe('Running'), addresses: [inet], failure: 'no pool' }),
      want: ['Running', 'True Running', 'False Failed'],
    },
    {
      name: 'waits for what it needs',
      facts: facts({ prepared: { status: 'False', reason: 'ImageNotHere', message: '' } }),
      want: ['Pending', 'False NotStarted', 'False ImageNotHere'],
    },
    {
      name: 'is between start and running',
      facts: facts({ observed: observe('Changing'), wait: { reason: 'Changing', message: '' } }),
      want: ['Starting', 'False Changing', 'False Changing'],
    },
  ];
  for (const { name, facts: given, want } of cases) {
    it(name, () => {
      const { state, running, ready } = reportInstance(given);
      const short = [running, ready].map(({ status, reason }) => `${status} ${reason}`);
      assert.deepEqual([state, ...short], want);
    });
  }

  it('reports what blocks a change while the instance keeps running unchanged', () => {
    const refusal = { reason: 'ProfileNotFound', message: 'profile "x" does not exist' };
    const { ready } = reportInstance(facts({ observed: observe('Running'), nics: [], refusal }));
    assert.deepEqual(ready, {
      status: 'False',
      reason: 'ProfileNotFound',
      message: 'unchanged: profile "x" does not exist',
      isStalled: true,
    });
  });

  it('waits for no address on an interface that is not plugged in yet', () => {
    const message = 'takes effect at the next start: environment';
    const { ready } = reportInstance(
      facts({
        prepared: { status: 'True', reason: 'RestartNeeded', message },
        observed: { ...observe('Running'), runsWith },
        addresses: [inet],
        nics: [nic, { ...nic, spec: { ...nic.spec, id: 'mv2', name: 'eth1' } }],
      }),
    );
    assert.deepEqual([ready.status, ready.message], ['True', message]);
  });

  it('reports the PID, start time and addresses of a running instance, IPv4 first', () => {
    const status = {};
    writeRunStatus(status, facts({ observed: observe('Running'), addresses: [inet6, inet] }));
    assert.deepEqual(status, {
      pid: 42,
      runsWith: undefined,
      startedAt: '2026-01-01T00:00:00Z',
      addresses: [
        { ...inet, network: 'muster0' },
        { ...inet6, network: 'muster0' },
      ],
    });
  });

  it('reports a bounded number of addresses, those of managed networks first', () => {
    const status: NonNullable<Instance['status']> = {};
    const invented = Array.from({ length: 5_000 }, (_, index) => ({
      interface: 'dummy0',
      family: 'inet' as const,
      address: `10.0.${index >> 8}.${index & 255}`,
    }));
    writeRunStatus(status, facts({ observed: observe('Running'), addresses: [...invented, inet, inet6] }));
    assert.equal(status.addresses?.length, 32);
    assert.deepEqual(
      status.addresses.filter(({ network: name }) => name === 'muster0').map(({ address }) => address),
      [inet.address, inet6.address],
    );
  });

  it('clears the PID, start time and addresses when it is not running', () => {
    const status = { pid: 42, startedAt: 'x', addresses: [inet] };
    writeRunStatus(status, facts({ observed: observe('Stopped') }));
    assert.deepEqual(status, {
      pid: undefined,
      runsWith: undefined,
      startedAt: undefined,
      addresses: undefined,
    });
  });
});

describe('hostagent/instance/status/instance-status addressRecheckMs', () => {
  const startedAtMs = Date.parse('2026-01-01T00:00:00Z');
  const cases = [
    { name: 'soon after the start', afterMs: 1_000, addresses: [], want: 300 },
    { name: 'more rarely after a minute', afterMs: 60_000, addresses: [], want: 6_000 },
    { name: 'seldom when none comes', afterMs: 3_600_000, addresses: [], want: 30_000 },
    { name: 'seldom once it has one', afterMs: 1_000, addresses: [inet], want: 30_000 },
    {
      name: 'soon, although the kernel reports it',
      afterMs: 1_000,
      addresses: [],
      isPolled: false,
      want: 300,
    },
    {
      name: 'hardly ever if the kernel reports changes',
      afterMs: 1_000,
      addresses: [inet],
      isPolled: false,
      want: 120_000,
    },
  ];
  for (const { name, afterMs, addresses, isPolled = true, want } of cases) {
    it(`rechecks the instance's address ${name}`, () => {
      const seen = facts({ observed: observe('Running'), addresses });
      assert.equal(addressRecheckMs(seen, startedAtMs + afterMs, isPolled), want);
    });
  }
});
