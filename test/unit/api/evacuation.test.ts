import assert from 'node:assert/strict';
import { evaluateQuorum } from '../../../src/api/placement/evacuation.ts';
import { buildCondition, buildMember } from '../../support/build-objects.ts';

/** `V` voter, `-` spare; `!` offline, `e` evacuated, `c` control plane. */
function build(word: string, index: number) {
  return buildMember(`n${index}`, {
    spec: { evacuated: word.includes('e'), roles: word.includes('c') ? ['control-plane'] : [] },
    status: {
      databaseRole: word.includes('V') ? 'voter' : 'spare',
      conditions: word.includes('!') ? [] : [buildCondition('Online')],
    },
  });
}

describe('api/placement/evacuation: whether the first member can be taken out of service', () => {
  const evaluate = (words: string) => evaluateQuorum('n0', words.split(' ').map(build)).problem;
  for (const words of ['V V V', 'V -', 'V V -e', 'V V V! -', 'V! V V', '- V V V!', 'V V V V V!']) {
    it(`yes: ${words}`, () => assert.equal(evaluate(words), undefined));
  }
  for (const words of ['V', 'V -e', '- Ve', 'V V V!', 'Vc Vc V!c -', 'V V V V! V!']) {
    it(`no: ${words}`, () => assert.match(evaluate(words) ?? '', /no quorum without n0/));
  }
});
