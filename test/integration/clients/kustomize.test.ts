import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { copyFileSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { loadAll } from 'js-yaml';

import { root } from '../../../scripts/root.ts';

const resources = `
{apiVersion: muster.dev/v1alpha1, kind: Image, metadata: {name: base}, spec: {source: {file: a.tar, member: n1}}}
---
{apiVersion: muster.dev/v1alpha1, kind: PlacementGroup, metadata: {name: apart}, spec: {policy: spread}}
---
{apiVersion: muster.dev/v1alpha1, kind: ClusterGroup, metadata: {name: quick}, spec: {}}
---
{apiVersion: muster.dev/v1alpha1, kind: Network, metadata: {name: lan}, spec: {type: bridge}}
---
{apiVersion: muster.dev/v1alpha1, kind: StoragePool, metadata: {name: ssd}, spec: {driver: dir}}
---
{apiVersion: muster.dev/v1alpha1, kind: StorageVolume, metadata: {name: web}, spec: {pool: ssd, restore: {snapshot: old}}}
---
{apiVersion: muster.dev/v1alpha1, kind: Snapshot, metadata: {name: old}, spec: {of: {kind: StorageVolume, name: web}}}
---
apiVersion: muster.dev/v1alpha1
kind: Profile
metadata: {name: small}
spec:
  devices:
    root: {type: disk, disk: {path: /, pool: ssd}}
    eth1: {type: nic, nic: {network: lan}}
---
apiVersion: muster.dev/v1alpha1
kind: Instance
metadata: {name: web}
spec:
  image: base
  profiles: [default, small]
  placement: {placementGroup: apart, clusterGroup: quick, member: n1}
  devices:
    root: {type: disk, disk: {path: /, pool: ssd}}
    eth0: {type: nic, nic: {network: lan}}
`;

interface Built {
  readonly kind: string;
  readonly metadata: { readonly name: string };
  readonly spec?: unknown;
}

describe('clients/kustomize.yaml', () => {
  it('applies a name prefix to references, except to objects outside the kustomization', () => {
    const directory = mkdtempSync(join(tmpdir(), 'muster-kustomize-'));
    try {
      copyFileSync(join(root, 'clients/kustomize.yaml'), join(directory, 'muster.yaml'));
      writeFileSync(join(directory, 'all.yaml'), resources);
      writeFileSync(
        join(directory, 'kustomization.yaml'),
        'namePrefix: a-\nresources: [all.yaml]\nconfigurations: [muster.yaml]\n' +
          'configMapGenerator: [{name: settings, literals: [a=b]}]\n',
      );
      const built = execFileSync(join(root, 'build/bin/kubectl'), ['kustomize', directory], {
        encoding: 'utf8',
      });
      const objects = loadAll(built) as Built[]; // kustomize writes objects only
      const specOf = (wanted: string): unknown => objects.find(({ kind }) => kind === wanted)?.spec;
      const root0 = { type: 'disk', disk: { path: '/', pool: 'a-ssd' } };
      const nic = { type: 'nic', nic: { network: 'a-lan' } };
      assert.deepEqual(specOf('Instance'), {
        image: 'a-base',
        profiles: ['default', 'a-small'],
        placement: { placementGroup: 'a-apart', clusterGroup: 'a-quick', member: 'n1' },
        devices: { root: root0, eth0: nic },
      });
      assert.deepEqual(specOf('Profile'), { devices: { root: root0, eth1: nic } });
      assert.deepEqual(specOf('StorageVolume'), { pool: 'a-ssd', restore: { snapshot: 'a-old' } });
      assert.deepEqual(specOf('Snapshot'), { of: { kind: 'StorageVolume', name: 'a-web' } });
      assert.match(objects.find(({ kind }) => kind === 'ConfigMap')?.metadata.name ?? '', /^a-settings-\w+$/);
    } finally {
      rmSync(directory, { recursive: true });
    }
  });
});
