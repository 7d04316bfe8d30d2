import assert from 'node:assert/strict';
import {
  chooseProbeAddresses,
  type ProbedRemoteMember,
} from '../../../../src/reconcilers/clusterlink/choose-probe-addresses.ts';

const active = (address: string, ...told: string[]): ProbedRemoteMember => ({
  address,
  state: 'Active',
  told,
});
const silent = (address: string): ProbedRemoteMember => ({ address, state: 'Unreachable' });

describe('reconcilers/clusterlink/choose-probe-addresses', () => {
  const cases = [
    { name: 'forgets nothing while nobody answers', probed: [silent('a:1')], want: undefined },
    { name: 'learns of a new member', probed: [active('b:1', 'b:1', 'a:1')], want: ['a:1', 'b:1'] },
    { name: 'forgets a member that is gone', probed: [silent('a:1'), active('b:1', 'b:1')], want: ['b:1'] },
    {
      name: 'keeps a member that is only off',
      probed: [silent('a:1'), active('b:1', 'a:1', 'b:1')],
      want: ['a:1', 'b:1'],
    },
    {
      name: 'keeps the one way that works',
      probed: [active('a:1', 'x:1'), silent('x:1')],
      want: ['a:1', 'x:1'],
    },
    {
      name: 'gives it up once a told one works',
      probed: [active('a:1', 'x:1'), active('x:1', 'x:1')],
      want: ['x:1'],
    },
    { name: 'cannot be told to have no address', probed: [active('a:1')], want: ['a:1'] },
  ];
  for (const { name, probed, want } of cases) {
    it(name, () => {
      assert.deepEqual(chooseProbeAddresses(probed), want);
    });
  }
});
