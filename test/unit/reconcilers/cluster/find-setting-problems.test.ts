import assert from 'node:assert/strict';
import { settingsCondition, withSettingProblems } from '../../../../src/api/cluster/settings-applied.ts';
import type { Cluster, ClusterSpec } from '../../../../src/api/generated/cluster.ts';
import type { Member } from '../../../../src/api/generated/member.ts';
import { judgeHealth } from '../../../../src/api/judge-health.ts';
import { musterApiVersion as apiVersion, type Condition } from '../../../../src/api/meta.ts';
import { compilePlacementExpression } from '../../../../src/apiserver/cel/placement-expression.ts';
import { evaluateSettings } from '../../../../src/cli/doctor/evaluate-settings.ts';
import { findSettingProblems } from '../../../../src/reconcilers/cluster/find-setting-problems.ts';
import {
  findCpuProblems,
  findMemberSettingProblems,
} from '../../../../src/reconcilers/member/find-setting-problems.ts';

const say = (type: string, status: Condition['status'], reason: string): Condition => ({
  type,
  status,
  reason,
  message: reason,
  lastTransitionTime: '2026-01-01T00:00:00Z',
});
const online = say('Online', 'True', 'Online');

function buildMember(name: string, conditions: Condition[], spec: Partial<Member['spec']> = {}): Member {
  const status = { state: 'Online' as const, conditions, capacity: { cpus: 4, memoryBytes: 2 ** 33 } };
  return {
    apiVersion,
    kind: 'Member',
    metadata: { name },
    spec: { address: `${name}:8443`, ...spec },
    status,
  };
}

const buildCluster = (spec: ClusterSpec): Cluster => ({
  apiVersion,
  kind: 'Cluster',
  metadata: { name: 'cluster' },
  spec,
});
const filter = (expression: string): ClusterSpec => ({ placement: { filters: [{ name: 'f', expression }] } });
const virtual = { virtualAddress: { address: '10.0.0.9' } };
const noInterface = [online, say('VirtualAddress', 'False', 'NoInterface')];

describe('reconcilers: settings that do not work', () => {
  const cases: readonly { name: string; spec?: ClusterSpec; said?: Condition[][]; want: string[] }[] = [
    { name: 'accepts the default number of voters in a smaller cluster', spec: { maxVoters: 3 }, want: [] },
    { name: 'reports more voters than members', spec: { maxVoters: 5 }, want: ['TooFewMembers'] },
    { name: 'accepts tokens that never expire', spec: { joinTokenExpiry: '' }, want: [] },
    {
      name: 'reports an endless token expiry',
      spec: { joinTokenExpiry: '999999999y' },
      want: ['InvalidValue'],
    },
    {
      name: 'reports grants that nothing can match',
      spec: {
        hostAccess: [
          { instances: ['*'], uids: ['9-1', '1-9'], addresses: ['80', 'unix:/run/a', 'tcp:[::]:80'] },
        ],
      },
      want: ['InvalidValue', 'InvalidValue'],
    },
    { name: 'accepts a filter that one member passes', spec: filter('member.name == "n2"'), want: [] },
    { name: 'reports a filter that none passes', spec: filter('member.cpus > 64'), want: ['NoMemberPasses'] },
    {
      name: 'reports a filter that always fails',
      spec: filter('member.labels["a"] == ""'),
      want: ['ExpressionFails'],
    },
    { name: 'leaves a filter of instances to them', spec: filter('instance.labels["a"] == "b"'), want: [] },
    {
      name: 'reports a missing group',
      spec: { cpuBaselines: [{ model: 'EPYC', clusterGroup: 'x' }] },
      want: ['ClusterGroupNotFound'],
    },
    {
      name: 'accepts a virtual address that one member holds',
      spec: virtual,
      said: [noInterface, [online, say('VirtualAddress', 'True', 'Held')]],
      want: [],
    },
    {
      name: 'reports a virtual address that none can hold',
      spec: virtual,
      said: [noInterface, noInterface],
      want: ['NoInterface'],
    },
    {
      name: "repeats a member's report",
      said: [[online, say('ZoneServerUp', 'False', 'PortInUse')]],
      want: ['PortInUse'],
    },
    {
      name: 'ignores the report of an offline member',
      said: [[say('ZoneServerUp', 'False', 'PortInUse')]],
      want: [],
    },
    {
      name: "ignores a member's own addresses",
      said: [[online, say('Listening', 'False', 'CannotListen')]],
      want: [],
    },
  ];
  for (const { name, spec = {}, said = [[online], [online]], want } of cases) {
    it(name, () => {
      const members = said.map((conditions, index) => buildMember(`n${index + 1}`, conditions));
      const facts = {
        members,
        hasGroup: () => false,
        compile: compilePlacementExpression,
        probed: [],
        unheldMs: 0,
        nowMs: 0,
      };
      assert.deepEqual(
        findSettingProblems(buildCluster(spec), facts).map(({ reason }) => reason),
        want,
      );
    });
  }

  it("reports what a member's host lacks", () => {
    const member = buildMember('n1', [], {
      groups: ['x'],
      ovn: { tunnelAddress: '10.0.0.9' },
      watchdog: '/dev/watchdog',
    });
    const find = (has: boolean): string[] =>
      findMemberSettingProblems(member, {
        hasGroup: () => has,
        hasDevice: () => has,
        hasAddress: () => has,
      }).map(({ reason }) => reason);
    assert.deepEqual(
      [find(true), find(false)],
      [[], ['ClusterGroupNotFound', 'AddressNotFound', 'WatchdogNotFound']],
    );
  });

  it('reports the CPU models and flags that QEMU does not list', () => {
    const help = 'x86 EPYC   (alias)\nRecognized CPUID flags:\n  lahf-lm sse4.2';
    assert.deepEqual(findCpuProblems('EPYC,lahf_lm=on,sse4.2=off', help), []);
    assert.match(findCpuProblems('Rome,warp=on', help)[0]?.message ?? '', /Rome, warp/);
  });

  for (const object of [buildCluster({}), buildMember('n1', [online])]) {
    it(`makes a ${object.kind} unhealthy, and a finding of the doctor, until the problem ends`, () => {
      const failing = withSettingProblems(
        object,
        settingsCondition,
        [{ reason: 'Wrong', message: 'spec.x: wrong' }],
        0,
      );
      const judge = (one: Cluster | Member) => [
        judgeHealth(one, 0)?.message,
        evaluateSettings({ cluster: undefined, members: [one], others: [] })[0]?.message,
      ];
      assert.deepEqual(judge(failing), ['spec.x: wrong', 'spec.x: wrong']);
      assert.deepEqual(judge(withSettingProblems(failing, settingsCondition, [], 0)), [undefined, undefined]);
    });
  }
});
