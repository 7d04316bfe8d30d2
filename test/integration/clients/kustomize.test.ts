import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { loadAll } from 'js-yaml';

import { root } from '../../../scripts/root.ts';
import type { OpenApiSchema } from '../../../src/apiserver/schema/open-api-schema.ts';
import { resourceOfKind } from '../../../src/api/references/find-references.ts';
import { valueAt } from '../../../src/base/json-object.ts';
import { readDefinitions } from '../../support/kinds.ts';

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

interface Declaration {
  readonly kind?: string | readonly string[];
  readonly embeds?: string;
  readonly form?: string;
  readonly namespace?: string;
}

interface Reference extends Declaration {
  readonly owner: string;
  readonly target: string;
  /** `0` enters a list, and `*` a map. */
  readonly path: readonly string[];
}

const config = readFileSync(join(root, 'clients/kustomize.yaml'), 'utf8');
const specs = new Map(readDefinitions().map(({ kind }) => [kind.kind, kind.schema.properties?.['spec']]));

function build(manifests: string, settings: string): readonly Built[] {
  const directory = mkdtempSync(join(tmpdir(), 'muster-kustomize-'));
  try {
    writeFileSync(join(directory, 'muster.yaml'), config);
    writeFileSync(join(directory, 'all.yaml'), manifests);
    writeFileSync(
      join(directory, 'kustomization.yaml'),
      `resources: [all.yaml]\nconfigurations: [muster.yaml]\n${settings}\n`,
    );
    const built = execFileSync(join(root, 'build/bin/kubectl'), ['kustomize', directory], {
      encoding: 'utf8',
    });
    return loadAll(built) as Built[]; // kustomize writes objects only
  } finally {
    rmSync(directory, { recursive: true });
  }
}

/** Walks the schemas without the generator's code, so that a field which the generator misses fails here. */
function listReferences(
  owner: string,
  schema: OpenApiSchema | undefined,
  path: readonly string[],
): readonly Reference[] {
  const declaration = (valueAt(schema, ['x-muster-ref']) ?? {}) as Declaration;
  if (declaration.embeds === 'InstanceSpec') return listReferences(owner, specs.get('Instance'), path);
  const { items, additionalProperties, properties } = schema ?? {};
  const children = Object.entries({ ...properties, 0: items, '*': additionalProperties });
  return [
    ...[declaration.kind ?? []].flat().map((target) => ({ ...declaration, owner, target, path })),
    ...children.flatMap(([step, child]) =>
      typeof child === 'object' ? listReferences(owner, child, [...path, step]) : [],
    ),
  ];
}

const references = [...specs].flatMap(([owner, spec]) => listReferences(owner, spec, ['spec']));

function describeReference({ owner, path }: Reference): string {
  return `${owner} ${path.join('.').replaceAll('.0', '.*')}`;
}

function withDeviceName({ path }: Reference): readonly string[] {
  return path.map((step) => (step === '*' ? (path.includes('nic') ? 'eth3' : 'data') : step));
}

/** Builds a target of each kind, and an object for each reference. Returns the references that do not get `expected`. */
function listUnfollowed(all: readonly Reference[], settings: string, expected: string): readonly string[] {
  const toManifest = (
    kind: string,
    name: string,
    namespace: string | undefined,
    fields: unknown = {},
  ): string => {
    const { apiVersion } = resourceOfKind(kind);
    return JSON.stringify(Object.assign({ apiVersion, kind, metadata: { name, namespace } }, fields));
  };
  // Each kind's target has its own name, so that a rule for the wrong kind cannot pass.
  const nameOf = ({ target }: Reference): string => target.toLowerCase();
  const targets = new Set(all.map((one) => toManifest(one.target, nameOf(one), one.namespace)));
  const referrers = all.map((one, index) => {
    const fields = withDeviceName(one).reduceRight<unknown>(
      (value, step) => (step === '0' ? [value] : { [step]: value }),
      nameOf(one),
    );
    return toManifest(one.owner, `user${index}`, one.namespace, fields);
  });
  const built = build([...targets, ...referrers].join('\n---\n'), settings);
  return all
    .filter((one, index) => {
      const object: unknown = built.find(({ metadata }) => metadata.name.endsWith(`user${index}`));
      const value = withDeviceName(one).reduce((at, step) => Reflect.get(Object(at), step), object);
      return value !== expected.replace('NAME', nameOf(one));
    })
    .map(describeReference);
}

describe('clients/kustomize.yaml', function () {
  this.timeout(60_000);

  it('makes every declared reference follow a prefix', () => {
    const prefixed = references.filter(({ form, target }) => form !== 'key' && target !== 'Namespace');
    assert(prefixed.length > 150);
    assert.deepEqual(listUnfollowed(prefixed, 'namePrefix: a-', 'a-NAME'), []);
  });

  it('makes references to a Namespace follow the namespace, because kustomize gives it no prefix', () => {
    const all = references.filter(({ target }) => target === 'Namespace');
    assert.deepEqual(listUnfollowed(all, 'namespace: stage', 'stage'), []);
  });

  it('lists the references that follow only in part, or not at all', () => {
    const limited = references.filter(
      ({ form, namespace, path }) => (form ?? namespace) !== undefined || path.includes('*'),
    );
    assert.deepEqual(
      limited.map(describeReference).filter((line) => !config.includes(`#   ${line}\n`)),
      [],
    );
  });

  it('follows the hash of a generated Secret, in the namespace of the kustomization', () => {
    const spec = { envFrom: [{ secretRef: { name: 'login' } }], placement: { clusterGroup: 'quick' } };
    const manifests = [
      {
        apiVersion: 'muster.dev/v1alpha1',
        kind: 'Instance',
        metadata: { name: 'web', namespace: 'shop' },
        spec,
      },
      { apiVersion: 'muster.dev/v1alpha1', kind: 'ClusterGroup', metadata: { name: 'quick' } },
    ];
    const built = build(
      manifests.map((one) => JSON.stringify(one)).join('\n---\n'),
      'namePrefix: a-\nnamespace: shop\nsecretGenerator: [{name: login, literals: [a=b]}]',
    );
    const { name = '' } = built.find(({ kind }) => kind === 'Secret')?.metadata ?? {};
    assert.match(name, /^a-login-\w+$/);
    assert.deepEqual(built.find(({ kind }) => kind === 'Instance')?.spec, {
      envFrom: [{ secretRef: { name } }],
      placement: { clusterGroup: 'a-quick' },
    });
  });

  it('applies a name prefix to references, except to objects outside the kustomization', () => {
    const objects = build(resources, 'namePrefix: a-');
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
  });
});
