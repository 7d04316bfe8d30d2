import assert from 'node:assert/strict';
import { instances } from '../../../src/api/generated/resources.ts';
import { listCopiedDisks } from '../../../src/api/healing/standby.ts';
import { HostError } from '../../../src/hostagent/exec/host-error.ts';
import { createCopyAuditor } from '../../../src/hostagent/standby/audit-copy.ts';
import { nameStandbySlotVolume } from '../../../src/hostagent/standby/name-standby-slot-volume.ts';
import { describeDisk } from '../../../src/hostagent/standby/standby-records.ts';
import { buildInstance, neverAborted } from '../../support/build-objects.ts';
import { MemoryClusterApi } from '../../support/controllers/memory-cluster-api.ts';
import { FakeClock } from '../../support/fake-clock.ts';

const at = '2030-01-01T00:00:00Z';
const check = '2030-01-01T01:00:00Z';
const copy = { serial: 5, at, volumes: [{ name: 'data', uid: 'v', pool: 'slow' }] };

interface Differences {
  record?: object | null;
  lostPool?: string;
  isCached?: boolean;
  list?: () => Promise<string[]>;
  standby?: object;
  member?: string;
}

describe('hostagent/standby/audit-copy', () => {
  const unavailable = () => Promise.reject(new HostError('Unavailable', 'its disk is not mounted'));
  const cases: [string, Differences, 'confirmed' | 'unanswered' | 'withdrawn'][] = [
    ['confirms a copy that is there', {}, 'confirmed'],
    ['confirms it while the next round is written', { record: { receiving: 6 } }, 'confirmed'],
    [
      'confirms it when the next round is not reported yet',
      { record: { serial: 6, doneAt: check } },
      'confirmed',
    ],
    [
      'confirms it as the former member',
      { standby: { member: 'c', former: { member: 'b', pool: 'local' } } },
      'confirmed',
    ],
    ['withdraws it without its root disk', { lostPool: 'local' }, 'withdrawn'],
    ['withdraws it without a volume', { lostPool: 'slow' }, 'withdrawn'],
    ['withdraws it although a cached listing has it', { lostPool: 'local', isCached: true }, 'withdrawn'],
    ['withdraws it on a new host', { record: null }, 'withdrawn'],
    ['withdraws it if it has been overwritten', { record: { serial: 7, doneAt: check } }, 'withdrawn'],
    ['withdraws it if it is being overwritten', { record: { serial: 6, receiving: 7 } }, 'withdrawn'],
    ['says nothing while a pool cannot be read', { list: unavailable }, 'unanswered'],
    ['leaves a copy alone that a healing has promoted', { lostPool: 'local', member: 'b' }, 'unanswered'],
  ];
  for (const [title, { record = {}, lostPool, isCached = false, list, standby, member = 'a' }, want] of cases)
    it(title, async () => {
      const status = { member, standby: { member: 'b', pool: 'local', copy, check, ...standby } };
      const stored = buildInstance('db', { uid: 'u', resourceVersion: '1', status });
      const disks = listCopiedDisks(stored, copy).map((disk) => describeDisk(stored, disk));
      const listSlots = (pool: string, _signal: AbortSignal, freshness?: string) =>
        Promise.resolve(
          disks
            .filter(
              (one) => one.pool === pool && (pool !== lostPool || (isCached && freshness !== 'current')),
            )
            .map((one) => nameStandbySlotVolume(one, 5)),
        );
      const clusterApi = new MemoryClusterApi([stored]);
      const audit = createCopyAuditor({
        clusterApi,
        clock: new FakeClock(),
        memberName: 'b',
        events: { record: () => undefined },
        disks: { list: list ?? listSlots },
        records: {
          get: () => Promise.resolve(record === null ? undefined : { serial: 5, doneAt: at, ...record }),
        },
      });
      await audit(stored, neverAborted);
      const after = (await clusterApi.get(instances, stored.metadata)).status.standby;
      const outcomes = {
        confirmed: [undefined, check, 5],
        withdrawn: [undefined, undefined, undefined],
        unanswered: [check, undefined, 5],
      };
      assert.deepEqual([after.check, after.copy?.seenAt, after.copy?.serial], outcomes[want]);
    });
});
