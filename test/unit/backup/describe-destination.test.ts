import assert from 'node:assert/strict';
import { describeDestination, type Listing } from '../../../src/backup/points/describe-destination.ts';

describe('backup/points/describe-destination', () => {
  const now = '2030-01-01T12:00:00Z';
  const ran = { lastRun: { id: 'one' }, lastComplete: { id: 'one' } };
  const report = (status: object, listing: Listing | string) =>
    describeDestination({ status }, listing, Date.parse(now));
  const holding = (...ids: string[]) => ({ ids: new Set(ids), isRemote: false, isAllEncrypted: true });

  it('says nothing before the first run', () => {
    assert.deepEqual([report({}, holding()), report({}, 'no such directory')], [undefined, undefined]);
  });

  it('renews its time only about once an hour', () => {
    const seenAfter = (seenAt: string) => report({ ...ran, destination: { seenAt } }, holding('one')).seenAt;
    assert.deepEqual(['2030-01-01T11:30:00Z', '2030-01-01T11:00:00Z'].map(seenAfter), [
      '2030-01-01T11:30:00Z',
      now,
    ]);
  });

  it('vouches for no backup after a failed listing', () => {
    const { seenAt, problem } = report({ ...ran, destination: { seenAt: now } }, 'access denied');
    assert.deepEqual([seenAt, problem], [undefined, 'its backups cannot be listed: access denied']);
  });

  it('reports that the newest complete backup is gone, unless a run may have pruned it', () => {
    assert.match(report(ran, holding('older')).problem, /one, is no longer at the destination/);
    assert.equal(report({ ...ran, running: { id: 'two' } }, holding('two')).problem, undefined);
  });
});
