import assert from 'node:assert/strict';
import type { Instance } from '../../../src/api/generated/instance.ts';
import { statusSummaryOf } from '../../../src/api/status-summary.ts';
import { systemClock } from '../../../src/base/clock.ts';
import { mapConfined } from '../../../src/base/confine-error.ts';
import { silentLogger } from '../../../src/base/logger.ts';
import { formatObjects } from '../../../src/cli/shared/output.ts';
import { logConfinedErrors } from '../../../src/daemon/log-confined-errors.ts';
import type { Call } from '../../../src/lxd-api/call.ts';
import { listInstances } from '../../../src/lxd-api/instances/read-instances.ts';
import { confineField } from '../../../web/model/confine-field.ts';
import { selectObjects } from '../../../web/model/rows.ts';
import { buildInstance } from '../../support/build-objects.ts';
import { pathOf } from '../../../src/lxd-api/collection.ts';

const broken: Instance = {
  ...buildInstance('broken', { spec: { devices: { a: null as never } } }),
  status: { conditions: [null as never] },
};
const all = [broken, buildInstance('sound')];
const readName = ({ metadata: { name } }: Instance): string =>
  name === 'broken' ? assert.fail('odd') : name;

describe('an object that cannot be read', () => {
  it('is logged once, with its name', () => {
    const subjects: unknown[] = [];
    const stop = logConfinedErrors({
      ...silentLogger,
      error: (fields) => subjects.push((fields as { subject: string }).subject),
    });
    const names = [mapConfined(all, readName), mapConfined(all, readName)];
    stop();
    assert.deepEqual([names, subjects], [[['sound'], ['sound']], ['Instance default/broken']]);
  });

  for (const recursion of [1, 2])
    it(`stays in LXD's list with recursion ${recursion}`, async () => {
      const call = {
        clock: systemClock,
        clusterApi: {
          list: ({ kind }: { kind: string }) => Promise.resolve({ items: kind === 'Instance' ? all : [] }),
        },
        collection: 'instances',
        namespace: 'default',
        query: new URLSearchParams(),
        recursion,
        request: { headers: {} },
      };
      const reply = JSON.stringify(await listInstances(call as unknown as Call));
      assert.match(reply, /its settings cannot be shown.*"name":"broken".*"name":"sound"/);
    });

  it("has a path in LXD's API, whatever it names", () => {
    assert.equal(pathOf(['storage-pools', '\ud800']), '/1.0/storage-pools/%EF%BF%BD');
  });

  it("has a marked cell in muster's tables", () => {
    assert.equal(formatObjects(all, [{ title: 'NAME', cell: readName }], 'csv'), '<error>\nsound\n');
  });

  it('is a problem on the page, whose lists are still sorted and filtered', () => {
    const fields = [confineField({ key: 'name', text: readName })];
    assert.equal(statusSummaryOf(broken).word, 'Unreadable');
    assert.deepEqual(selectObjects(all, fields, { filter: '', sort: '-name' }), all.toReversed());
    assert.deepEqual(selectObjects(all, fields, { filter: 'so', sort: '' }), [all[1]]);
  });
});
