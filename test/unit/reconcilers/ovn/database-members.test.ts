import assert from 'node:assert/strict';
import type { Member } from '../../../../src/api/generated/member.ts';
import {
  planDatabaseMembers,
  type OvnDatabaseMember,
} from '../../../../src/reconcilers/ovn/database-members.ts';
import { buildCondition, buildMember } from '../../../support/build-objects.ts';

const seatOf = (name: string): OvnDatabaseMember => ({ member: name, address: `at-${name}`, since: 'then' });

/** A letter, then its traits: `+abc` is part of databases with these servers, `-` offline, `e` evacuated, `v` a voter, `x` lacks the programs. */
function toMember(word: string): Member {
  const [, name = '', traits = '', servers] = /^(.)([^+]*)(?:\+(.*))?$/.exec(word) ?? [];
  const database =
    servers === undefined
      ? undefined
      : { since: 'then', servers: (servers.match(/./g) ?? []).map((one) => `at-${one}`) };
  return buildMember(name, {
    spec: { evacuated: traits.includes('e') },
    status: {
      conditions: [buildCondition('Online', { status: traits.includes('-') ? 'False' : 'True' })],
      databaseRole: traits.includes('v') ? 'voter' : 'spare',
      ...(traits.includes('x')
        ? {}
        : { ovn: { databaseAddress: `at-${name}`, certificate: 'signed', database } }),
    },
  });
}

describe('reconcilers/ovn/database-members', () => {
  const cases: readonly (readonly [
    name: string,
    seats: string,
    members: string,
    want: string,
    facts?: { lost?: string; isAnswering?: boolean },
  ])[] = [
    ['waits for a member with the programs', '', 'ax', ''],
    ['has a voter found them', '', 'a bv c', 'b founds'],
    ['waits for the founder', 'a', 'a b c', 'a'],
    ['leaves one server where there are two members', 'a', 'a+a b', 'a'],
    ['adds one where there are three', 'a', 'a+a b c', 'ab'],
    ['adds none while one joins', 'ab', 'a+a b c', 'ab'],
    ['adds the third', 'ab', 'a+ab b+ab c', 'abc'],
    ['adds no fourth', 'abc', 'a+abc b+abc c+abc d', 'abc'],
    ['keeps one that is offline for a while', 'abc', 'a+abc b+abc c-+abc d', 'abc'],
    ['keeps it for good where nobody could replace it', 'abc', 'a+abc b+abc c-', 'abc', { lost: 'c' }],
    ['gives it up where somebody can', 'abc', 'a+abc b+abc c- d', 'ab retires c', { lost: 'c' }],
    ['gives up one that is online and stays out', 'abc', 'a+abc b+abc c', 'ab retires c', { lost: 'c' }],
    ['gives up one that is no member any more', 'abc', 'a+abc b+abc', 'ab retires c'],
    ['adds none before the last is forgotten', 'ab', 'a+abc b+ab d', 'ab retires c'],
    ['replaces one that is evacuated', 'abc', 'a+abc b+abc ce+abc d', 'ab retires c'],
    ['keeps it where nobody could', 'abc', 'a+abc b+abc ce+abc', 'abc'],
    ['keeps it while another is out', 'abc', 'a+abc b- ce+abc d', 'abc'],
    ['founds them anew when the majority is lost', 'abc', 'a b- c- d', 'a founds', { lost: 'abc' }],
    ['founds them anew when their only member is gone', 'a', 'b', 'b founds'],
    ['does not while they answer', 'a', 'a- b', 'a', { lost: 'a', isAnswering: true }],
  ];
  for (const [name, seats, members, want, { lost = '', isAnswering = false } = {}] of cases) {
    it(name, () => {
      const plan = planDatabaseMembers({
        seats: (seats.match(/./g) ?? []).map(seatOf),
        members: members.split(' ').map(toMember),
        isLost: ({ member }) => lost.includes(member),
        isAnswering,
        now: 'now',
      });
      const retired = plan.retired.map((address) => ` retires ${address.slice(3)}`).join('');
      assert.equal(
        plan.seats.map(({ member }) => member).join('') + (plan.isFounding ? ' founds' : retired),
        want,
      );
      assert.equal(plan.seats[0]?.isFounder === true, plan.isFounding);
    });
  }

  it('lets one member bootstrap the databases once, and follows a renamed member', () => {
    const seats = [{ ...seatOf('a'), member: 'old', isFounder: true }];
    const plan = planDatabaseMembers({
      seats,
      members: [toMember('a+a')],
      isLost: () => false,
      isAnswering: true,
      now: 'now',
    });
    assert.deepEqual(plan.seats, [seatOf('a')]);
  });
});
