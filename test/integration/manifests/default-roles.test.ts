import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { silentLogger as logger } from '../../../src/base/logger.ts';
import { systemClock } from '../../../src/base/clock.ts';
import { FightLedger } from '../../../src/manifests/fights/fight-ledger.ts';
import { syncDirectory } from '../../../src/manifests/sync-directory.ts';
import { createPruneJudges } from '../../../src/plan/prune/create-prune-judges.ts';
import { createClusterApi } from '../../../src/runtime/create-cluster-api.ts';
import { createTestClient, type TestClient } from '../../support/apiserver/api-client.ts';
import { startTestApiServer, type TestApiServer } from '../../support/apiserver/api-server.ts';
import { neverAborted } from '../../support/build-objects.ts';

const file = '24-transfer-roles.yaml';
const roles = '/apis/rbac.authorization.k8s.io/v1/clusterroles';

describe('manifests: the default roles after an upgrade', () => {
  let server: TestApiServer;
  let admin: TestClient;
  let clusterApi: ReturnType<typeof createClusterApi>;

  before(async () => {
    server = await startTestApiServer();
    admin = createTestClient(server.url, server.adminTls);
    clusterApi = createClusterApi({ server: server.url, ...server.adminTls });
  });
  after(async () => {
    await Promise.all([admin.close(), clusterApi.close()]);
    await server.close();
  });

  async function sow(text: string): Promise<void> {
    const source = { id: 'default', directory: '/seeds', policy: 'seed', files: [{ file, text }] } as const;
    const memory = { parsed: new WeakMap(), applied: new Map(), fights: new FightLedger(systemClock) };
    assert.deepEqual(
      (
        await syncDirectory(
          { clusterApi, judgePruning: createPruneJudges(server.store), logger },
          source,
          memory,
          neverAborted,
        )
      ).problems,
      [],
    );
  }
  const mayTransfer = async (role: string): Promise<boolean> =>
    (await admin.send('GET', `${roles}/${role}`)).text.includes('instances/transfer');

  it('get what the release adds, unless a user has changed their rules', async () => {
    const text = await readFile(new URL(`../../../manifests/default/${file}`, import.meta.url), 'utf8');
    await sow(text.replaceAll('instances/transfer, ', ''));
    assert.equal(await mayTransfer('muster:link-peer'), false);
    const rules = [{ verbs: ['get'], apiGroups: [''], resources: ['namespaces'] }];
    const headers = { 'content-type': 'application/merge-patch+json' };
    await admin.send('PATCH', `${roles}/muster:link-source`, { rules }, headers);
    await sow(text);
    assert.deepEqual(await Promise.all(['muster:link-peer', 'muster:link-source'].map(mayTransfer)), [
      true,
      false,
    ]);
  });
});
