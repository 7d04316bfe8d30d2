import assert from 'node:assert/strict';

import { evaluateEdit, type EditableMember } from '../../../../../src/daemon/commands/cluster/member-edit.ts';

const evaluate = (before: readonly EditableMember[], edited: object) =>
  evaluateEdit(before, JSON.stringify(edited), 'f');
const member = (index: number, role: string): EditableMember => ({
  id: String(index),
  name: `n${index}`,
  address: `192.0.2.${index}:8443`,
  role,
});

describe('daemon/commands/cluster/member-edit', () => {
  const before = [member(1, 'voter'), member(2, 'voter'), member(3, 'stand-by'), member(4, 'spare')];
  const change = (index: number, to: Partial<EditableMember>) =>
    before.map((one, at) => (at === index ? { ...one, ...to } : one));

  const refusals = [
    { name: 'what is no list', members: 'n1', want: 'f:1: members must be a list' },
    {
      name: 'a missing entry',
      members: before.slice(1),
      want: 'an edit cannot remove a member: restore its entry, and remove it once the cluster is running',
    },
    {
      name: 'another entry',
      members: [...before, member(5, 'spare')],
      want: 'an edit cannot add a member: delete its entry, and join its host once the cluster is running',
    },
    {
      name: 'another id',
      members: change(0, { id: '9' }),
      want: 'member ids and the order of the entries cannot be changed',
    },
    {
      name: 'another name',
      members: change(0, { name: 'x' }),
      want: 'a name cannot be edited here: use "muster cluster rename" once the cluster is running',
    },
    {
      name: 'an unknown role',
      members: change(0, { role: 'boss' }),
      want: 'unknown role "boss"; use one of voter, stand-by, spare',
    },
    {
      name: 'a vote for a spare',
      members: change(3, { role: 'voter' }),
      want: 'a spare has no copy of the database, and cannot become a voter',
    },
    {
      name: 'one voter among many',
      members: change(1, { role: 'spare' }),
      want: 'with three or more members, at least two must be voters',
    },
    {
      name: 'no voter at all',
      members: before.map((one) => ({ ...one, role: 'spare' })),
      want: 'at least one member must be a voter',
    },
    {
      name: 'an address for two',
      members: change(1, { address: '192.0.2.1:8443' }),
      want: 'two members cannot have the address 192.0.2.1:8443',
    },
    {
      name: 'an unknown field',
      members: [{ ...before[0], x: 1 }],
      want: 'f:1: unknown key "x" in members[0]; valid keys: address, id, name, role',
    },
    { name: 'a missing field', members: [{ id: '1' }], want: 'f:1: members[0].name is missing' },
  ];
  for (const { name, members, want } of refusals) {
    it(`refuses ${name}`, () => {
      assert.deepEqual(evaluate(before, { members }), { kind: 'refused', problem: want });
    });
  }

  it('reports an unedited member list as unchanged', () => {
    assert.deepEqual(evaluate(before, { members: before }), { kind: 'unchanged' });
  });

  it('distinguishes a change of addresses from one of roles', () => {
    const moved = change(3, { address: '198.51.100.4:8443' });
    assert.deepEqual(evaluate(before, { members: moved }), {
      kind: 'edited',
      members: moved,
      areAddressesChanged: true,
      areRolesChanged: false,
    });
    // As one member writes it for the others.
    const followed = evaluate(before, { members: moved.map(({ role: _, ...rest }) => rest) });
    assert.deepEqual(followed, evaluate(before, { members: moved }));
    const promoted = change(2, { role: 'voter' });
    assert.deepEqual(evaluate(before, { members: promoted }), {
      kind: 'edited',
      members: promoted,
      areAddressesChanged: false,
      areRolesChanged: true,
    });
  });

  it('allows correcting member addresses regardless of the Raft roles', () => {
    const lonely = [member(1, 'voter'), member(2, 'spare'), member(3, 'spare')];
    const members = lonely.map((one) => ({ ...one, address: one.address.replace('8443', '9443') }));
    assert.equal(evaluate(lonely, { members }).kind, 'edited');
  });
});
