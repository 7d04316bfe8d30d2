import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { root } from '../../../../scripts/root.ts';
import type { Member } from '../../../../src/api/generated/member.ts';
import {
  checkedSysctls,
  checkHostSettings,
  type HostSettings,
} from '../../../../src/base/host-checks/check-host-settings.ts';
import { evaluateHostChecks } from '../../../../src/cli/doctor/evaluate-host-checks.ts';
import { buildCondition, buildMember } from '../../../support/build-objects.ts';

const sound: HostSettings = {
  sysctls: new Map(),
  missingModules: [],
  kernel: '6.12',
  shutdownUnit: 'active',
  lxcfs: { directory: '/var/lib/lxcfs', isRunning: true },
};
const noLxcfs = { lxcfs: { ...sound.lxcfs, isRunning: false } };

function listProblems(
  change: Partial<HostSettings>,
  members: readonly Member[] = [],
  instanceCount = 0,
): string {
  const local = checkHostSettings({ ...sound, ...change }, instanceCount);
  return evaluateHostChecks({ local, ownName: 'n1', members })
    .filter(({ state }) => state !== 'good')
    .map(({ state, subject, message }) => `${state} ${subject}: ${message}`)
    .join('\n');
}

const reportLxcfs = (name: string, status: 'False' | 'True'): Member =>
  buildMember(name, {
    status: { conditions: [buildCondition('LxcfsRunning', { status, message: 'dead' })] },
  });

describe('cli/doctor: host checks', () => {
  const cases: readonly (readonly [string, Partial<HostSettings>, RegExp])[] = [
    ['a sound host', {}, /^$/],
    [
      'the default inotify limit',
      { sysctls: new Map([['fs.inotify.max_user_instances', 128]]) },
      /^warning sysctls: .*max_user_instances = 128$/,
    ],
    ['a required module', { missingModules: ['veth'] }, /^warning modules: kernel 6.12 cannot load veth$/],
    ['an optional module', { missingModules: ['tpm_vtpm_proxy'] }, /^$/],
    [
      "Ubuntu's restriction",
      { sysctls: new Map([['kernel.apparmor_restrict_unprivileged_userns', 1]]) },
      /^warning AppArmor: .*_userns$/,
    ],
    [
      'that restriction switched off',
      { sysctls: new Map([['kernel.apparmor_restrict_unprivileged_userns', 0]]) },
      /^$/,
    ],
    ['an inactive unit', { shutdownUnit: 'inactive' }, /^warning shutdown: .*not active.*$/],
    ['a host without the package', { shutdownUnit: 'absent' }, /^$/],
    ['no lxcfs', noLxcfs, /^warning lxcfs: .*free and uptime.*$/],
  ];
  for (const [name, change, expected] of cases)
    it(`evaluates ${name}`, () => assert.match(listProblems(change), expected));

  it('needs higher limits for more instances', () => {
    const sysctls = new Map([['kernel.keys.maxkeys', 200]]);
    assert.equal(listProblems({ sysctls }, [], 10), '');
    assert.match(listProblems({ sysctls }, [], 300), /maxkeys = 200/);
  });

  it("is satisfied with the package's values for 2,000 instances", async () => {
    const text = await readFile(path.join(root, 'packaging/sysctl.conf'), 'utf8');
    const sysctls = new Map(
      [...text.matchAll(/^(\S+) = (\d+)$/gm)].map(([, name = '', value]) => [name, Number(value)]),
    );
    assert.deepEqual([...sysctls.keys()], checkedSysctls.slice(0, sysctls.size));
    assert.equal(listProblems({ sysctls }, [], 2_000), '');
  });

  it('does not report a missing lxcfs if the members report that they have their own', () => {
    assert.equal(listProblems({ ...noLxcfs, shutdownUnit: 'absent' }, [reportLxcfs('n1', 'True')]), '');
  });

  it('names the other members that have a problem in one finding', () => {
    const members = ['n1', 'n2', 'n3'].map((name) => reportLxcfs(name, 'False'));
    assert.equal(listProblems({}, members), 'warning lxcfs: on n2, n3: dead');
  });
});
