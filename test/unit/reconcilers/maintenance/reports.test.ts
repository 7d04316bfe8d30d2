import assert from 'node:assert/strict';
import type { MaintenanceReview } from '../../../../src/api/generated/maintenance-review.ts';
import type { Member } from '../../../../src/api/generated/member.ts';
import { allowedDisruptionsStep } from '../../../../src/reconcilers/disruptionbudget/allowance.ts';
import type { Draft } from '../../../../src/reconcilers/draft.ts';
import { planMember } from '../../../../src/reconcilers/maintenance/plan-member.ts';
import {
  computeReviewPlanStep,
  reviewExpiryStep,
  type ReviewDeps,
} from '../../../../src/reconcilers/maintenance/review.ts';
import {
  describeMaintenance,
  evacuationProgressStep,
} from '../../../../src/reconcilers/member/evacuation.ts';
import { buildCondition, buildMember, runStep } from '../../../support/build-objects.ts';
import {
  buildBudget,
  buildMaintenanceDeps,
  buildRunning,
} from '../../../support/controllers/maintenance-world.ts';

/** Its only instance comes from c, and is on a. */
const deps: ReviewDeps = {
  ...buildMaintenanceDeps(
    ['a', 'b', 'c'].map((name) => buildMember(name)),
    [buildRunning('web', { spec: { resources: { cpus: 2 } }, status: { evacuation: { from: 'c' } } })],
  ),
  planRecovery: () => ({ healable: undefined }),
  readBackups: () => Promise.resolve(new Map()),
  findDependency: () => [],
  requiresFencing: () => false,
  fenceDevicesOf: () => [],
  imageOf: () => undefined,
  findStorageLoss: () => undefined,
  supposeLost: (_lost, ask) => ask(() => undefined),
  listInstances: () => [],
  listForwards: () => [],
  listWorkloads: () => [],
  removal: {
    instancesOn: (member) => (member === 'a' ? ['default/web'] : []),
    volumesOnlyOn: () => [],
    cephPartsOn: () => [],
    trashOnlyOn: () => [],
    imagesOnlyOn: (member) => (member === 'a' ? ['default/debian'] : []),
    countMembers: () => 3,
    countOtherVoters: (member) => ({ all: 2, online: member === 'c' ? 1 : 2 }),
  },
  supposing: (_member, ask) => ask(),
  isDeclared: () => Promise.resolve(false),
  remove: () => Promise.reject(new Error('removed')),
};

function buildReview(spec: MaintenanceReview['spec'], minute = 59): Draft<MaintenanceReview> {
  return {
    apiVersion: '',
    kind: '',
    metadata: { name: 'r', creationTimestamp: `2026-01-01T11:${minute}:00Z` },
    spec,
    status: {},
  };
}

describe('reconcilers/maintenance: what is reported', () => {
  for (const [spec, outcome, targets] of [
    [{ action: 'Evacuate', member: 'a' }, 'settled: instances affected: 1', ['b']],
    [{ action: 'Restore', member: 'c' }, 'settled: instances affected: 1', ['c']],
    [{ action: 'Restore', member: 'z' }, 'blocked: MemberNotFound: member "z" does not exist', undefined],
    [{ action: 'Remove', member: 'b' }, 'settled: it can leave immediately', []],
    [
      { action: 'Remove', member: 'c' },
      'settled: it will leave when the others have a quorum without it: votes online 1, needed 2',
      [],
    ],
    [{ action: 'Fail', member: 'a' }, 'settled: quorum is lost; instances healed: 0, down: 1', [undefined]],
    [{ action: 'Rebalance' }, 'settled: a has a load of 10%, c of 0%; rebalancing is off', []],
  ] as const) {
    it(`computes the target members for a maintenance review of ${Object.values(spec).join(' ')}`, async () => {
      const review = buildReview(spec);
      assert.equal(await runStep(computeReviewPlanStep, review, deps), outcome);
      assert.deepEqual(
        review.status.instances?.map(({ to }) => to),
        targets,
      );
    });
  }

  it("a review of a member's removal lists everything that would be lost", async () => {
    const review = buildReview({ action: 'Remove', member: 'a' });
    await runStep(computeReviewPlanStep, review, deps);
    assert.deepEqual(review.status.counts, { Delete: 1 });
    assert.deepEqual(review.status.obstacles, [
      'it will leave when its instances are gone: default/web',
      'no other member has the images default/debian',
    ]);
  });

  it('a maintenance review is answered once, and deleted after ten minutes unless it is declared', async () => {
    const status = { conditions: [buildCondition('Ready', { message: 'then' })] };
    const review = { ...buildReview({ action: 'Rebalance' }), status };
    assert.equal(await runStep(computeReviewPlanStep, review, deps), 'settled: then');
    assert.equal(await runStep(reviewExpiryStep, review, deps), 'settled');
    await assert.rejects(runStep(reviewExpiryStep, buildReview(review.spec, 49), deps), /removed/);
    const declared = { ...deps, isDeclared: () => Promise.resolve(true) };
    assert.equal(await runStep(reviewExpiryStep, buildReview(review.spec, 49), declared), 'settled');
  });

  for (const [name, evacuated, databaseRole, want] of [
    ['a', true, 'spare', 'Evacuating'],
    ['b', true, 'voter', 'Evacuating'],
    ['b', true, 'spare', 'Evacuated'],
    ['c', false, 'spare', 'Restoring'],
    ['a', false, 'voter', undefined],
  ] as const) {
    it(`member ${name}, a ${databaseRole}, is ${want ?? 'in service'}`, async () => {
      const member = buildMember(name, { spec: { evacuated } });
      member.status.databaseRole = databaseRole;
      await runStep(evacuationProgressStep, member, { planOf: (one: Member) => planMember(one, deps) });
      assert.equal(describeMaintenance(member, true)?.state, want);
    });
  }

  it('a disruption budget reports whether it is exhausted', async () => {
    assert.equal(
      await runStep(allowedDisruptionsStep, buildBudget({ maxUnavailable: 1 }), deps),
      'settled: 1 of 1 are available',
    );
    assert.equal(
      await runStep(allowedDisruptionsStep, buildBudget({ minAvailable: 1 }), deps),
      'settled False: Spent: 1 of 1 are available',
    );
  });
});
