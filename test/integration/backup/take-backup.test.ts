import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { Readable } from 'node:stream';
import type { KubernetesObject } from '../../../src/api/meta.ts';
import { instanceFinalizer } from '../../../src/api/names.ts';
import { backupHeaderFormats } from '../../../src/backup/backup-index.ts';
import { openDirectoryStore } from '../../../src/backup/directory-store.ts';
import { runBackup } from '../../../src/backup/run-backup.ts';
import { systemClock } from '../../../src/base/clock.ts';
import type { ClusterApi } from '../../../src/runtime/cluster-api.ts';
import { buildCondition, buildInstance } from '../../support/build-objects.ts';
import { answerWith } from '../../support/controllers/answer-with.ts';

type Moment = 'tell' | 'tryStore';

const label = {
  id: 'one',
  clusterId: 'c',
  schedule: 'nightly',
  startedAt: '2026-01-01T00:00:00Z',
  ...({ format: backupHeaderFormats.Full, state: 'Unfinished', isEncrypted: false } as const),
};
const build = (name: string, renamedFrom?: string, uid = name, namespace = 'blue') =>
  buildInstance(name, { namespace, uid, status: { imageDigest: 'd', member: 'n1', renamedFrom } });

describe('backup: an instance that disappears before it is backed up', () => {
  let directory = '';
  beforeEach(async () => (directory = await mkdtemp(path.join(tmpdir(), 'muster-backup-'))));
  afterEach(() => rm(directory, { recursive: true }));

  /** At that moment, others take the place of `web`. Only the member of a snapshot has its content, and that is offline. */
  async function backUp(moment: Moment, after: readonly KubernetesObject[], beside: KubernetesObject[] = []) {
    const objects: KubernetesObject[] = [build('web'), ...beside];
    const pass = (now: Moment) => () => {
      if (now === moment) objects.splice(0, 1, ...after);
      return Promise.resolve();
    };
    const create = (_resource: object, { metadata, ...snapshot }: KubernetesObject) => {
      const { uid = '' } = objects.find((one) => one.metadata.name === 'web')?.metadata ?? {};
      const ownerReferences = [{ apiVersion: snapshot.apiVersion, kind: 'Instance', name: 'web', uid }];
      const taken = { ...snapshot, status: { member: 'holder', conditions: [buildCondition('Ready')] } };
      objects.push({ ...taken, metadata: { ...metadata, ownerReferences } });
    };
    const asked: string[] = [];
    const deps = {
      clusterApi: { ...answerWith(objects), create } as unknown as ClusterApi, // takes each snapshot at once
      clock: systemClock,
      findEndpoint(member: string) {
        asked.push(member);
        return member === 'n1' ? { server: '', caPem: '' } : undefined;
      },
      packStore: () => Promise.resolve(Readable.from([Buffer.from('store')])),
      tryStore: pass('tryStore'),
    };
    const run = { place: { backupStore: openDirectoryStore(directory), key: undefined }, label, spec: {} };
    const hooks = { report: pass('tell'), warn: (_reason: string, message: string) => assert.fail(message) };
    const taken = await runBackup(deps, { ...run, ...hooks }, new AbortController().signal);
    const reason = taken.index.missing.find(({ uid }) => uid === 'web')?.reason;
    return { state: taken.label.state, reason, isRead: asked.includes('holder') };
  }

  const cases = [
    ['is not missed when it was deleted', 'tell', [], false],
    ['is not missed when a new instance has come', 'tell', [build('shop')], false],
    ['is not missed for a rename in another namespace', 'tell', [build('shop', 'web', 'new', 'red')], false],
    ['is missed when it was renamed', 'tell', [build('shop', 'web')], true],
    ['is missed when it was renamed twice', 'tell', [build('shop', 'between')], true],
    ['is missed when it was renamed while the store was tried', 'tryStore', [build('shop', 'web')], true],
  ] as const;
  for (const [name, moment, after, isMissed] of cases) {
    it(name, async () => {
      const { state, reason } = await backUp(moment, after);
      assert.equal(state, isMissed ? 'Partial' : 'Complete');
      assert.equal(reason?.includes('renamed to shop') ?? false, isMissed);
    });
  }

  for (const [finalizer, want] of Object.entries({
    'example.org/keep': 'Complete',
    [instanceFinalizer]: 'Partial',
  })) {
    it(`leaves the backup ${want} when it is deleted, and held by ${finalizer}`, async () => {
      const web = build('web');
      const metadata = { ...web.metadata, deletionTimestamp: label.startedAt, finalizers: [finalizer] };
      assert.equal((await backUp('tell', [{ ...web, metadata }])).state, want);
    });
  }

  it('is not reported as missing if it was renamed before the backup', async () => {
    assert.equal((await backUp('tell', [], [build('shop', 'former')])).reason, undefined);
  });

  it('is not mistaken for a new instance with the same name', async () => {
    assert.equal((await backUp('tell', [build('web')])).isRead, true);
    assert.equal((await backUp('tell', [build('web', undefined, 'another')])).isRead, false);
  });
});
