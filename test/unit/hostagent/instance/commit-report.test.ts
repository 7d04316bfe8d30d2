import assert from 'node:assert/strict';
import type { Member } from '../../../../src/api/generated/member.ts';
import { instances } from '../../../../src/api/generated/resources.ts';
import { commitReport } from '../../../../src/hostagent/instance/status/commit-report.ts';
import { OwnStatusWriteFilter } from '../../../../src/hostagent/instance/status/own-status-write-filter.ts';
import type { Informer } from '../../../../src/runtime/informer.ts';
import { buildCondition, buildInstance, buildMember, neverAborted } from '../../../support/build-objects.ts';
import { MemoryClusterApi } from '../../../support/controllers/memory-cluster-api.ts';

describe('hostagent/instance/status/commit-report', () => {
  const cases = [
    { name: 'writes while its member is online', online: 'True', want: 'Running' },
    { name: 'writes before anybody has judged its member', online: 'Unknown', want: 'Running' },
    { name: 'leaves the word to the controllers while it is offline', online: 'False', want: 'Unknown' },
  ] as const;
  for (const { name, online, want } of cases) {
    it(name, async () => {
      const stored = buildInstance('web', {
        resourceVersion: '1',
        status: { member: 'a', state: 'Unknown' },
      });
      const member = buildMember('a', {
        status: { conditions: [buildCondition('Online', { status: online })] },
      });
      const members: Informer<Member> = {
        start: () => undefined,
        synced: Promise.resolve(),
        get: () => member,
        list: () => [member],
        subscribe: () => () => undefined,
      };
      const clusterApi = new MemoryClusterApi([stored]);
      const draft = { ...stored, status: { ...stored.status, state: 'Running' as const } };
      await commitReport(
        { clusterApi, memberName: 'a', informers: { members }, ownReports: new OwnStatusWriteFilter() },
        stored,
        draft,
        neverAborted,
      );
      const shown = await clusterApi.get(instances, { namespace: 'default', name: 'web' });
      assert.equal(shown?.status?.state, want);
    });
  }
});
