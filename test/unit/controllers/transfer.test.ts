import assert from 'node:assert/strict';
import type { Instance } from '../../../src/api/generated/instance.ts';
import type { TransferSpec, TransferStatus } from '../../../src/api/generated/transfer.ts';
import { replicaOfAnnotation, standbySinceAnnotation, transferLabel } from '../../../src/api/link/replica.ts';
import type { KubernetesObject } from '../../../src/api/meta.ts';
import { sourceAnnotation } from '../../../src/api/source-binding.ts';
import { namePassSnapshot } from '../../../src/controllers/transfer/snapshot-source-disks.ts';
import { fetchDisks } from '../../../src/controllers/transfer/fetch-disks.ts';
import {
  releaseCopiesPhase,
  cleanUpTransfer,
} from '../../../src/controllers/transfer/release-copies-phase.ts';
import type { TransferContext } from '../../../src/controllers/transfer/transfer-context.ts';
import { planTransferPhase } from '../../../src/controllers/transfer/plan.ts';
import { copyDependencies, createCopiesPhase } from '../../../src/controllers/transfer/prepare.ts';
import { TransferEndpoint } from '../../../src/controllers/transfer/transfer-endpoint.ts';
import { buildInstance, buildProfile, buildVolume, neverAborted } from '../../support/build-objects.ts';
import { answerWith } from '../../support/controllers/answer-with.ts';

const run = '0123456789ab';
const web = { kind: 'Instance', name: 'web' } as const;

function openSide(objects: readonly KubernetesObject[], deeds?: string[]): TransferEndpoint {
  const api = answerWith(
    [{ apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'default' } }, ...objects],
    deeds,
  );
  return new TransferEndpoint({ own: api, linked: () => api }, 'rome', 'default', neverAborted);
}

function buildTransferContext(
  spec: TransferSpec,
  status: TransferStatus,
  source: TransferEndpoint,
  target: TransferEndpoint,
): TransferContext {
  const stored = { apiVersion: '', kind: 'Transfer', metadata: { name: 'away', uid: 'secret' }, spec };
  const disks = [{ ...spec.of, uid: 'original' }];
  const context = { stored, spec, status: { disks, ...status }, run, source, target };
  return { ...context, nowMs: 0, warn: () => undefined };
}

describe('controllers: a Transfer', () => {
  const move = { of: web, to: 'rome', mode: 'Move' } as const;
  const held = buildInstance('web', { uid: 'original', spec: { hold: run } });

  it('does not use a snapshot that a user has created under the name of the final one', async () => {
    const deeds: string[] = [];
    const early = {
      apiVersion: '',
      kind: 'Snapshot',
      metadata: { name: `web.transfer-${run}-final` },
      spec: { of: web },
    };
    await fetchDisks(
      buildTransferContext(move, { final: true }, openSide([held, early], deeds), openSide([held])),
    );
    assert.match(deeds.join(), /^create web\.transfer-[0-9a-f]{12}-final$/);
  });

  it('deletes the source instance only if the target is its copy, and not just an instance of the same name', async () => {
    const handOverTo = async (isCopy: boolean) => {
      const deeds: string[] = [];
      const context = buildTransferContext(move, { final: true }, openSide([held], deeds), openSide([]));
      const restored = isCopy ? { snapshot: namePassSnapshot(context, web) } : undefined;
      const target = openSide([buildInstance('web', { status: { state: 'Running', restored } })]);
      await releaseCopiesPhase({ ...context, target });
      return deeds;
    };
    assert.deepEqual(await handOverTo(true), ['delete web']);
    assert.deepEqual(await handOverTo(false), []);
  });

  it('does not treat a snapshot as its own only because the name matches', async () => {
    const context = buildTransferContext(move, { final: true }, openSide([]), openSide([held]));
    const early = {
      apiVersion: '',
      kind: 'Snapshot',
      metadata: { name: namePassSnapshot(context, web) },
      spec: { of: web },
    };
    await assert.rejects(
      async () => fetchDisks({ ...context, source: openSide([held, early]) }),
      /deleted or replaced/,
    );
  });

  it('deletes its copy after a failure, and not a disk that a user has put on hold', async () => {
    const tidyUp = async (from: { readonly kind: 'Transfer'; readonly name: string } | undefined) => {
      const deeds: string[] = [];
      const target = openSide([buildInstance('web', { spec: { hold: run, from } })], deeds);
      target.changeDisk = () => Promise.resolve(void deeds.push('unprotect'));
      await cleanUpTransfer(
        buildTransferContext(
          { ...move, mode: 'Refresh' },
          { failure: 'it was cancelled' },
          openSide([]),
          target,
        ),
      );
      return deeds;
    };
    assert.deepEqual(await tidyUp({ kind: 'Transfer', name: 'away' }), ['unprotect', 'delete web']);
    assert.deepEqual(await tidyUp({ kind: 'Transfer', name: 'earlier' }), []);
    assert.deepEqual(await tidyUp(undefined), []);
  });

  for (const [release, metadata] of [
    ['this release', { annotations: { [sourceAnnotation]: 'web/gone' } }],
    ['0.5.0', { creationTimestamp: '2026-01-01T00:00:00Z' }],
  ] as const)
    it(`does not move a later instance of the name in a request that ${release} stored`, async () => {
      const later = buildInstance('web', { status: { member: 'n1', imageDigest: 'd' } });
      Object.assign(later.metadata, { creationTimestamp: '2026-01-01T00:00:01Z' });
      const context = buildTransferContext(move, {}, openSide([later]), openSide([]));
      Object.assign(context.stored.metadata, metadata);
      await assert.rejects(async () => planTransferPhase(context), /not the one that had that name/);
    });

  const within = { of: web, targetNamespace: 'blue', mode: 'Move' } as const;

  it('fails within the cluster when the fetched snapshot is stalled', async () => {
    const context = buildTransferContext(within, { final: true }, openSide([]), openSide([]));
    const metadata = { name: namePassSnapshot(context, web), uid: 's', labels: { [transferLabel]: run } };
    const taken = {
      apiVersion: '',
      kind: 'Snapshot',
      metadata,
      spec: { of: web },
      status: { takenAt: 'then' },
    };
    const conditions = [{ type: 'Stalled', status: 'True', message: 'it is a device node' }];
    const fetched = { ...taken, spec: { of: web, from: { uid: 's' } }, status: { conditions } };
    await assert.rejects(
      async () =>
        fetchDisks({ ...context, source: openSide([held, taken]), target: openSide([held, fetched]) }),
      { name: 'TransferRefused', message: /it is a device node/ },
    );
  });

  it('carries a profile to another namespace without its reserved addresses', async () => {
    const nic = { network: 'lan', hwaddr: '00:16:3e:00:00:01', ipv4Address: '10.0.0.5' };
    const profile = buildProfile('default', { spec: { devices: { eth0: { type: 'nic', nic } } } });
    const created: unknown[] = [];
    const target = openSide([]);
    target.create = (_resource, one) => Promise.resolve(created.push(Reflect.get(one, 'spec')) as never); // the result is not read
    await copyDependencies(buildTransferContext(within, {}, openSide([held, profile]), target), held);
    assert.deepEqual(created, [{ devices: { eth0: { type: 'nic', nic: { network: 'lan' } } } }]);
  });

  const volume = { ...buildVolume('data', { path: '/made' }), metadata: { name: 'data', uid: 'original' } };
  const refresh = { of: { kind: 'StorageVolume', name: 'data' }, from: 'rome', mode: 'Refresh' } as const;

  it('does not refresh a volume of a running instance, whose writes would be lost at its next stop', async () => {
    const spec = { devices: { data: { type: 'disk', disk: { path: '/srv', volume: 'data' } } } } as const;
    const planWith = (status: Instance['status']) =>
      planTransferPhase(
        buildTransferContext(
          refresh,
          {},
          openSide([volume]),
          openSide([volume, buildInstance('db', { spec, status })]),
        ),
      );
    await assert.rejects(
      planWith({ member: 'a', state: 'Running' }),
      /instance db is running with volume data/,
    );
    assert.equal(await planWith({}), 'Preparing');
  });

  for (const [what, annotations, isKept] of [
    ['a copy of this very original', { [replicaOfAnnotation]: 'original' }, false],
    ['a copy of something else', { [replicaOfAnnotation]: 'other' }, true],
    ['what was moved there', {}, true],
    ['a promoted replica', { [replicaOfAnnotation]: 'original', [standbySinceAnnotation]: 'once' }, true],
  ] as const) {
    it(`${isKept ? 'keeps' : 'overwrites'} ${what} at a refresh`, async () => {
      const deeds: string[] = [];
      const source = openSide([volume]);
      const from = { kind: 'Transfer', name: 'earlier' } as const;
      const copy = { ...volume, metadata: { name: 'data', annotations }, spec: { ...volume.spec, from } };
      await createCopiesPhase(buildTransferContext(refresh, {}, source, openSide([copy], deeds)));
      assert.match(deeds.join(), isKept ? /^create volume-data\.overwritten-\w+$/ : /^$/);
    });
  }

  describe('with a remote cluster whose profiles would take hours to merge', () => {
    const naming = (count: number) =>
      buildInstance('web', { spec: { profiles: Array<string>(count).fill('p') } });
    const withKeys = (count: number) =>
      buildProfile('p', {
        spec: { config: Object.fromEntries(Array.from({ length: count }, (_, key) => [key, ''])) },
      });

    it('refuses an instance that exceeds the maximum number of profiles', () =>
      assert.rejects(openSide([naming(51)]).getDisk(web), /more than 50 profiles/));

    it('refuses a profile that exceeds the maximum number of settings', async () => {
      await assert.rejects(openSide([withKeys(2_000)]).readProfiles(), /more than 1000 settings/);
    });

    it('refuses a string in place of a map', async () => {
      for (const part of [
        { spec: 'x' },
        { spec: { config: 'x' } },
        { metadata: { name: 'web', labels: 'x' } },
      ]) {
        const side = openSide([{ ...naming(1), ...part } as KubernetesObject]);
        await assert.rejects(side.getDisk(web), /a string where a map is expected/);
        await assert.rejects(side.readOrigin(), /a string where a map is expected/);
      }
    });

    it('refuses many objects of the maximum size, and accepts many ordinary ones', async () => {
      const many = (one: KubernetesObject) => Array<KubernetesObject>(5_000).fill(one);
      await assert.rejects(openSide([withKeys(500), ...many(naming(50))]).readOrigin(), /too many/);
      await openSide([withKeys(50), ...many(naming(3))]).readOrigin();
    });
  });
});
