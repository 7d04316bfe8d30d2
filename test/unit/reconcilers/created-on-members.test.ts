import assert from 'node:assert/strict';
import {
  createdOnMembers,
  isBeingCreated,
  type MemberPart,
} from '../../../src/reconcilers/created-on-members.ts';
import { describeOutcome } from '../../support/build-objects.ts';

const part = (name: string, state: string, message?: string): MemberPart => ({ name, state, message });

describe('reconcilers/created-on-members', () => {
  it('reports an object as being created for ten seconds, while some online members are still creating it', () => {
    const ask = (ageMs: number, ...members: readonly MemberPart[]): boolean =>
      isBeingCreated(
        { metadata: { creationTimestamp: '1970-01-01T00:00:00Z' }, status: { members } },
        () => ['a', 'b'],
        ageMs,
      );
    const a = part('a', 'Created');
    assert.deepEqual([ask(1, a), ask(9_000, a, part('b', 'Pending'))], [true, true]);
    assert.deepEqual(
      [
        ask(10_000, a),
        ask(1),
        ask(1, a, part('b', 'Errored')),
        ask(1, a, part('b', 'Created'), part('c', 'Pending')),
      ],
      [false, false, false, false],
    );
  });

  const carriedOut = (name: string, observedGeneration: number): MemberPart => ({
    ...part(name, 'Created'),
    observedGeneration,
  });
  const cases: { name: string; parts: MemberPart[]; online: string[]; want: string }[] = [
    {
      name: 'is there when every member has it',
      parts: [part('a', 'Created'), part('b', 'Created')],
      online: ['a', 'b'],
      want: 'settled: created on 2 members',
    },
    {
      name: 'does not wait for members that are offline',
      parts: [part('a', 'Created'), part('b', 'Errored')],
      online: ['a'],
      want: 'settled: created on 1 member',
    },
    {
      name: 'waits for members that have not said anything',
      parts: [part('a', 'Created'), part('b', 'Pending')],
      online: ['a', 'b', 'c'],
      want: 'blocked: Creating: waiting for b, c',
    },
    {
      name: 'tells the first trouble',
      parts: [part('a', 'Created'), part('b', 'Errored', 'no space left')],
      online: ['a', 'b', 'c'],
      want: 'blocked: MemberErrored: b: no space left',
    },
    {
      name: 'tells of a disk that is missing',
      parts: [part('a', 'Created'), part('b', 'Unavailable', 'check that its disk is mounted. The pool')],
      online: ['a', 'b'],
      want: 'blocked: MemberUnavailable: b: check that its disk is mounted. The pool',
    },
    {
      name: 'waits for members that have not carried out the last change',
      parts: [carriedOut('a', 2), carriedOut('b', 1)],
      online: ['a', 'b'],
      want: 'blocked: Creating: waiting for b',
    },
    {
      name: 'does not wait for members of a release that does not say so',
      parts: [carriedOut('a', 2), part('b', 'Created')],
      online: ['a', 'b'],
      want: 'settled: created on 2 members',
    },
    { name: 'needs a member', parts: [], online: [], want: 'blocked: NoMembers: no member is online' },
  ];
  for (const { name, parts, online, want } of cases) {
    it(name, () => {
      assert.equal(describeOutcome(createdOnMembers(parts, online, 2)), want);
    });
  }
});
