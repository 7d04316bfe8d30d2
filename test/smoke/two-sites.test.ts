import assert from 'node:assert/strict';

import { runMuster } from '../support/clients/run-muster.ts';
import { clusterTimeoutMs } from '../support/cluster.ts';
import { buildDeclaredInstance, toFiles } from '../support/declared/site-manifests.ts';
import { checkService, readMode, useTwoSites } from '../support/declared/two-sites.ts';
import { waitUntilReady } from '../support/workloads/instances.ts';
import { assertNeverTwice, cutPower } from '../support/workloads/replication.ts';

describe('smoke: two sites that share a directory in Git, beside forced applies', function () {
  this.timeout(clusterTimeoutMs);
  const open = useTwoSites({
    a: { name: 'dsma', members: 1 },
    b: { name: 'dsmb', members: 1 },
  });

  it('fails over for good, although the manifest of the standby is unchanged', async () => {
    const { a, b, sites } = open();
    const names = ['cache', 'db', 'web-0'];
    await checkService(a, ['db', 'web-0'], { left: 'first' });
    await runMuster(a, ['replicator', 'run', 'safe']);
    // This one has no replica yet, so the promoted standby creates it from its image.
    await open().push(toFiles('shop', { cache: buildDeclaredInstance('cache') }));
    await waitUntilReady(a, ['cache']);
    // An automatic failover first waits for a minute, so that is in long/declared.
    await sites.a[Symbol.asyncDispose]();
    await cutPower(a);
    await runMuster(b, ['project', 'promote-replica', 'default']);
    await checkService(b, names, { found: 'first', left: 'second' });
    await sites.b.assertCalm();
    assert.deepEqual([await readMode(b), b.runs.list().length], ['leader', names.length]);
    for (const name of names) assertNeverTwice(open(), name);
  });
});
