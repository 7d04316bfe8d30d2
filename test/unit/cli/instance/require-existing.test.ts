import assert from 'node:assert/strict';
import { namespaces } from '../../../../src/api/builtin.ts';
import { images, members, storagePools } from '../../../../src/api/generated/resources.ts';
import {
  describeNotReadyAnywhere,
  requireExisting,
  requireNamespace,
  type NamesOfKind,
} from '../../../../src/cli/instance/shared/require-existing.ts';
import {
  buildCondition,
  buildImage,
  buildMember,
  buildNetwork,
  buildPool,
  neverAborted,
} from '../../../support/build-objects.ts';
import { MemoryClusterApi } from '../../../support/controllers/memory-cluster-api.ts';

describe('cli/instance/shared/require-existing', () => {
  const { apiVersion, kind } = namespaces;
  const connection = {
    clusterApi: new MemoryClusterApi([
      { apiVersion, kind, metadata: { name: 'default' } },
      ...[buildImage('busybox'), buildMember('n1'), buildPool('local')],
      buildImage('old', { deletionTimestamp: '2026-01-01T00:00:00Z' }),
    ]),
    signal: neverAborted,
  };

  it('accepts references to existing objects', async () => {
    await requireNamespace(connection, 'default');
    await requireExisting(connection, 'default', [
      ['image', images, ['busybox']],
      ['member', members, ['n1']],
    ]);
  });

  const refused: readonly (readonly [NamesOfKind, RegExp])[] = [
    [
      ['image', images, ['ubuntu:22.04']],
      /^image "ubuntu:22.04" does not exist in namespace default; available: busybox, old$/,
    ],
    [['image', images, ['old']], /^image "old" is being deleted$/],
    [['member', members, ['n1', 'n9']], /^member "n9" does not exist; available: n1$/],
    [['storage pool', storagePools, ['fast']], /^storage pool "fast" does not exist; available: local$/],
  ];
  for (const [named, message] of refused) {
    it(`refuses ${named[0]} ${named[2].join(', ')}`, async () => {
      await assert.rejects(requireExisting(connection, 'default', [named]), { message });
    });
  }

  it('reports why no member has a network', () => {
    const conditions = [buildCondition('Ready', { status: 'False', message: 'its subnet is taken' })];
    const nowhere = buildNetwork('lan', { status: { conditions } });
    const somewhere = buildNetwork('lan', {
      status: { conditions, members: [{ name: 'n1', state: 'Created' }] },
    });
    assert.deepEqual(describeNotReadyAnywhere('network', nowhere), [
      'network "lan" is not ready: its subnet is taken',
    ]);
    assert.deepEqual(describeNotReadyAnywhere('network', somewhere), []);
  });

  it('reports that -n names no network', async () => {
    const message =
      'namespace "nonet" does not exist; available: default; to choose a network, use --network';
    await assert.rejects(requireNamespace(connection, 'nonet'), { message });
  });
});
