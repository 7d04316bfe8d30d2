import assert from 'node:assert/strict';
import { GitError } from '../../../src/api/cluster/git.ts';
import type { GitRepository } from '../../../src/api/generated/git-repository.ts';
import type { Erasure } from '../../../src/manifests/git/erasure.ts';
import type { LastFetchResult, EnforcedCommit } from '../../../src/manifests/git/repository-state.ts';
import { withholdErasure } from '../../../src/manifests/git/withhold-erasures.ts';
import { buildConfigMap, buildRepository } from '../../support/workloads/git-objects.ts';

interface Case {
  readonly fetched?: Partial<LastFetchResult>;
  readonly spec?: Partial<GitRepository['spec']>;
  readonly erasure?: Partial<Erasure>;
  readonly isApplied?: boolean;
}

const buildContent = (id: string) => ({ commit: { id, author: '', subject: '' }, files: [], isBuilt: false });
const seen: Erasure = { action: 'Apply', object: 'a', live: buildConfigMap('a'), loss: { text: '' } };

/** The drift was seen after fetch 1 had begun, and fetch 2 has ended. */
function decide({ fetched, spec, erasure, isApplied = true }: Case): string | undefined {
  const { metadata, ...rest } = buildRepository({ name: 'main' }, { url: '', ...spec });
  const asked = { asked: 'main', path: undefined };
  const state = {
    repository: { ...rest, metadata: { ...metadata, generation: 2 } },
    fetchesBegun: 2,
    fetched: { ...asked, serial: 2, generation: 2, syncRequest: undefined, content: undefined, ...fetched },
  };
  const kept = { isApplied, stored: { ...asked, content: buildContent('c1') } } as unknown as EnforcedCommit; // the fields that it reads
  const earlier = { ...seen, seenAfterFetch: 1, cause: 'awaitsFetch' } as const;
  return withholdErasure(state, kept, { ...seen, ...erasure }, earlier)?.cause;
}

describe('manifests/git/withhold-erasures', () => {
  const approved = { hold: 'DataLoss', approvedCommit: 'c1' } as const;
  const cases: readonly (readonly [string, Case, string | undefined])[] = [
    ['a later fetch has found no other commit, and nothing is held', { spec: { hold: 'None' } }, undefined],
    ['the repository has its default settings', {}, 'held'],
    ['only disposable disks are erased', { erasure: { loss: { text: '', isDisposable: true } } }, undefined],
    ['the fetch began before the drift was seen', { fetched: { serial: 1 } }, 'awaitsFetch'],
    ['the object has changed again', { erasure: { live: buildConfigMap('a', '2') } }, 'awaitsFetch'],
    ['the spec has changed since the fetch', { fetched: { generation: 1 } }, 'awaitsFetch'],
    ['the fetch has failed', { fetched: { error: new GitError('FetchFailed', '') } }, 'fetchFailed'],
    ['a newer commit is not taken', { fetched: { content: buildContent('c2') } }, 'notNewest'],
    ['another path is not taken', { fetched: { asked: 'x', content: buildContent('c1') } }, 'notNewest'],
    [
      'there is no disk yet',
      { spec: approved, erasure: { loss: { text: '', hasNoDiskYet: true } } },
      undefined,
    ],
    ['hold is set', { spec: { hold: 'Disruption' } }, 'held'],
    ['an approved commit is being applied', { spec: approved, isApplied: false }, undefined],
    ['the approval is older than the drift', { spec: approved }, 'held'],
    ['it prunes under hold', { spec: { hold: 'DataLoss' }, erasure: { action: 'Delete' } }, undefined],
  ];
  for (const [name, given, cause] of cases)
    it(`${cause === undefined ? 'erases' : 'waits'} if ${name}`, () => assert.equal(decide(given), cause));
});
