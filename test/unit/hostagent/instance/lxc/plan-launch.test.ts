import assert from 'node:assert/strict';
import type { InstanceApplication } from '../../../../../src/api/generated/instance.ts';
import { parseOciImageConfig } from '../../../../../src/api/instance/application.ts';
import {
  formatLauncherInput,
  planLaunch,
  type LaunchConfig,
} from '../../../../../src/hostagent/instance/lxc/application/plan-launch.ts';

const image = parseOciImageConfig({
  Entrypoint: ['entry'],
  Cmd: ['serve'],
  User: 'web:logs',
  WorkingDir: 'srv',
  Env: ['PATH=/opt', 'A=b=c', 'B=image', 'broken'],
  StopSignal: 'quit',
});
const plain = { hostname: 'web', environment: { B: 'own' } };

describe('hostagent/instance/lxc: planLaunch', () => {
  const usual: LaunchConfig = {
    words: ['entry', 'serve'],
    directory: '/srv',
    user: 'web',
    group: 'logs',
    stopSignal: 3,
    environment: { PATH: '/opt', HOSTNAME: 'web', A: 'b=c', B: 'own' },
  };
  const cases: readonly (readonly [InstanceApplication, Partial<LaunchConfig>])[] = [
    [{}, {}],
    [{ args: ['other'] }, { words: ['entry', 'other'] }],
    [{ command: ['sh'] }, { words: ['sh'] }],
    [{ command: [], args: ['sh'] }, { words: ['sh'] }],
    [{ user: '7' }, { user: '7', group: undefined }],
    [
      { group: '8', workingDir: '/' },
      { group: '8', directory: '/' },
    ],
    [{ stopSignal: 'SIGRTMIN+3' }, { stopSignal: 37 }],
    [{ stopSignal: '9' }, { stopSignal: 9 }],
  ];
  for (const [application, change] of cases) {
    it(`applies ${JSON.stringify(application)} over the image's settings`, () =>
      assert.deepEqual(planLaunch(image, { ...plain, application }), { ...usual, ...change }));
  }

  it('runs the init of a system image, unless the instance names a command', () => {
    assert.equal(planLaunch(undefined, plain), undefined);
    assert.deepEqual(planLaunch(undefined, { ...plain, application: { command: ['sh'] } })?.words, ['sh']);
  });

  it('passes on the hostname, additionalGroups, readOnlyRoot and noNewPrivileges settings', () => {
    const application = {
      hostname: 'www',
      additionalGroups: ['44'],
      readOnlyRoot: true,
      noNewPrivileges: true,
    };
    const launch = planLaunch(image, { ...plain, application }) ?? usual;
    const orders = formatLauncherInput(launch, [], []).split('\0');
    for (const order of ['hwww', 'eHOSTNAME=www', 'G44', 'r', 'p']) assert(orders.includes(order), order);
  });

  it('drops capabilities as Docker does', () => {
    const dropped = (capabilities: InstanceApplication['capabilities']): readonly string[] =>
      formatLauncherInput({ ...usual, capabilities }, [], []).match(/(?<=\0c)\d+/g) ?? [];
    assert.deepEqual(dropped({ add: ['NET_ADMIN'] }), []);
    assert.deepEqual(dropped({ add: ['KILL'], drop: ['KILL', 'NET_RAW'] }), ['13']);
    assert.deepEqual(dropped({ add: ['ALL'], drop: ['ALL', 'SYS_ADMIN'] }), ['21']);
    const allButOne = dropped({ add: ['NET_ADMIN'], drop: ['ALL'] });
    assert.deepEqual([allButOne.length, allButOne.includes('12')], [40, false]);
  });

  it('refuses what cannot be started', () => {
    assert.throws(() => planLaunch(parseOciImageConfig({ Cmd: null }), plain), /has no command/);
    assert.throws(() => planLaunch({ ...image, stopSignal: '1\nlxc.hook' }, plain), /is not a signal/);
    assert.throws(() => parseOciImageConfig({ User: 0 }), /User is not a string/);
    assert.throws(() => formatLauncherInput({ ...usual, words: ['a\0u0'] }, [], []), /NUL/);
  });
});
