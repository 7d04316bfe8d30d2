import assert from 'node:assert/strict';
import type { Instance } from '../../../../src/api/generated/instance.ts';
import { findTakenAddress } from '../../../../src/reconcilers/instance/taken-address.ts';
import { buildInstance } from '../../../support/build-objects.ts';

const wanted = { network: 'lan', address: '10.0.0.5' };
const nobody = { assigneesOf: () => [], claimantsOf: () => [], isDefaultOfAnother: () => false };

/** Placed, and resolved when its spec was of that generation. */
function build(createdDay: number, resolvedGeneration?: number): Instance {
  const instance = buildInstance('web', { uid: `u${createdDay}`, generation: 2 });
  instance.metadata.creationTimestamp = `2026-01-0${createdDay}T00:00:00Z`;
  if (resolvedGeneration === undefined) return instance;
  const lastTransitionTime = '2026-01-01T00:00:00Z';
  const conditionText = { status: 'True', reason: 'Resolved', message: '', lastTransitionTime } as const;
  const conditions = [{ type: 'Resolved', ...conditionText, observedGeneration: resolvedGeneration }];
  instance.status = { member: 'a', conditions };
  return instance;
}

function refused(instance: Instance): Instance {
  Object.assign(instance.status?.conditions?.[0] ?? {}, { status: 'False', reason: 'AddressTaken' });
  return instance;
}

describe('reconcilers/instance/taken-address', () => {
  const cases = [
    { name: 'of two new ones the older gets it', one: build(1), other: build(2) },
    { name: 'who has it keeps it from who is older', one: build(2, 2), other: build(1) },
    {
      name: 'who has it keeps it from an older one that asks for it later',
      one: build(2, 2),
      other: build(1, 1),
    },
    { name: 'of two who have it the older keeps it', one: build(1, 2), other: build(2, 2) },
    {
      name: 'a holder whose spec has just changed keeps it from an older one that was refused',
      one: build(2, 1),
      other: refused(build(1, 2)),
    },
    {
      name: 'of two that were refused the older gets it',
      one: refused(build(1, 2)),
      other: refused(build(2, 2)),
    },
  ];
  for (const { name, one, other } of cases) {
    it(name, () => {
      const takenFrom = (instance: Instance, rival: Instance) =>
        findTakenAddress(instance, [wanted], { ...nobody, claimantsOf: () => [rival] });
      assert.deepEqual([takenFrom(one, other), takenFrom(other, one)], [undefined, wanted]);
    });
  }

  it('lets an instance keep its address against an older claimant, even if another address is refused to it', () => {
    const holder = refused(build(2, 2));
    holder.status = { ...holder.status, heldAddresses: ['lan/10.0.0.5'] };
    const holders = { ...nobody, claimantsOf: () => [build(1, 1)] };
    assert.equal(findTakenAddress(holder, [wanted], holders), undefined);
  });

  const leasing = (day: number, status: Instance['status'] = {}): Instance => {
    const assignedAddresses = [{ address: 'lan/10.0.0.5', since: `2026-02-0${day}T00:00:00Z` }];
    return buildInstance('web', { status: { member: 'a', assignedAddresses, ...status } });
  };
  for (const [name, instance, want] of [
    ['refuses it to an older instance', build(1, 2), wanted],
    ['refuses it to an instance that got the same lease later', leasing(3), wanted],
    ['leaves it to an instance that got the same lease earlier', leasing(1), undefined],
    [
      'leaves it to an instance that has reserved it before',
      leasing(3, { heldAddresses: ['lan/10.0.0.5'] }),
      undefined,
    ],
  ] as const)
    it(`evaluates an address conflict in which a DHCP lease ${name}`, () => {
      assert.equal(
        findTakenAddress(instance, [wanted], { ...nobody, assigneesOf: () => [leasing(2)] }),
        want,
      );
    });
});
