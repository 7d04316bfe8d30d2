import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { root } from '../../../scripts/root.ts';
import { memberStateOf } from '../../../src/api/cluster/member-state.ts';
import type { Member, MemberStatus } from '../../../src/api/generated/member.ts';
import { judgeHealth } from '../../../src/api/judge-health.ts';
import { isProblem, statusSummaryOf } from '../../../src/api/status-summary.ts';
import { memberColumns } from '../../../src/cli/cluster/list.ts';
import { evaluateCluster } from '../../../src/cli/doctor/evaluate-cluster.ts';
import { findUnschedulableReason } from '../../../src/reconcilers/member/availability.ts';
import { buildCondition, buildMember } from '../../support/build-objects.ts';

const denied = (type: string, reason: string, message: string) => ({
  ...buildCondition(type),
  status: 'False' as const,
  reason,
  message,
});

const waiting = [denied('Joined', 'WaitingForHost', 'no host'), denied('Ready', 'WaitingForHost', 'no host')];
const cutOff = [buildCondition('Online'), denied('Reachable', 'Unreachable', 'closed')];
const pending = ['Pending', 'no host', 'good', false, 'Progressing', 'has not joined yet'];

function readEverywhere(member: Member): readonly unknown[] {
  const { state, message } = memberStateOf(member);
  const cell = (title: string) => memberColumns.find((one) => one.title === title)?.cell(member);
  const { word, reason } = statusSummaryOf(member);
  const finding = evaluateCluster({
    cluster: undefined,
    members: [member],
    instances: [],
    others: [],
    clockSkewMs: new Map(),
    unreachable: new Map([['a', 'no answer']]),
  }).find(({ subject }) => subject === 'member a');
  assert.deepEqual(
    [cell('STATE'), cell('MESSAGE'), word, reason, finding?.message],
    [state, message, state, message, `${state}: ${message}`],
  );
  const nowMs = Date.UTC(2_100, 0);
  const health = judgeHealth(member, nowMs)?.reason;
  return [state, message, finding?.state, isProblem(member, nowMs), health, findUnschedulableReason(member)];
}

describe("a member's state", () => {
  const cases: readonly (readonly [string, MemberStatus, readonly unknown[]])[] = [
    ['a declared member', { state: 'Pending', message: 'no host', conditions: waiting }, pending],
    ['a declared member under a leader of 0.5.0', { conditions: waiting }, pending],
    [
      'an unreachable member',
      { state: 'Unreachable', message: 'closed', conditions: cutOff },
      ['Unreachable', 'closed', 'bad', true, 'Failed', 'is unreachable'],
    ],
  ];
  for (const [name, status, want] of cases)
    it(`is the same in lists, doctor, the page, Git and placement for ${name}`, () => {
      assert.deepEqual(readEverywhere(buildMember('a', { status })), want);
    });

  const sources = globSync('{src,web}/**/*.{ts,tsx}', { cwd: root, exclude: ['src/api/generated/**'] })
    .toSorted()
    .map((file) => ({ file, text: readFileSync(path.join(root, file), 'utf8') }));

  it('is read from the status only by memberStateOf', () => {
    const states = "'(Online|Offline|Unreachable|Evacuated|Evacuating|Leaving)'";
    const field = String.raw`status\??\.state\b(?! = )`;
    const anyRead = new RegExp(String.raw`${field}|\bstate\b[^{}]*\} = [\w.?]*status( \?\? \{\})?;`);
    const memberRead = new RegExp(
      String.raw`(${anyRead.source}).*${states}|state = ${states}.*\} =|\bmember\??\.${field}`,
    );
    // Other kinds have a `status.state` too.
    const readsOnlyMembers = (text: string): boolean =>
      text.includes('generated/member.ts') && !/\b(Instance|instances|Column<(?!Member))/.test(text);
    const readers = sources.filter(({ text }) => (readsOnlyMembers(text) ? anyRead : memberRead).test(text));
    assert.deepEqual(
      readers.map(({ file }) => file),
      ['src/api/cluster/member-state.ts', 'src/reconcilers/member/online.ts'],
    );
  });

  it('is not replaced by the condition Online in clients, unless they ask whether its musterd runs', () => {
    const clients = sources.filter(({ file }) => /^(src\/(cli|lxd-api)|web)\//.test(file));
    const readers = clients.filter(
      ({ text }) => /status, 'Online'\)/.test(text) && !text.includes('member-state.ts'),
    );
    assert.deepEqual(
      readers.map(({ file }) => file),
      ['cloud/remove', 'cloud/survey', 'cluster/rename', 'cluster/rotate-authority'].map(
        (name) => `src/cli/${name}.ts`,
      ),
    );
  });
});
