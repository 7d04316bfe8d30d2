import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';

import { root } from '../../../scripts/root.ts';
import { parseMarks } from '../../../scripts/generate/build-marks.ts';
import type { KubernetesObject } from '../../../src/api/meta.ts';
import { builtInKinds } from '../../../src/apiserver/schema/builtin/built-in-kinds.ts';
import { alwaysEmptyKinds } from '../../../src/apiserver/schema/builtin/always-empty-kinds.ts';
import { asObject, asText, valueAt } from '../../../src/base/json-object.ts';
import { exportedMarks } from '../../../src/cli/git-export/clean-object.ts';
import { nameManifestFile } from '../../../src/cli/git-export/file-layout.ts';
import { exportRules, omittedKinds } from '../../../src/cli/git-export/kind-rules.ts';
import { planExport } from '../../../src/cli/git-export/plan-export.ts';
import type { ExportItem } from '../../../src/cli/git-export/read-objects.ts';
import { formatManifest } from '../../../src/cli/shared/yaml.ts';
import { readDefinitions } from '../../support/kinds.ts';

function build(kind: string, key: string, fields: object = {}, meta: object = {}): ExportItem {
  const rule = exportRules.find(({ resource }) => resource.kind === kind) ?? assert.fail(kind);
  const [name = '', namespace] = key.split('/').toReversed();
  const metadata = { name, ...(namespace !== undefined && { namespace }), ...meta };
  return { rule, object: { apiVersion: rule.resource.apiVersion, kind, metadata, ...fields } };
}

function exportAll(...items: readonly ExportItem[]): Record<string, KubernetesObject> {
  const { manifests } = planExport(items, []);
  return Object.fromEntries(
    manifests.map(({ object }) => [`${object.kind} ${object.metadata.name}`, object]),
  );
}

/** Returns the fields whose descriptions say that they are requests or internal. */
function listRequestFields(schema: unknown, path: string): readonly string[] {
  const { description, properties } = asObject(schema);
  const isRequest = /^(Internal\.|Any string)|once for each change|Used once\./.test(asText(description));
  if (isRequest) return [path];
  return Object.entries(asObject(properties)).flatMap(([key, child]) =>
    listRequestFields(child, `${path}.${key}`),
  );
}

describe('cli/git-export', () => {
  it('has a rule for every served kind', () => {
    const generated = ['Event', 'Lease', 'Node', 'NodeMetrics', 'Pod', 'PodMetrics'];
    const served = [...builtInKinds, ...readDefinitions().map(({ kind }) => kind)]
      .filter((kind) => !alwaysEmptyKinds.includes(kind))
      .map(({ kind }) => kind);
    const known = [...exportRules.map(({ resource }) => resource.kind), ...omittedKinds.keys(), ...generated];
    assert.deepEqual(known.toSorted(), [...new Set(served)].toSorted());
  });

  it('leaves out every field that is a request', () => {
    const exported = readDefinitions().flatMap(({ kind: { kind, schema } }) => {
      const rule = exportRules.find(({ resource }) => resource.kind === kind);
      if (rule === undefined) return [];
      return listRequestFields(valueAt(schema, ['properties', 'spec']), 'spec')
        .filter((field) => !rule.without.some((one) => `${field}.`.startsWith(`${one}.`)))
        .map((field) => `${kind} ${field}`);
    });
    assert.deepEqual(exported, []);
  });

  it('has decided on every label and annotation that users set', () => {
    const marks = parseMarks(readFileSync(`${root}/src/api/marks/marks.yaml`, 'utf8'));
    const dropped = marks.filter(([key, { setBy }]) => setBy === 'user' && !exportedMarks.has(key));
    // Each is a request, or names a UID or a run of this cluster.
    const expected = `assume-no-strays compromised discard-strays fenced force-removal force-stop ignore-autostart
      ignore-exit inherit-backups rename-to repair-request restore retry-rollout sync-request unset`;
    assert.deepEqual(
      dropped.map(([key]) => key.replace('muster.dev/', '')).toSorted(),
      expected.split(/\s+/),
    );
    assert(exportedMarks.isSubsetOf(new Map(marks)));
  });

  it('leaves out what the cluster generates', () => {
    const link = { apiVersion: 'muster.dev/v1alpha1', kind: 'ClusterLink', name: 'rome', uid: '1' };
    const instance = { spec: { image: 'used' } };
    const cached = { spec: { source: { remote: 'r', alias: 'a' }, cached: true } };
    const replica = { annotations: { 'muster.dev/replica-of': '1' } };
    const exported = exportAll(
      build('Namespace', 'spare', {}, { labels: { 'muster.dev/replica-mode': 'standby' } }),
      build('Namespace', 'drill', {}, { labels: { 'muster.dev/drill': 'nightly' } }),
      build('Instance', 'spare/replica', instance, replica),
      build('Instance', 'drill/tested', instance),
      build('Instance', 'default/leaving', instance, { deletionTimestamp: '2027-01-01T00:00:00Z' }),
      build('Instance', 'default/moved-here', instance, replica),
      build('Image', 'default/used', cached),
      build('Image', 'default/unused', cached),
      build('Secret', 'muster-system/ceph-keys'),
      build('Secret', 'default/ceph-keys'),
      build('Secret', 'muster-system/link-key-rome', {}, { ownerReferences: [link] }),
      build('Secret', 'muster-system/join-token-n2', { type: 'muster.dev/join-token' }),
      build('Secret', 'default/token', { type: 'kubernetes.io/service-account-token' }),
      build('Member', 'n1', { spec: { address: '192.0.2.1:8443', evacuated: true } }),
    );
    assert.deepEqual(Object.keys(exported).toSorted(), [
      'Image used',
      'Instance moved-here',
      'Namespace spare',
      'Secret ceph-keys',
    ]);
    assert.equal(exported['Secret ceph-keys']?.metadata.namespace, 'default');
  });

  it("has either a repository or its objects, and keeps a declared Member's address", () => {
    const buildRepository = (name: string, declared: readonly object[]) => [
      build('GitRepository', `blue/${name}`, { spec: { url: name } }, { uid: name }),
      build(
        'ConfigMap',
        `muster-system/manifests-git-${name}`,
        { data: { 'inventory.json': JSON.stringify({ 'a.yaml': declared }) } },
        { labels: { 'app.kubernetes.io/managed-by': 'muster' } },
      ),
    ];
    const spec = { address: '192.0.2.2:8443', preSharedKeySecret: 'n2' };
    const exported = exportAll(
      ...buildRepository('shop', [
        { apiVersion: 'v1', kind: 'ConfigMap', namespace: 'blue', name: 'of-shop' },
      ]),
      ...buildRepository('fleet', [{ apiVersion: 'v1', kind: 'Namespace', name: 'blue' }]),
      build('ConfigMap', 'blue/of-shop'),
      build('Namespace', 'blue'),
      build('Member', 'n2', { spec }),
    );
    assert.deepEqual(Object.keys(exported).toSorted(), ['GitRepository shop', 'Member n2', 'Namespace blue']);
    assert.deepEqual(valueAt(exported['Member n2'], ['spec']), spec);
  });

  it('gives each name its own visible, portable file', () => {
    const names = [
      'a',
      'A',
      'a:b',
      'a-b',
      '.a',
      '-a',
      'ä',
      'con',
      'kustomization',
      'x'.repeat(253),
      'x'.repeat(252),
    ];
    const files = names.map((name) => nameManifestFile(build('ClusterRole', name)).split('/').at(-1) ?? '');
    assert.equal(new Set(files).size, names.length);
    for (const file of files)
      assert.match(file, /^(?!con\.|kustomization\.)[a-z0-9_][a-z0-9._-]{0,120}\.yaml$/);
  });

  it('quotes the texts that kubectl would read as other values', () => {
    for (const text of ['no', 'y', '010', '0o_1', '0X1B', '1e1_', '~', '<<'])
      assert.equal(formatManifest({ [text]: text }), `'${text}': '${text}'\n`);
    assert.equal(formatManifest({ size: 10 }), 'size: 10\n');
  });
});
