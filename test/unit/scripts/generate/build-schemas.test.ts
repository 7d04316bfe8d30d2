import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

import { Ajv } from 'ajv';
import { loadAll } from 'js-yaml';

import { findStaleModules, readKinds } from '../../../../scripts/generate/build-modules.ts';
import { buildSchemas } from '../../../../scripts/generate/build-schemas.ts';
import { root } from '../../../../scripts/root.ts';

const directory = join(root, 'clients/schemas');

describe('clients/schemas', () => {
  const ajv = new Ajv({ strict: false, validateFormats: false });
  for (const file of readdirSync(directory)) ajv.addSchema(read(join(directory, file)), file);

  /** The problems that an editor underlines. */
  function findProblems(document: unknown): string[] {
    ajv.validate('all.json', document);
    return (ajv.errors ?? [])
      .filter(({ keyword }) => keyword !== 'if')
      .map(({ instancePath, message }) => `${instancePath} ${message ?? ''}`);
  }

  it('are up to date with the CRDs', async () => {
    const schemas = buildSchemas(await readKinds(join(root, 'crds')));
    assert.deepEqual(await findStaleModules(schemas, directory), []);
  });

  for (const name of ['default', 'demo']) {
    it(`find nothing wrong with manifests/${name}`, () => {
      const files = readdirSync(join(root, 'manifests', name));
      for (const file of files) {
        const documents = loadAll(readFileSync(join(root, 'manifests', name, file), 'utf8'));
        assert.deepEqual(documents.flatMap(findProblems), [], file);
      }
    });
  }

  const web = { apiVersion: 'muster.dev/v1alpha1', kind: 'Instance', metadata: { name: 'web' } };
  const cases = [
    {
      name: 'a field that there is not',
      document: { ...web, spec: { image: 'a', profile: 'b' } },
      want: ['/spec must NOT have additional properties'],
    },
    {
      name: 'a value of the wrong type',
      document: { ...web, spec: { image: 'a', running: 'yes' } },
      want: ['/spec/running must be boolean'],
    },
    {
      name: 'what is missing',
      document: { ...web, kind: 'StorageVolume', spec: {} },
      want: ["/spec must have required property 'pool'"],
    },
    {
      name: 'nothing in objects of others',
      document: { apiVersion: 'v1', kind: 'ConfigMap', data: { any: 'thing' } },
      want: [],
    },
  ];
  for (const { name, document, want } of cases) {
    it(`report the location of ${name}`, () => {
      assert.deepEqual(findProblems(document), want);
    });
  }
});

function read(file: string): object {
  return JSON.parse(readFileSync(file, 'utf8')) as object; // the generator writes objects
}
