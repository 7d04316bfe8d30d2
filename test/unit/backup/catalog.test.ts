import assert from 'node:assert/strict';
import { backupHeaderFormats, type BackupHeader } from '../../../src/backup/backup-index.ts';
import { chooseBackup, splitBackupDirectory } from '../../../src/backup/catalog.ts';
import { listItemsToBackUp, type Selection } from '../../../src/backup/list-items-to-back-up.ts';
import { listExpired } from '../../../src/backup/retention.ts';
import { buildImage, buildInstance, buildVolume } from '../../support/build-objects.ts';

/** Newest first: C is complete, P partial, T torn, U unfinished; s is of another schedule, c of another cluster. */
function buildLabels(letters: string): readonly BackupHeader[] {
  return letters.split('').map((letter, at) => ({
    format: backupHeaderFormats.Full,
    id: `${at}`,
    startedAt: '',
    isEncrypted: false,
    clusterId: letter === 'c' ? 'other' : 'own',
    schedule: letter === 's' ? 'other' : 'own',
    consistency: letter === 'T' ? 'Torn' : undefined,
    state: 'PT'.includes(letter) ? 'Partial' : letter === 'U' ? 'Unfinished' : 'Complete',
  }));
}

describe('backup: parsing the path of a backup directory', () => {
  const id = 'nightly-20260102-030000-0a1b2c';
  for (const [directory, place] of [
    [`/mnt/backups/${id}/`, '/mnt/backups'],
    [id, process.cwd()],
    [`https://s3.example.org/bucket/${id}`, 'https://s3.example.org/bucket'],
    ['/mnt/backups', undefined],
  ] as const)
    it(`finds the destination of ${directory}: ${place}`, () =>
      assert.deepEqual(splitBackupDirectory(directory), place && { place, id }));
});

describe('backup: retention', () => {
  for (const [letters, keep, gone] of [
    ['CCC', 3, ''],
    ['CCCC', 2, '23'],
    ['PPPC', 1, '12'],
    ['PPPCC', 2, '2'],
    ['CPC', 1, '12'],
    ['CPCP', 2, '3'],
    ['TTC', 1, '1'],
    ['TTP', 1, '1'],
    ['CUC', 2, '1'],
    ['CscC', 1, '3'],
  ] as const)
    it(`of the backups ${letters} with keep=${keep}, removes [${gone}]`, () => {
      const labels = buildLabels(letters);
      assert.equal(
        listExpired(labels, labels[0] ?? assert.fail(), { keep })
          .map(({ id }) => id)
          .join(''),
        gone,
      );
    });

  // Monday, 2 March 2026, and earlier. A question mark is a partial backup.
  const days = '03-02T12 03-02T00 03-01T23 02-28T12 02-23T00 02-22T23 01-31T23 01-01T00';
  for (const [times, retention, kept] of [
    [days, { keepDaily: 3 }, '03-02T12 03-01T23 02-28T12'],
    [days, { keepWeekly: 4 }, '03-02T12 03-01T23 02-22T23 01-31T23'],
    [days, { keepMonthly: 12 }, '03-02T12 02-28T12 01-31T23'],
    [days, { keep: 2, keepMonthly: 2 }, '03-02T12 03-02T00 02-28T12'],
    [
      '03-04T00? 03-03T00? 03-02T00? 03-01T00 02-28T00 02-27T00',
      { keepDaily: 2 },
      '03-04T00? 03-03T00? 03-01T00 02-28T00',
    ],
    ['03-02T00 03-01T12? 03-01T00', { keepDaily: 2 }, '03-02T00 03-01T00'],
  ] as const)
    it(`with ${JSON.stringify(retention)}, keeps ${kept}`, () => {
      const labels = times.split(' ').map((id): BackupHeader => ({
        ...(buildLabels(id.endsWith('?') ? 'P' : 'C')[0] ?? assert.fail()),
        id,
        startedAt: `2026-${id.slice(0, 8)}:00:00.000Z`,
      }));
      const expired = listExpired(labels, labels[0] ?? assert.fail(), retention);
      assert.equal(
        labels
          .filter((one) => !expired.includes(one))
          .map(({ id }) => id)
          .join(' '),
        kept,
      );
    });

  it('does not let a backup with a future timestamp displace other backups', () => {
    const dates = ['2037-01-01', '2027-01-03', '2027-01-02', '2027-01-01'];
    const labels = buildLabels('CCCC').map((label, at) => ({ ...label, startedAt: dates[at] ?? '' }));
    assert.deepEqual(listExpired(labels, labels[1] ?? assert.fail(), { keep: 2 }), [labels[3]]);
  });

  it('keeps the backup just created although the clock was set back', () => {
    const labels = buildLabels('CC');
    assert.deepEqual(listExpired(labels, labels[1] ?? assert.fail(), { keep: 1 }), [labels[0]]);
  });
});

describe('backup: choosing the backup to read', () => {
  for (const [letters, id, want] of [
    ['UPCC', undefined, '2'],
    ['UPP', undefined, '1'],
    ['PC', '0', '0'],
    ['Cc', '1', '1'],
    ['Cc', undefined, /several clusters/],
    ['UC', '0', /no completed backup found with the ID 0/],
    ['', undefined, /no completed backup found;/],
  ] as const)
    it(`among the backups [${letters}], a request for ${id ?? 'any'} gives ${String(want)}`, () => {
      const choose = () => chooseBackup(buildLabels(letters), id).id;
      if (typeof want === 'string') assert.equal(choose(), want);
      else assert.throws(choose, want);
    });
});

describe('backup: the content that a backup must include', () => {
  const devices = { data: { type: 'disk', disk: { path: '/data', volume: 'rows' } } } as const;
  const labels = { tier: 'db' };
  const status = { imageDigest: 'none' };
  const objects = {
    profiles: [],
    instances: [
      buildInstance('db', { labels, spec: { image: 'base', devices }, status }),
      buildInstance('web', { status }),
      buildInstance('far', { namespace: 'red', labels, status }),
    ],
    volumes: [buildVolume('rows'), buildVolume('spare')],
    images: ['base', 'unused'].map((name) => buildImage(name, { status: { digest: 'sha256:1' } })),
  };
  for (const [selection, want] of [
    [{ namespaces: ['red'] }, 'far'],
    [{ selector: { matchLabels: labels } }, 'db far rows base'],
    [{ namespaces: ['default'], selector: { matchLabels: labels } }, 'db rows base'],
  ] satisfies [Selection, string][])
    it(`is ${want} for ${JSON.stringify(selection)}`, () =>
      assert.equal(
        listItemsToBackUp(objects, selection)
          .map(({ name }) => name)
          .join(' '),
        want,
      ));

  it('includes every created disk, but no unused image that a remote has', () => {
    const status = { digest: 'sha256:1' };
    const remote = { spec: { source: { remote: 'images', alias: 'debian/13' } }, status };
    const wanted = listItemsToBackUp({
      profiles: [],
      instances: [
        buildInstance('made', { spec: { image: 'used' }, status: { imageDigest: 'none' } }),
        buildInstance('pending'),
        buildInstance('remnant', {
          deletionTimestamp: '2026-01-01T00:00:00Z',
          finalizers: ['example.org/keep'],
          status: { imageDigest: 'none' },
        }),
      ],
      volumes: [buildVolume('data'), buildVolume('unmade', { path: undefined })],
      images: [
        ...[
          buildImage('own', { status }),
          buildImage('coming'),
          buildImage('used', remote),
          buildImage('cached', remote),
        ],
        buildImage('of-a-restore', {
          namespace: 'muster-system',
          status,
          labels: { 'muster.dev/backup': 'uid' },
        }),
      ],
    });
    assert.deepEqual(
      wanted.map(({ name }) => name),
      ['made', 'data', 'own', 'used'],
    );
  });
});
