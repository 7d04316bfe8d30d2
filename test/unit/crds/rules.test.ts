import assert from 'node:assert/strict';

import type { JsonObject } from '../../../src/base/json-object.ts';
import { compileKindSchema } from '../../../src/apiserver/schema/kind-schema.ts';
import { readDefinitions } from '../../support/kinds.ts';

interface Case {
  readonly kind: string;
  readonly name: string;
  readonly before: JsonObject;
  readonly after: JsonObject;
  readonly refused?: string;
}

const made = { status: { imageDigest: 'sha256:0' } };

const acme = (settings: JsonObject, refused: string): Case => ({
  kind: 'Cluster',
  name: `acme to ${JSON.stringify(settings)}`,
  refused,
  before: { spec: {} },
  after: { spec: { acme: settings } },
});

const cases: readonly Case[] = [
  acme(
    { domains: ['192.0.2.1'] },
    'spec.acme.domains[0]: write a DNS name in lower case, such as api.example.com or *.example.com, and no IP address',
  ),
  acme({ email: 'a@b.example,c@d.example' }, 'spec.acme.email: write one address, such as ops@example.com'),
  acme(
    { directoryURL: 'http://ca.example' },
    'spec.acme.directoryURL: write a URL that begins with https:// and has no spaces',
  ),
  acme(
    { dnsHook: '../sh' },
    'spec.acme.dnsHook: write a file name in the directory acme-hooks, not a path, of at most 63 lower-case letters, digits, dots, hyphens and underscores',
  ),
  {
    kind: 'Instance',
    name: 'its image before it is made',
    before: { spec: { image: 'a' } },
    after: { spec: { image: 'b' } },
  },
  {
    kind: 'Instance',
    name: 'its image afterwards',
    before: { spec: { image: 'a' }, ...made },
    after: { spec: { image: 'b' }, ...made },
    refused:
      'spec.image: the image cannot be changed once the instance is created from it; create a new instance, or rebuild this one with "muster rebuild" or an Operation',
  },
  {
    kind: 'Instance',
    name: 'anything else afterwards',
    before: { spec: { image: 'a' }, ...made },
    after: { spec: { image: 'a', running: false, type: 'container' }, ...made },
  },
  {
    kind: 'StoragePool',
    name: 'its driver',
    before: { spec: { driver: 'zfs' } },
    after: { spec: { driver: 'dir' } },
    refused: 'spec.driver: the driver of a pool cannot be changed; create a new pool and move the volumes',
  },
  {
    kind: 'Network',
    name: 'its type',
    before: { spec: { type: 'ovn' } },
    after: { spec: { type: 'bridge' } },
    refused: 'spec.type: the type of a network cannot be changed; create a new network',
  },
  {
    kind: 'Image',
    name: 'its type',
    before: { spec: { source: { file: 'a', member: 'n1' }, type: 'virtual-machine' } },
    after: { spec: { source: { file: 'a', member: 'n1' } } },
    refused: 'spec.type: the type of an image cannot be changed; create a new image',
  },
];

describe('crds: rules about changes', () => {
  const schemas = new Map(
    readDefinitions().map(({ kind }) => [kind.kind, { kind, schema: compileKindSchema(kind) }]),
  );

  for (const { kind: name, name: what, before, after, refused } of cases) {
    it(`${name} ${refused === undefined ? 'can' : 'cannot'} change ${what}`, () => {
      const found = schemas.get(name);
      assert.ok(found);
      const { kind, schema } = found;
      const metadata = {
        name: name === 'Cluster' ? 'cluster' : 'one',
        ...(kind.namespaced ? { namespace: 'default' } : {}),
      };
      const complete = (object: JsonObject): JsonObject => ({
        apiVersion: `${kind.group}/${kind.version}`,
        kind: name,
        metadata,
        ...object,
      });
      const causes = schema.validate(complete(after), complete(before));
      const texts = causes.map(
        ({ field, message }) => `${field ?? ''}: ${message.replace(/^Invalid value: "\w+": /u, '')}`,
      );
      assert.deepEqual(texts, refused === undefined ? [] : [refused]);
    });
  }
});
