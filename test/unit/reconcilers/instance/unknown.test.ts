import assert from 'node:assert/strict';
import { findCondition } from '../../../../src/api/conditions.ts';
import { showsStaleState, reportUnknown } from '../../../../src/reconcilers/instance/unknown.ts';
import { buildCondition, buildInstance, buildMember } from '../../../support/build-objects.ts';

const offline = buildMember('b', { status: { conditions: [buildCondition('Online', { status: 'False' })] } });

describe('reconcilers/instance/unknown', () => {
  const cases = [
    { name: 'one whose member is offline', member: offline, want: true },
    { name: 'one whose member is online', member: buildMember('b'), want: false },
    { name: 'one whose member has not been judged', member: buildMember('b', { status: {} }), want: false },
    { name: 'one whose member has left', member: undefined, want: false },
    { name: 'one of which it is said', member: offline, state: 'Unknown', want: false },
  ] as const;
  for (const { name, member, want, ...known } of cases) {
    it(`${want ? 'marks as Unknown' : 'leaves alone'} ${name}`, () => {
      const instance = buildInstance('web', { status: { member: 'b', state: 'Running', ...known } });
      assert.equal(
        showsStaleState(instance, () => member),
        want,
      );
    });
  }

  it('does not change an instance that is not placed on a member', () => {
    assert.equal(
      showsStaleState(buildInstance('web'), () => offline),
      false,
    );
  });

  it('keeps the last known status', () => {
    const address = { interface: 'eth0', family: 'inet', address: '10.1.1.2' } as const;
    const draft = buildInstance('web', {
      status: {
        member: 'b',
        state: 'Running',
        addresses: [address],
        conditions: [buildCondition('Prepared')],
      },
    });
    reportUnknown(draft, 0);
    const { state, addresses } = draft.status;
    const told = ['Prepared', 'Running', 'Ready'].map((type) => findCondition(draft.status, type)?.status);
    assert.deepEqual([state, addresses, told], ['Unknown', [address], ['True', 'Unknown', 'Unknown']]);
  });
});
