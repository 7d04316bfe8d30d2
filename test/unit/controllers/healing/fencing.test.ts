import assert from 'node:assert/strict';
import type { FenceDevice } from '../../../../src/api/generated/fence-device.ts';
import { createFenceAgents } from '../../../../src/controllers/healing/fence-agents.ts';
import { createPowerFencer } from '../../../../src/controllers/healing/power-fencer.ts';
import { testFenceDeviceStep } from '../../../../src/reconcilers/healing/fence-device.ts';
import { buildCondition, buildMember, neverAborted, runStep } from '../../../support/build-objects.ts';
import { MemoryClusterApi } from '../../../support/controllers/memory-cluster-api.ts';
import { FakeClock } from '../../../support/fake-clock.ts';

const lost = buildMember('a', { status: { conditions: [buildCondition('Online', { status: 'False' })] } });
const secret = {
  apiVersion: 'v1',
  kind: 'Secret',
  metadata: { name: 'bmc', namespace: 'muster-system' },
  data: { password: btoa('hunter2\n') },
};

/** Confirmed at generation 1. The option `plug` says how it behaves. */
function buildDevice(plug: string, generation = 1) {
  return {
    apiVersion: '',
    kind: 'FenceDevice',
    metadata: { name: plug, generation },
    spec: { member: 'a', agent: 'fence_x', secretName: 'bmc', options: { plug } },
    status: { conditions: [buildCondition('Ready', { observedGeneration: 1 })] },
  };
}

function inGroup(plug: string, group = 'power', generation = 1) {
  const device = buildDevice(plug, generation);
  return { ...device, spec: { ...device.spec, group } };
}

function openHost(member = lost) {
  const power = { isOn: true };
  const clusterApi = new MemoryClusterApi([member, secret]);
  const agents = createFenceAgents(clusterApi, (_program, input) => {
    if (input.includes('plug=broken')) return Promise.resolve({ exitCode: 1, stderr: input });
    if (input.endsWith('action=status\n'))
      return Promise.resolve({ exitCode: power.isOn && !input.includes('plug=other') ? 0 : 2, stderr: '' });
    if (input.includes('plug=good\npassword=hunter2\n')) power.isOn = false;
    return Promise.resolve({ exitCode: 0, stderr: '' });
  });
  return { power, clusterApi, ...agents };
}

const unlinked = { getLink: () => undefined, listDevices: () => [], awaitProbes: () => Promise.resolve() };

describe('controllers/healing: confirming a fence device', () => {
  const cases = [
    ['one that says on', buildDevice('good'), true, /^settled: Confirmed/],
    ['one that is wired to another host', buildDevice('other'), true, /WrongHost/],
    [
      'one that fails, without its password',
      buildDevice('broken'),
      true,
      /AgentFailed.*password=\*\*\* action/,
    ],
    [
      'one that smuggles in an action',
      buildDevice('good\naction=off'),
      true,
      /AgentFailed.*"plug" is refused/,
    ],
    ['one that is alone in its group', inGroup('good'), true, /GroupIncomplete/],
    ['one whose member has failed since', buildDevice('other'), false, /^settled: Confirmed/],
    ['one that was changed during the outage', buildDevice('good', 2), false, /MemberOffline/],
  ] as const;
  for (const [name, device, isAlive, want] of cases) {
    it(`evaluates ${name}`, async () => {
      assert.match(
        await runStep(testFenceDeviceStep, device, {
          ...openHost(),
          ...unlinked,
          getMember: () => lost,
          isAlive: () => isAlive,
        }),
        want,
      );
    });
  }
});

describe('controllers/healing/power-fencer', () => {
  async function cut(devices: readonly FenceDevice[], host = openHost()): Promise<string> {
    const deps = {
      ...host,
      clock: new FakeClock(),
      events: { record: () => undefined },
      devicesOf: () => devices,
    };
    const cuts = createPowerFencer(deps, neverAborted);
    cuts.ensure(lost);
    await new Promise(setImmediate);
    return `${host.power.isOn ? 'on' : 'off'} ${JSON.stringify(cuts.ensure(lost))}`;
  }

  it('tries the next fence device when a device fails', async () => {
    assert.equal(await cut([buildDevice('broken'), buildDevice('good')]), 'off {"switchedOffBy":"good"}');
  });

  it('does not trust a device that accepts the command without confirming it', async () => {
    assert.match(await cut([buildDevice('lazy')]), /^on {"problem.*still on/);
  });

  it('uses no device that is not confirmed', async () => {
    assert.match(await cut([buildDevice('good', 2)]), /^on .*not confirmed/);
  });

  it('does not fence a member that is back', async () => {
    assert.equal(await cut([buildDevice('good')], openHost(buildMember('a'))), 'on {}');
  });
});

describe('controllers/healing: a group of fence devices', () => {
  /** Each device is an outlet of its own. Returns the outlets that are off, and the result. */
  async function cut(devices: readonly FenceDevice[]): Promise<string> {
    const off = new Set<string>();
    const clusterApi = new MemoryClusterApi([lost, secret]);
    const agents = createFenceAgents(clusterApi, (_program, input) => {
      const plug = /plug=(.*)/.exec(input)?.[1] ?? '';
      if (plug.endsWith('broken')) return Promise.resolve({ exitCode: 1, stderr: 'no answer' });
      if (input.endsWith('action=status\n'))
        return Promise.resolve({ exitCode: off.has(plug) ? 2 : 0, stderr: '' });
      off.delete('a-bouncing');
      off.add(plug);
      return Promise.resolve({ exitCode: 0, stderr: '' });
    });
    const tools = { clusterApi, clock: new FakeClock(), events: { record: () => undefined } };
    const cuts = createPowerFencer({ ...agents, ...tools, devicesOf: () => devices }, neverAborted);
    cuts.ensure(lost);
    await new Promise(setImmediate);
    const { switchedOffBy, problem } = cuts.ensure(lost);
    return `[${[...off].join()}] ${switchedOffBy ?? `no: ${problem ?? ''}`}`;
  }

  const cases = [
    ['switches all off', [inGroup('a'), inGroup('b'), buildDevice('c')], /^\[a,b\] a, b$/],
    ['keeps devices without a group as alternatives', [buildDevice('a'), buildDevice('b')], /^\[a\] a$/],
    ['is no proof when one fails', [inGroup('a'), inGroup('broken')], /^\[a\] no: fence device broken: /],
    [
      'is no proof when one is on again',
      [inGroup('a-bouncing'), inGroup('b')],
      /no: .*a-bouncing: it is on again/,
    ],
    [
      'is not used when one is unconfirmed',
      [inGroup('a'), inGroup('b', 'power', 2)],
      /^\[\] no: .*b: .*not confirmed/,
    ],
    [
      'is not used when its name is misspelt',
      [inGroup('a'), inGroup('b', 'pwoer')],
      /^\[\] no: .*no other device/,
    ],
    ['gives way to the next device', [inGroup('a'), buildDevice('c'), inGroup('d-broken')], /^\[a,c\] c$/],
    [
      'gives way to the next group',
      [inGroup('a-broken'), inGroup('b', 'other'), inGroup('c'), inGroup('d', 'other')],
      /^\[b,d\] b, d$/,
    ],
  ] as const;
  for (const [name, devices, want] of cases) it(name, async () => assert.match(await cut(devices), want));

  it('is confirmed only if a second device of the group fences the same member', async () => {
    const evaluate = (member: string): Promise<string> => {
      const partner = { ...inGroup('b'), spec: { ...inGroup('b').spec, member } };
      const world = {
        getMember: () => lost,
        isAlive: () => true,
        listDevices: () => [inGroup('good'), partner],
      };
      return runStep(testFenceDeviceStep, inGroup('good'), { ...openHost(), ...unlinked, ...world });
    };
    assert.match(await evaluate('a'), /Confirmed/);
    assert.match(await evaluate('z'), /GroupIncomplete/);
  });
});
