import assert from 'node:assert/strict';
import type { GitRepository } from '../../../src/api/generated/git-repository.ts';
import { findDependencyWait } from '../../../src/manifests/git/find-dependency-wait.ts';
import { buildRepository } from '../../support/workloads/git-objects.ts';

const url = 'https://git.example.org/site';
const app = buildRepository({ name: 'app' }, { url, dependsOn: ['base'] });

function buildBase(
  spec: Partial<GitRepository['spec']> = {},
  { id = 'new', ready = 'Applied', healthy = 'Healthy', observedGeneration = 1 } = {},
): GitRepository {
  const common = { message: '', lastTransitionTime: '', observedGeneration };
  return {
    ...buildRepository({ name: 'base' }, { url, ...spec }),
    metadata: { name: 'base', generation: 1 },
    status: {
      applied: { id, author: '', subject: '' },
      conditions: [
        { ...common, type: 'Ready', status: ready === 'Applied' ? 'True' : 'False', reason: ready },
        { ...common, type: 'Healthy', status: healthy === 'Healthy' ? 'True' : 'False', reason: healthy },
      ],
    },
  };
}

describe('manifests: what a commit waits for', () => {
  const waiting = 'WaitingForDependency';
  const failed = 'DependencyFailed';
  const cases = [
    ['a healthy dependency', buildBase(), undefined],
    ['one on its way', buildBase({}, { healthy: 'Progressing' }), waiting],
    ['one that has failed', buildBase({}, { healthy: 'Failed' }), failed],
    ['one that is healthy with its previous spec', buildBase({}, { observedGeneration: 0 }), waiting],
    ['one that is healthy with another commit', buildBase({ url: `${url}.git` }, { id: 'old' }), waiting],
    ['one that holds the commit', buildBase({}, { id: 'old', ready: 'CommitHeld' }), failed],
    [
      'one of another branch',
      buildBase({ branch: 'stable' }, { id: 'old', ready: 'FetchFailed' }),
      undefined,
    ],
    ['a suspended one', buildBase({ suspend: true }), failed],
    ['a cycle', buildBase({ dependsOn: ['app'] }), failed],
  ] as const;
  for (const [name, base, want] of cases)
    it(`is ${want ?? 'nothing'} for ${name}`, () =>
      assert.equal(findDependencyWait(app, 'new', [app, base])?.reason, want));
});
