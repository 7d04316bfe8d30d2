import assert from 'node:assert/strict';
import type { Replicator } from '../../../src/api/generated/replicator.ts';
import type { Transfer } from '../../../src/api/generated/transfer.ts';
import type { KubernetesObject } from '../../../src/api/meta.ts';
import {
  replicaModeLabel,
  replicaOfAnnotation,
  standbySinceAnnotation,
} from '../../../src/api/link/replica.ts';
import { beginReplicatorRun } from '../../../src/controllers/transfer/begin-run.ts';
import type { TransferTools } from '../../../src/controllers/transfer/transfer.ts';
import { findIncompleteCopyCondition } from '../../../src/reconcilers/replicator/report.ts';
import { buildInstance, buildVolume, neverAborted, buildCondition } from '../../support/build-objects.ts';
import { answerWith } from '../../support/controllers/answer-with.ts';

describe('controllers: a run of a Replicator', () => {
  const annotations = { [standbySinceAnnotation]: 'then', [replicaOfAnnotation]: 'original' };
  const namespace = (mode: string) => ({
    apiVersion: 'v1',
    kind: 'Namespace',
    metadata: { name: 'default', labels: { [replicaModeLabel]: mode }, annotations },
  });
  const spec = { of: { kind: 'Instance', name: 'web' }, to: 'rome' };
  const transfer = { apiVersion: '', kind: 'Transfer', metadata: { name: 'safe.to.rome.web' }, spec };
  const replicator = { metadata: { name: 'safe' }, spec: { cluster: 'rome' } } as Replicator;
  const status = { imageDigest: 'made' };

  const cases: readonly (readonly [string, readonly KubernetesObject[], readonly string[]])[] = [
    ['is there', [buildInstance('web', { status })], []],
    ['was deleted', [], ['patch web {"running":false}']],
    // No later run would know of it, and after a failover it would run there and in the third cluster.
    [
      'is moving away',
      [buildInstance('web', { spec: { hold: 'run' }, status })],
      ['patch web {"running":false}'],
    ],
  ];
  for (const [what, originals, want] of cases) {
    it(`${want.length > 0 ? 'keeps from starting' : 'leaves alone'} a replica whose original ${what}`, async () => {
      const deeds: string[] = [];
      const own = answerWith([namespace('leader'), transfer, ...originals]);
      const other = answerWith([namespace('standby'), buildInstance('web', { annotations })], deeds);
      const tools = { clusterApi: own, clusters: { own, linked: () => other } } as unknown as TransferTools;
      await beginReplicatorRun(tools, replicator, { id: 'next' }, neverAborted);
      assert.deepEqual(deeds, want);
    });
  }

  async function runWithSharedVolume(made: string[], ...known: readonly KubernetesObject[]) {
    const using = (name: string, ...volumes: readonly string[]) => {
      const devices = volumes.map(
        (volume) => [volume, { type: 'disk', disk: { path: `/${volume}`, volume } }] as const,
      );
      return buildInstance(name, { spec: { devices: Object.fromEntries(devices) }, status });
    };
    const disks = [
      using('web', 'own', 'common'),
      using('db', 'common'),
      buildVolume('own'),
      buildVolume('common'),
    ];
    const create = (_resource: object, { spec: { of, withoutVolumes } }: Transfer) =>
      made.push(`${of.name} ${withoutVolumes?.join() ?? '-'}`);
    const own = { ...answerWith([namespace('leader'), ...disks, ...known], made), create };
    const clusters = { own, linked: () => answerWith([namespace('standby')]) };
    await beginReplicatorRun(
      { clusterApi: own, clusters } as unknown as TransferTools,
      replicator,
      { id: 'next' },
      neverAborted,
    );
  }

  it('gives a volume of two instances a Transfer of its own, and leaves it out of theirs', async () => {
    const made: string[] = [];
    await runWithSharedVolume(made);
    assert.deepEqual(made, ['web common', 'db common', 'common -']);
  });

  it('keeps a consistent replica when its volume gets a second writer, and copies the other instances', async () => {
    const made: string[] = [];
    const whole = { ...transfer, status: { capture: { consistency: 'Instant' } } };
    await assert.rejects(runWithSharedVolume(made, whole), /volume common.*Transfer safe.to.rome.web/);
    assert.deepEqual(made, ['db common']);
  });

  it('reports a replica as incomplete unless its original has been stopped since before the copy', () => {
    const copied = { copiedAt: '2027-01-01T12:00:00Z', capture: { missingVolumes: ['common'] } };
    const stoppedAt = (lastTransitionTime: string) =>
      findIncompleteCopyCondition([{ ...transfer, status: copied } as Transfer], (name) =>
        buildInstance(name, {
          status: { conditions: [{ ...buildCondition('Running', { status: 'False' }), lastTransitionTime }] },
        }),
      )?.reason;
    assert.deepEqual(['2027-01-01T11:00:00Z', '2027-01-01T13:00:00Z'].map(stoppedAt), [
      undefined,
      'Incomplete',
    ]);
  });
});
