import assert from 'node:assert/strict';
import {
  finalReplicaAnnotation,
  findReplicaModeProblem,
  findPromotionProblem,
  standbySinceAnnotation,
  type RemoteNamespace,
} from '../../../src/api/link/replica.ts';
import { buildInstance } from '../../support/build-objects.ts';

describe('api/link/replica', () => {
  const runs = [
    ['leader', 'standby', false, /^$/],
    ['leader', 'leader', false, /leader both here and in cluster b/],
    ['leader', undefined, false, /standby mode in cluster b/],
    ['standby', 'standby', false, /leader mode here/],
    [undefined, 'standby', false, /leader mode here/],
    ['standby', 'leader', true, /^$/],
    ['standby', 'standby', true, /^$/],
    ['standby', undefined, true, /leader mode in cluster b/],
    ['leader', 'standby', true, /standby mode here/],
    ['leader', 'leader', true, /leader both/],
  ] as const;
  for (const [local, remote, isRestore, want] of runs) {
    it(`evaluates a ${isRestore ? 'restore' : 'run'} of ${local ?? 'no mode'} with ${remote ?? 'no mode'}`, () => {
      assert.match(findReplicaModeProblem({ local, remote, isRestore }, 'b') ?? '', want);
    });
  }

  const web = (annotations: Record<string, string> = {}) => [buildInstance('web', { annotations })];
  const promotions: readonly (readonly [string, Partial<RemoteNamespace>, RegExp])[] = [
    ['refuses beside a leader', { mode: 'leader' }, /still in leader mode/],
    [
      'refuses where a replicator would find no standby',
      { mode: undefined, isTarget: true },
      /not in standby/,
    ],
    ['lets a namespace without a mode be', { mode: undefined, theirs: web() }, /^$/],
    [
      'refuses to start a replica beside an original whose mode was cleared',
      { mode: undefined, theirs: web(), ours: web({ [standbySinceAnnotation]: 't1' }) },
      /Instance web may still run/,
    ],
    ['minds no namesake that is no replica', { mode: undefined, theirs: web(), ours: web() }, /^$/],
    [
      'does not advise to fetch an earlier copy over its original',
      { isStandbyHere: false, theirs: web(), ours: web() },
      /Instance web is not a replica.*delete it there/,
    ],
    ['accepts a standby that holds only replicas', { theirs: web({ [standbySinceAnnotation]: 't2' }) }, /^$/],
    [
      'refuses what has run since it was a replica',
      { theirs: web({ [standbySinceAnnotation]: 't1' }), ours: web() },
      /Instance web may have data/,
    ],
    [
      'accepts what was fetched after the demotion',
      { theirs: web(), ours: web({ [finalReplicaAnnotation]: 't2' }) },
      /^$/,
    ],
    [
      'refuses what was fetched after an earlier one',
      { theirs: web(), ours: web({ [finalReplicaAnnotation]: 't1' }) },
      /may have data/,
    ],
  ];
  for (const [name, other, want] of promotions) {
    it(`at a promotion ${name}`, () => {
      assert.match(
        findPromotionProblem({
          mode: 'standby',
          since: 't2',
          isTarget: false,
          isStandbyHere: true,
          theirs: [],
          ours: [],
          ...other,
        }) ?? '',
        want,
      );
    });
  }
});
