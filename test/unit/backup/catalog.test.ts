import assert from 'node:assert/strict';
import { labelFormats, type BackupLabel } from '../../../src/backup/backup-index.ts';
import { chooseBackup, splitBackupDirectory } from '../../../src/backup/catalog.ts';
import { listWanted } from '../../../src/backup/list-wanted.ts';
import { listExpired } from '../../../src/backup/retention.ts';
import { buildImage, buildInstance, buildVolume } from '../../support/build-objects.ts';

/** Newest first: C is complete, P partial, U unfinished; s is of another schedule, c of another cluster. */
function buildLabels(letters: string): readonly BackupLabel[] {
  return letters.split('').map((letter, at) => ({
    ...{ format: labelFormats.Full, id: `${at}`, startedAt: '', isEncrypted: false },
    clusterId: letter === 'c' ? 'other' : 'own',
    schedule: letter === 's' ? 'other' : 'own',
    state: letter === 'P' ? 'Partial' : letter === 'U' ? 'Unfinished' : 'Complete',
  }));
}

describe('backup: the folder of one', () => {
  const id = 'nightly-20260102-030000-0a1b2c';
  for (const [directory, place] of [
    [`/mnt/backups/${id}/`, '/mnt/backups'],
    [id, process.cwd()],
    [`https://s3.example.org/bucket/${id}`, 'https://s3.example.org/bucket'],
    ['/mnt/backups', undefined],
  ] as const)
    it(`${directory} lies in ${place}`, () =>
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
    ['CUC', 2, '1'],
    ['CscC', 1, '3'],
  ] as const)
    it(`of ${letters}, keeping ${keep}, removes [${gone}]`, () => {
      const labels = buildLabels(letters);
      assert.equal(
        listExpired(labels, labels[0] ?? assert.fail(), { keep })
          .map(({ id }) => id)
          .join(''),
        gone,
      );
    });

  it('keeps the one just made although the clock was set back', () => {
    const labels = buildLabels('CC');
    assert.deepEqual(listExpired(labels, labels[1] ?? assert.fail(), { keep: 1 }), [labels[0]]);
  });
});

describe('backup: which one is read', () => {
  for (const [letters, id, want] of [
    ['UPCC', undefined, '2'],
    ['UPP', undefined, '1'],
    ['PC', '0', '0'],
    ['Cc', '1', '1'],
    ['Cc', undefined, /several clusters/],
    ['UC', '0', /no completed backup found 0/],
    ['', undefined, /no completed backup found;/],
  ] as const)
    it(`of [${letters}], asked for ${id ?? 'any'}: ${String(want)}`, () => {
      const choose = () => chooseBackup(buildLabels(letters), id).id;
      if (typeof want === 'string') assert.equal(choose(), want);
      else assert.throws(choose, want);
    });
});

describe('backup: what it has to hold', () => {
  it('is what has been made, without images that a remote has and nobody uses', () => {
    const status = { digest: 'sha256:1' };
    const remote = { spec: { source: { remote: 'images', alias: 'debian/13' } }, status };
    const wanted = listWanted({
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
