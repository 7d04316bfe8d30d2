import assert from 'node:assert/strict';
import { planDraining } from '../../../../src/reconcilers/policy/plan-draining.ts';
import { buildRunning } from '../../../support/controllers/maintenance-world.ts';

const target = (instance: string) => ({ instance, address: '10.0.0.2', member: 'a' });
const entry = (instance: string, revision: number) => ({ instance, address: '10.0.0.2', revision });
const deps = {
  listInstances: () => [
    buildRunning('a'),
    buildRunning('b'),
    buildRunning('down', { status: { state: 'Stopped' } }),
  ],
  listForwardingMembers: () => ['n2', 'n1'],
};
const nothing = { draining: undefined, members: undefined, acknowledged: undefined };

describe('reconcilers/policy/plan-draining', () => {
  it('gives a newly removed target the next revision, and keeps the revision of a target removed earlier', () => {
    assert.deepEqual(
      planDraining([target('b')], { targets: [], revision: 4, draining: [entry('a', 4)] }, deps),
      {
        draining: [entry('a', 4), entry('b', 5)],
        members: ['n1', 'n2'],
        revision: 5,
      },
    );
  });

  it('drops an instance that has stopped, is gone, or is a target again', () => {
    const status = { targets: [target('a')], revision: 4, draining: [entry('a', 4), entry('down', 3)] };
    assert.deepEqual(planDraining([target('gone')], status, deps), nothing);
  });
});
