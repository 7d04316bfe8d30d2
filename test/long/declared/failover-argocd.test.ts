import assert from 'node:assert/strict';
import path from 'node:path';

import { startArgoCd } from '../../support/clients/argocd.ts';
import { startApplyLoop } from '../../support/declared/apply-loop.ts';
import { assertOnlyAwaitsReplicas } from '../../support/declared/declared-site.ts';
import { describeFailover } from '../../support/declared/describe-failover.ts';
import { useTwoSites, type TwoSitesOptions } from '../../support/declared/two-sites.ts';

const names = ['b', 'shop'];

const startStandby: TwoSitesOptions['startStandby'] = async (cluster, { url, directory }) => {
  const argo = await startArgoCd(
    cluster,
    names.map((name) => ({ repoURL: url, path: name })),
  );
  const loop = startApplyLoop(
    cluster.kubectlEnv,
    names.map((name) => path.join(directory, name)),
  );
  async function sync(): Promise<void> {
    await argo.refresh();
    assert.deepEqual(
      (await argo.sync()).filter((message) => !message.includes('is a standby, and accepts new')),
      [],
    );
  }
  return {
    loop,
    sync,
    async assertCalm() {
      await assertOnlyAwaitsReplicas(loop);
      await sync();
    },
    async [Symbol.asyncDispose]() {
      await loop[Symbol.asyncDispose]();
      await argo[Symbol.asyncDispose]();
    },
  };
};

describe('long: an automatic failover to a site that runs under Argo CD, beside forced applies', function () {
  this.timeout(400_000);
  this.bail(true); // each test continues where the previous one ended
  describeFailover(
    useTwoSites({
      a: { name: 'dfra', members: 1 },
      b: { name: 'dfrb', members: 1 },
      startStandby,
    }),
    'commands',
  );
});
