import assert from 'node:assert/strict';
import fc from 'fast-check';
import { createObjectCodec, decodeCacheSize } from '../../../../src/apiserver/registry/object-codec.ts';
import type { ResourceKind } from '../../../../src/apiserver/registry/resource-kind.ts';
import { compileKindSchema } from '../../../../src/apiserver/schema/kind-schema.ts';
import { createTableBuilder } from '../../../../src/apiserver/table/table.ts';
import {
  encodeListFromStoredBytes,
  encodeTableFromStoredBytes,
} from '../../../../src/apiserver/verbs/read/encode-list-from-stored-bytes.ts';
import type { StoredEntry } from '../../../../src/consensus/store/store.ts';
import { buildKind } from '../../../support/apiserver/build-kind.ts';

const open = { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } as const;
const apiVersion = 'x.io/v1';
const tableVersion = 'meta.k8s.io/v1';
const managedFields = [{ manager: 'm', operation: 'Update', fieldsV1: { 'f:spec': {} } }];
const versions = fc.constantFrom(apiVersion, 'x.io/v1beta1');
const includes = ['Metadata', 'Object', 'None'] as const;

function buildFoos(storedApiVersion = apiVersion): ResourceKind {
  const columns = [
    { name: 'Size', type: 'integer', jsonPath: '.spec.size' },
    { name: 'Age', type: 'date', jsonPath: '.metadata.creationTimestamp' },
  ];
  const served = buildKind({ schema: { type: 'object', properties: { spec: open } }, columns });
  const schema = compileKindSchema(served);
  return {
    served,
    schema,
    prefix: '/registry/x.io/foos/',
    apiVersion,
    storedApiVersion,
    codec: createObjectCodec(schema, { apiVersion, storedApiVersion }),
    tabulator: createTableBuilder(served),
  };
}

const text = fc.oneof(fc.string({ unit: 'binary' }), fc.constantFrom('{"', '\\"}', '},"spec":{', '\\'));
const objects = fc.array(
  fc.record({
    name: fc.stringMatching(/^[a-z]{1,8}$/),
    annotations: fc.dictionary(text, text),
    spec: fc.record({ size: fc.option(fc.integer()), note: text }, { requiredKeys: [] }),
  }),
  { maxLength: 5 },
);

describe('apiserver/verbs/read/encode-list-from-stored-bytes', () => {
  it('produces the same output as building the list and encoding it', () => {
    fc.assert(
      fc.property(objects, versions, fc.boolean(), (all, storedVersion, hidesOwners) => {
        const kind = buildFoos(storedVersion);
        const entries = all.map(({ name, annotations, spec }, index): StoredEntry => {
          const creationTimestamp = '2026-01-01T00:00:00Z';
          const metadata = { name, annotations, creationTimestamp, managedFields };
          const value = kind.codec.encode({ apiVersion, kind: 'Foo', metadata, spec });
          return { key: `${kind.prefix}${name}`, value, revision: index + 1 };
        });
        const items = entries.map((entry) => kind.codec.decode(entry));
        const metadata = { resourceVersion: '9' };
        const list = { kind: 'FooList', apiVersion, metadata, items };
        assert.deepEqual(
          parse(encodeListFromStoredBytes(entries, metadata, kind)),
          parse(JSON.stringify(list)),
        );
        for (const includeObject of includes) {
          const request = {
            includeObject,
            apiVersion: tableVersion,
            hidesOwners,
            now: Date.parse('2026-01-02T00:00:00Z'),
          };
          const table = kind.tabulator.table(items, metadata, request);
          const joined = parse(encodeTableFromStoredBytes(entries, metadata, kind, request));
          assert.deepEqual(joined, parse(JSON.stringify(table)));
        }
      }),
    );
  });

  it("does not cache a table that exceeds the cache's size", () => {
    const kind = buildFoos();
    const entries = Array.from({ length: decodeCacheSize + 1 }, (_, index): StoredEntry => {
      const metadata = { name: `foo-${index}`, creationTimestamp: '2026-01-01T00:00:00Z' };
      const value = kind.codec.encode({ apiVersion, kind: 'Foo', metadata, spec: { size: index } });
      return { key: `${kind.prefix}foo-${index}`, value, revision: index + 1 };
    });
    const first = entries[0];
    const last = entries.at(-1);
    assert(first !== undefined && last !== undefined);
    const kept = kind.codec.decode(first);
    const now = Date.parse('2026-01-02T00:00:00Z');
    const request = { includeObject: 'Metadata', apiVersion: tableVersion, now } as const;
    const table = parse(encodeTableFromStoredBytes(entries, {}, kind, request)) as {
      rows: { cells: unknown[] }[];
    };
    assert.deepEqual(
      table.rows.map(({ cells }) => cells[1]),
      entries.map((_, index) => index),
    );
    assert.equal(kind.codec.glance(first), kept);
    assert.notEqual(kind.codec.glance(last), kind.codec.glance(last));
    assert.equal(kind.codec.decode(last), kind.codec.glance(last));
  });

  it('sends the metadata as it is stored', () => {
    const kind = buildFoos();
    const value = Buffer.from(
      `{"apiVersion":"x.io/v1","kind":"Foo","metadata":{"name":"a"},"spec":{"size":1}}`,
    );
    const pieces = kind.codec.metadataPieces({ key: 'a', value, revision: 7 });
    assert.equal(Buffer.concat(pieces).toString(), '{"resourceVersion":"7","name":"a"}');
    assert.equal(pieces.at(-1)?.buffer, value.buffer);
  });
});

function parse(json: Buffer | string): unknown {
  return JSON.parse(json.toString());
}
