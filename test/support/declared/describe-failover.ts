import assert from 'node:assert/strict';

import { findCondition } from '../../../src/api/conditions.ts';
import { instances } from '../../../src/api/generated/resources.ts';
import { runMuster } from '../clients/run-muster.ts';
import { eventually } from '../eventually.ts';
import { assertNeverTwice, untilStates } from '../workloads/replication.ts';
import { buildDeclaredInstance, buildDeclaredSet, toFiles } from './site-manifests.ts';
import { checkService, declareMode, readMode, type TwoSites } from './two-sites.ts';

/** Registers the tests of an automatic failover, and of the way back. */
export function describeFailover(open: () => TwoSites, wayBack: 'commands' | 'commits'): void {
  const names = ['cache', 'db', 'web-0'];
  const replicate = (...flags: string[]) => runMuster(open().a, ['replicator', 'run', 'safe', ...flags]);
  const command = (site: 'a' | 'b', verb: string, ...flags: string[]) =>
    runMuster(open()[site], ['project', `${verb}-replica`, 'default', ...flags]);
  const steps = {
    commands: {
      demoteA: () => command('a', 'demote'),
      demoteB: () => command('b', 'demote'),
      promoteA: () => command('a', 'promote', '--heir', 'b'),
    },
    commits: {
      demoteA: () => open().push({ ...declareMode('a', 'standby'), ...declareMode('b', 'leader') }),
      demoteB: () => open().push(declareMode('b', 'standby')),
      promoteA: () => open().push(declareMode('a', 'leader')),
    },
  }[wayBack];

  it('runs the shared directory on the primary alone, also an instance that a commit adds', async () => {
    const { a, b, sites } = open();
    await open().push(toFiles('shop', { cache: buildDeclaredInstance('cache') }));
    await checkService(a, names, { left: 'first' });
    await untilStates(b, {});
    await replicate();
    await open().untilArmed();
    await Promise.all([sites.a.assertCalm(), sites.b.assertCalm()]);
    assert.deepEqual(b.runs.list(), []);
  });

  it('fails over, and stays the leader although its manifest says standby', async () => {
    const { b, sites } = open();
    await open().losePrimary();
    await checkService(b, names, { found: 'first', left: 'second' });
    await sites.b.assertCalm();
    assert.equal(await readMode(b), 'leader');
  });

  it('starts nothing on the former primary, whose manifest says leader', async () => {
    const { a, sites } = open();
    await open().powerOnPrimary();
    await eventually('the refusal to start', 90_000, async () => {
      const { status } = await a.get(instances, 'db');
      assert.match(findCondition(status, 'Prepared')?.message ?? '', /is not a standby/);
    });
    await sites.a.assertCalm();
    assert.deepEqual(a.runs.listRunning(), []);
  });

  it(`fails back by ${wayBack}, with what was added meanwhile, and is armed again`, async () => {
    const { a, b, sites } = open();
    const all = [...names, 'web-1'];
    await steps.demoteA();
    await open().push(toFiles('shop', { web: buildDeclaredSet('web', 2) }));
    await checkService(b, all, { found: 'second', left: 'third' });
    await replicate('--restore');
    await steps.demoteB();
    await replicate('--restore');
    await steps.promoteA();
    await checkService(a, all, { found: 'third', left: 'fourth' });
    await replicate();
    await open().untilArmed();
    await Promise.all([sites.a.assertCalm(), sites.b.assertCalm()]);
    for (const name of all) assertNeverTwice(open(), name);
    // A second start would show a demotion that was undone.
    assert.deepEqual([b.runs.list().length, b.runs.listRunning()], [all.length, []]);
  });
}
