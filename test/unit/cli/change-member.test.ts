import assert from 'node:assert/strict';
import { apiError } from '../../../src/api/api-error.ts';
import { changeMember } from '../../../src/cli/cluster/shared/member-access.ts';

/** Changes a member that others write to so many times in between; answers the versions that it decided on. */
async function changeAgainst(otherWrites: number): Promise<readonly unknown[]> {
  let version = 0;
  const clusterApi = {
    get: () => Promise.resolve({ metadata: { name: 'n1', resourceVersion: String(version) }, spec: {} }),
    mergePatch() {
      version += 1;
      return version > otherWrites ? Promise.resolve() : Promise.reject(apiError('Conflict', 'was modified'));
    },
  } as unknown as Parameters<typeof changeMember>[0]; // all that it asks of a member that exists
  const seen: unknown[] = [];
  await changeMember(
    clusterApi,
    'n1',
    ({ metadata }) => {
      seen.push(metadata.resourceVersion);
      return {};
    },
    new AbortController().signal,
  );
  return seen;
}

describe('cli: changing a member', () => {
  it('retries with fresh state after a write conflict', async () => {
    assert.deepEqual(await changeAgainst(2), ['0', '1', '2']);
  });

  it('gives up after repeated conflicts', () => assert.rejects(changeAgainst(Infinity), /was modified/));
});
