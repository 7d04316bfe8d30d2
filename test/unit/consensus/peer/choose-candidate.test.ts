import assert from 'node:assert/strict';
import { chooseMemberToAskForLeader } from '../../../../src/consensus/peer/choose-candidate.ts';

const peers = ['self', 'spare', 'other', 'v1', 'v2', 'v3'].map((name) => ({
  id: name,
  name,
  address: '',
  publicKeySha256: '',
  failureDomain: 0,
}));

function listRound(failedRounds: number, clues = {}, hint?: string, voters = ['v1', 'v2', 'v3']): string[] {
  const isVoter = (name: string): boolean => voters.includes(name);
  const deps = {
    self: { id: 'self' },
    peers: { list: () => peers },
    leaderHint: () => hint,
    isVoter,
    random: () => 0,
  };
  const known = { successor: undefined, told: undefined, lost: 'v1', ...clues };
  const tried = new Set<string>();
  const next = () => chooseMemberToAskForLeader(deps, known, { tried, failedRounds });
  for (let peer = next(); peer !== undefined; peer = next()) tried.add(peer.id);
  return [...tried];
}

describe('consensus/peer/choose-candidate', () => {
  it("tries the leader's successor, then the leader known to the database, then a leader named by a member", () => {
    assert.deepEqual(listRound(0, { successor: 'v3', told: 'spare' }, 'v2'), ['v3', 'v2', 'spare']);
  });

  it('asks only the surviving voters at first, and later another member too', () => {
    assert.deepEqual(
      [listRound(2), listRound(3)],
      [
        ['v2', 'v3'],
        ['v2', 'v3', 'spare'],
      ],
    );
  });

  it('asks any three members if it knows no voter', () => {
    assert.deepEqual(listRound(0, {}, undefined, []), ['spare', 'other', 'v1']);
  });
});
