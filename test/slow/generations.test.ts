import assert from 'node:assert/strict';

import { neverAborted } from '../support/build-objects.ts';
import { readDefinitions } from '../support/kinds.ts';
import type { GitSite } from '../support/members/git-site.ts';
import { checkGenerations } from '../support/workloads/check-generations.ts';
import { undeclarableKinds, type SiteObject } from '../support/workloads/site-manifests.ts';
import { startWholeSite } from '../support/workloads/start-whole-site.ts';

/** The API server refuses each edit of these objects. */
const immutableKinds = ['BackupRestore', 'MaintenanceReview', 'Transfer'];

describe('every condition of every kind follows the generation', function () {
  this.timeout(180_000);
  const opened = new AsyncDisposableStack();
  let site: GitSite;
  let all: readonly SiteObject[];

  before(async () => {
    const started = await startWholeSite(opened);
    ({ site, all } = started);
    await started.repository.change({ suspend: true });
  });
  after(() => opened.disposeAsync());

  for (const { kind, schema } of readDefinitions().map((definition) => definition.kind))
    it(kind, async () => {
      assert.ok(schema.properties?.['status']?.properties?.['observedGeneration'], 'the CRD lacks the field');
      const resource = await site.resourceOf({
        apiVersion: 'muster.dev/v1alpha1',
        kind,
        metadata: { name: '' },
      });
      // The site's Member has no host, and the cluster creates the objects of some kinds itself.
      const objects = [...undeclarableKinds, 'Member'].includes(kind)
        ? (await site.api.list(resource, {}, neverAborted)).items
        : all.map(({ object }) => object).filter((object) => object.kind === kind);
      let accepted = 0;
      for (const object of objects) accepted += await checkGenerations(site, object);
      if (!undeclarableKinds.includes(kind)) assert.equal(accepted === 0, immutableKinds.includes(kind));
    });
});
