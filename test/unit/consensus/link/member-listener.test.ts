import assert from 'node:assert/strict';
import { createMemberListener } from '../../../../src/consensus/link/member-listener.ts';
import { FakeClock } from '../../../support/fake-clock.ts';

describe('consensus/link/member-listener', () => {
  it('stays open when a connection cannot be accepted', () => {
    const never = (): void => assert.fail('nobody has connected');
    const listener = createMemberListener(new FakeClock(), { api: never, peer: never, raft: never });
    assert(listener.emit('error', new Error('accept EMFILE')));
  });
});
