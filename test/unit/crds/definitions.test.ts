import assert from 'node:assert/strict';

import { customResourceDefinitionKind } from '../../../src/apiserver/schema/builtin/custom-resource-definition.ts';
import { compileKindSchema } from '../../../src/apiserver/schema/kind-schema.ts';
import type { OpenApiSchema } from '../../../src/apiserver/schema/open-api-schema.ts';
import { readDefinitions } from '../../support/kinds.ts';

const definitions = readDefinitions();
const definitionSchema = compileKindSchema(customResourceDefinitionKind);

describe('crds', () => {
  it('defines each kind once', () => {
    assert.deepEqual(definitions.map(({ kind }) => kind.kind).toSorted(), [
      'BackupRestore',
      'BackupSchedule',
      'CephCluster',
      'CephDisk',
      'Cluster',
      'ClusterGroup',
      'ClusterLink',
      'DisruptionBudget',
      'FenceDevice',
      'GitRepository',
      'Identity',
      'Image',
      'ImageRemote',
      'Instance',
      'InstanceSet',
      'MaintenanceReview',
      'Member',
      'Network',
      'NetworkACL',
      'NetworkAddressSet',
      'NetworkForward',
      'NetworkPort',
      'NetworkZone',
      'Notifier',
      'Operation',
      'PlacementGroup',
      'Profile',
      'Replicator',
      'RestorePoint',
      'Restriction',
      'Session',
      'Snapshot',
      'StoragePool',
      'StorageVolume',
      'Transfer',
      'TrashItem',
    ]);
  });

  it('gives no name to two kinds', () => {
    const names = definitions.flatMap(({ kind }) => [...kind.shortNames, kind.singular, kind.plural]);
    assert.deepEqual(
      names.filter((name, index) => names.indexOf(name) !== index),
      [],
    );
  });

  for (const { file, crd, kind } of definitions) {
    describe(file, () => {
      it('is a definition that an API server accepts', () => {
        // A leader relies on this test and skips the checks of an unchanged schema, so this changes it.
        const changed = JSON.stringify(crd).replaceAll('"openAPIV3Schema":{', '$&"title":"changed",');
        const { object, unknownFields } = definitionSchema.prune(JSON.parse(changed) as typeof crd);
        assert.deepEqual([unknownFields, definitionSchema.validate(object)], [[], []]);
      });

      it('has the same group, version, category and column conventions as the other CRDs', () => {
        assert.deepEqual(
          [kind.group, kind.version, kind.categories, kind.statusSubresource, kind.listKind],
          [
            'muster.dev',
            'v1alpha1',
            // `kubectl delete muster --all` must not purge the trash.
            { Instance: ['muster', 'all'], InstanceSet: ['muster', 'all'], TrashItem: [] }[kind.kind] ?? [
              'muster',
            ],
            true,
            `${kind.kind}List`,
          ],
        );
        // A column that is added after a release has to come last.
        assert.equal(
          kind.columns.at(['GitRepository', 'PlacementGroup', 'Snapshot'].includes(kind.kind) ? -2 : -1)
            ?.name,
          'Age',
        );
        assert.equal(kind.shortNames.length, 1);
      });

      it('describes every column and every field', () => {
        const columns = kind.columns.filter(({ description = '', name }) => !description && name !== 'Age');
        const fields = nodesOf(kind.schema).filter(
          ({ node }) => !/[a-z:].*\.$/su.test(node.description ?? ''),
        );
        assert.deepEqual([columns.map(({ name }) => name), fields.map(({ path }) => path)], [[], []]);
      });

      it('sets no default in a field that a user owns', () => {
        const nodes = nodesOf(kind.schema).filter(({ node }) => node.default !== undefined);
        // The status is nobody's but ours: an object that nobody has looked at yet says so.
        const filled = nodes.filter(({ path }) => !/^\.status(\.observedGeneration)?$/.test(path));
        assert.deepEqual(
          filled.map(({ path }) => path),
          [],
        );
      });

      it('lists only values of its enum in x-muster-served', () => {
        for (const { path, node } of nodesOf(kind.schema)) {
          const { enum: known, 'x-muster-served': served } = node;
          if (served === undefined || known === undefined) continue;
          const strangers = served.filter((value) => !known.includes(value));
          assert.deepEqual([path, strangers], [path, []]);
        }
      });

      it('sets a limit to every text, list and map of the spec', () => {
        const spec = kind.schema.properties?.['spec'] ?? {};
        const open = nodesOf(spec, 'spec').filter(({ node }) => !isLimited(node));
        assert.deepEqual(
          open.map(({ path }) => path),
          [],
        );
      });

      it('keys conditions by type', () => {
        const conditions = kind.schema.properties?.['status']?.properties?.['conditions'];
        assert.deepEqual(
          [conditions?.['x-kubernetes-list-type'], conditions?.['x-kubernetes-list-map-keys']],
          ['map', ['type']],
        );
      });
    });
  }
});

interface Node {
  readonly path: string;
  readonly node: OpenApiSchema;
}

function nodesOf(schema: OpenApiSchema, path = ''): Node[] {
  const { properties = {}, items, additionalProperties } = schema;
  const children = Object.entries(properties).flatMap(([name, child]) => nodesOf(child, `${path}.${name}`));
  const inList = items === undefined ? [] : nodesOf(items, `${path}[]`);
  const inMap = typeof additionalProperties === 'object' ? nodesOf(additionalProperties, `${path}.*`) : [];
  return [{ path, node: schema }, ...children, ...inList, ...inMap];
}

function isLimited(node: OpenApiSchema): boolean {
  switch (node.type) {
    case 'string':
      return [node.enum, node.pattern, node.maxLength, node.format].some((limit) => limit !== undefined);
    case 'integer':
      return node.enum !== undefined || node.minimum !== undefined;
    case 'array':
      return node.maxItems !== undefined;
    case 'object':
      return node.properties !== undefined || node.maxProperties !== undefined;
    default:
      return true;
  }
}
