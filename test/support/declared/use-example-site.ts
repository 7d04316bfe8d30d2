import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import path from 'node:path';

import { root } from '../../../scripts/root.ts';
import { events } from '../../../src/api/builtin.ts';
import { isTrue } from '../../../src/api/conditions.ts';
import { instances } from '../../../src/api/generated/resources.ts';
import { neverAborted } from '../build-objects.ts';
import type { Step } from '../docs/parse-commands.ts';
import { parsePage } from '../docs/parse-page.ts';
import { findSecretLeaks } from '../members/secret-leaks.ts';
import { ExampleSite } from './example-site.ts';

/** Registers mocha's hooks, and the test that builds the site by the page's commands. `recovery` has the page's other commands. */
export function useExampleSite(page: string, options: Parameters<ExampleSite['prepare']>[0]) {
  const site = new ExampleSite();
  const { steps } = parsePage(page, readFileSync(path.join(root, page), 'utf8'));
  const end =
    steps.findLastIndex(({ command, place }) => command.startsWith('kubectl wait') && place === 'rome1') + 1;
  const recovery: readonly Step[] = steps
    .slice(end)
    .filter(({ place, command }) => place ?? command === 'destroy paris');
  const readPassword = () => readFile(path.join(site.keys, 'db-password'), 'utf8');

  /** Logs in with the password from the key directory. As an argument, it would be in the audit log. */
  async function query(sql: string): Promise<string> {
    const script = 'read -r word; PGPASSWORD=$word psql -h 127.0.0.1 -U postgres -Atc "$0"';
    const psql = `sh -c '${script}' '${sql}' <db-password`;
    return (await site.run({ command: `muster exec db -n shop -- ${psql}`, place: 'paris1' })).trim();
  }

  before(() => site.prepare(options));
  afterEach(async function () {
    if (this.currentTest?.state !== 'failed') return;
    for (const place of ['paris1', 'rome1']) {
      const command = 'muster git status site -n muster-system; muster git status shop -n shop';
      console.log(await site.run({ command: `set +e; ${command}; :`, place }));
    }
  });
  after(() => site[Symbol.asyncDispose]());

  it('becomes healthy with one command on each host, and shows the password only in its Secret', async () => {
    for (const step of steps.slice(0, end)) await site.run(step);
    assert.equal(await query('select 1'), '1');
    const outputs = [...site.outputs];
    const files = await site.listLogs();
    assert.notEqual(files.length, 0);
    for (const [city, state] of [
      ['paris', 'Running'],
      ['rome', 'Stopped'],
    ] as const) {
      await using api = site.cluster(city).openApi(1);
      const { status } = (await api.get(instances, { name: 'db', namespace: 'shop' }, neverAborted)) ?? {};
      assert.equal(status?.state, state);
      if (city === 'paris') assert(isTrue(status, 'StandbyFresh'));
      const leaks = await findSecretLeaks(api, await readPassword(), { files, outputs });
      assert.deepEqual(leaks, ['Secret shop/db-password']);
      const { items } = await api.list(events, {}, neverAborted);
      assert.deepEqual(
        items.filter(({ reason }) => reason === 'DriftHealed').map(({ message }) => message),
        [],
      );
    }
  });

  return { site, recovery, query };
}
