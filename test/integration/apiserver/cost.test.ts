import assert from 'node:assert/strict';
import { decodeObject } from '../../../src/apiserver/decode/decode-body.ts';
import { buildRuleTree } from '../../../src/apiserver/cel/rules/rule-tree.ts';
import { runRules } from '../../../src/apiserver/cel/rules/run-rules.ts';
import { applyJsonPatch } from '../../../src/apiserver/patch/json-patch.ts';
import { applyStrategicMergePatch } from '../../../src/apiserver/patch/strategic-merge-patch.ts';
import { decodeJson } from '../../../src/apiserver/schema/decode-json.ts';
import { builtInKinds } from '../../../src/apiserver/schema/builtin/built-in-kinds.ts';
import { decodeYaml } from '../../../src/apiserver/schema/decode-yaml.ts';
import type { JsonObject } from '../../../src/base/json-object.ts';
import { compileKindSchema } from '../../../src/apiserver/schema/kind-schema.ts';
import type { OpenApiSchema } from '../../../src/apiserver/schema/open-api-schema.ts';
import { translateAjvErrors } from '../../../src/apiserver/schema/translate-ajv-error.ts';
import { createValueValidator } from '../../../src/apiserver/schema/value-validator.ts';
import { parseFieldSelector } from '../../../src/apiserver/selectors/field-selector.ts';
import { parseLabelSelector } from '../../../src/apiserver/selectors/label-selector.ts';
import { measureGrowth, maxLinearGrowth } from '../../support/measure-growth.ts';

interface Case {
  readonly name: string;
  readonly size: number;
  readonly prepare: (size: number) => () => unknown;
}

/** Who may send a body, or write into an object, must not be able to stop a member with it. */
describe('apiserver: the cost of what clients send', function () {
  this.timeout(20_000);

  const decoders: readonly Case[] = [
    {
      name: 'JSON with the same key again and again, deep down',
      size: 900,
      prepare: (size) => {
        const inside = Array.from({ length: 10 * size }, () => '"a":1').join(',');
        const text = `${'{"a":'.repeat(size)}{${inside}}${'}'.repeat(size)}`;
        return () => tryTo(() => decodeJson(text));
      },
    },
    {
      name: 'protobuf with a field again and again',
      size: 12_800,
      prepare: (size) => {
        const body = encodeConfigMap(Array.from({ length: size }, () => 'a/b'));
        return () => decodeObject(body, 'application/vnd.kubernetes.protobuf', 'ConfigMap');
      },
    },
  ];
  const patches: readonly Case[] = [
    {
      name: 'a strategic merge patch of owners',
      size: 12_800,
      prepare: (size) => {
        const patch = { metadata: { ownerReferences: listOf(size, (uid) => ({ uid })) } };
        return () => applyStrategicMergePatch({}, patch);
      },
    },
    {
      name: 'a strategic merge patch that deletes owners',
      size: 12_800,
      prepare: (size) => {
        const ownerReferences = listOf(size, (uid) => ({ uid }));
        const patch = { ownerReferences: ownerReferences.toReversed().map(withDelete) };
        return () => applyStrategicMergePatch({ ownerReferences }, patch);
      },
    },
    {
      name: 'a strategic merge patch that retains keys',
      size: 25_600,
      prepare: (size) => {
        const target = Object.fromEntries(listOf(size, (key) => [key, 1]));
        const patch = { $retainKeys: Object.keys(target).toReversed() };
        return () => applyStrategicMergePatch(target, patch);
      },
    },
    {
      name: 'a strategic merge patch that deletes from a set',
      size: 12_800,
      prepare: (size) => {
        const finalizers = listOf(size, (name) => name);
        const patch = { '$deleteFromPrimitiveList/finalizers': listOf(size, (name) => `${name}!`) };
        return () => applyStrategicMergePatch({ finalizers }, patch);
      },
    },
    {
      name: 'a strategic merge patch that orders a set',
      size: 12_800,
      prepare: (size) => {
        const finalizers = listOf(size, (name) => name);
        const patch = { '$setElementOrder/finalizers': finalizers.toReversed() };
        return () => applyStrategicMergePatch({ finalizers }, patch);
      },
    },
  ];

  const texts: readonly Case[] = [
    {
      name: 'YAML of many keys',
      size: 12_800,
      prepare: (size) => {
        const text = listOf(size, (key) => `${key}: 1`).join('\n');
        return () => decodeYaml(text);
      },
    },
    {
      name: 'YAML of many anchors',
      size: 12_800,
      prepare: (size) => {
        const text = listOf(size, (name) => `- &${name} x`).join('\n');
        return () => decodeYaml(text);
      },
    },
    {
      name: 'a label selector of many terms',
      size: 25_600,
      prepare: (size) => {
        const text = listOf(size, (name) => name).join(',');
        return () => parseLabelSelector(text);
      },
    },
    {
      name: 'a label selector of many values',
      size: 25_600,
      prepare: (size) => {
        const text = `a in (${listOf(size, (name) => name).join(',')})`;
        return () => parseLabelSelector(text);
      },
    },
    {
      name: 'a field selector of many terms',
      size: 25_600,
      prepare: (size) => {
        const text = listOf(size, (name) => `metadata.name=${name}`).join(',');
        return () => parseFieldSelector(text);
      },
    },
  ];

  const validator = (name: string, build: (size: number) => readonly [object, object?]): Case => ({
    name,
    size: 12_800,
    prepare: (size) => {
      const [metadata, before] = build(size);
      const object = configMapOf(metadata);
      const stored = before === undefined ? undefined : configMapOf(before);
      return () => configMaps.validate(object, stored);
    },
  });
  const validators: readonly Case[] = [
    validator('owners of an object', (size) => [{ ownerReferences: listOf(size, ownerOf) }]),
    validator('labels of an object', (size) => [
      { labels: Object.fromEntries(listOf(size, (key) => [key, ''])) },
    ]),
    validator('finalizers of an object that is being deleted', (size) => {
      const deletionTimestamp = '2026-01-01T00:00:00Z';
      return [
        { deletionTimestamp, finalizers: listOf(size, (name) => `a/${name}`) },
        { deletionTimestamp, finalizers: listOf(size, (name) => `b/${name}`) },
      ];
    }),
    {
      name: 'items that fit none of two alternatives',
      size: 2_560,
      prepare: (size) => {
        const items = { type: 'integer', anyOf: [{ minimum: 1 }, { maximum: -1 }] };
        const schema = { type: 'object', properties: { list: { type: 'array', items } } };
        const check = createValueValidator(schema);
        const object = { list: listOf(size, () => 0) };
        return () => translateAjvErrors(check(object), object);
      },
    },
  ];

  const texts100 = { type: 'array', items: { type: 'string', maxLength: 100 } };
  const set = { ...texts100, 'x-kubernetes-list-type': 'set' } as const;
  const text = { type: 'string' };
  const rule = (expression: string, properties: OpenApiSchema['properties'] = {}): Case => ({
    name: `an object with the rule ${expression}`,
    size: 6_400,
    prepare: (size) => {
      const schema = {
        type: 'object',
        properties,
        'x-kubernetes-validations': [{ rule: expression }],
      };
      const tree = buildRuleTree(schema) ?? assert.fail();
      const values = listOf(size, (name) => name);
      const object = {
        list: values,
        other: values.toReversed(),
        text: 'x'.repeat(size),
        map: Object.fromEntries(values.map((name) => [name, name])),
      };
      return () => runRules(tree, object, undefined);
    },
  });
  const map = { type: 'object', additionalProperties: text };
  const rules: readonly Case[] = [
    rule('self.list.all(one, self.other[0] != "")', { list: texts100, other: texts100 }),
    rule('self.list.all(one, self.map.size() > 0)', { list: texts100, map }),
    rule('self.list == self.other', { list: set, other: set }),
    rule('(self.list + self.other).size() > 0', { list: set, other: set }),
    rule('self.text.matches("^(x+x+)+y$")', { text }),
    {
      name: 'a list whose items are compared with what they were',
      size: 6_400,
      prepare: (size) => {
        const items = {
          type: 'object',
          properties: { name: text },
          'x-kubernetes-validations': [{ rule: 'self.name == oldSelf.name' }],
        };
        const keyed = { 'x-kubernetes-list-type': 'map', 'x-kubernetes-list-map-keys': ['name'] } as const;
        const schema = { type: 'object', properties: { list: { type: 'array', items, ...keyed } } };
        const tree = buildRuleTree(schema) ?? assert.fail();
        const list = listOf(size, (name) => ({ name }));
        return () => runRules(tree, { list }, { list: list.toReversed() });
      },
    },
  ];

  for (const { name, size, prepare } of [...decoders, ...patches, ...texts, ...validators, ...rules]) {
    it(`is in proportion to the size of ${name}`, () => {
      const growth = measureGrowth(prepare, size);
      assert(growth < maxLinearGrowth, `in one piece it costs ${Math.round(growth)} times as much`);
    });
  }

  it('is bounded for a JSON patch that moves a long list again and again', () => {
    const list = Array.from({ length: 1_000_000 }, () => 0);
    const changes = Array.from({ length: 9_000 }, () => ({ op: 'add', path: '/list/0', value: 1 }));
    assert.throws(() => applyJsonPatch({ list }, changes), /replace them as a whole/);
  });
});

const configMaps = compileKindSchema(
  builtInKinds.find(({ kind }) => kind === 'ConfigMap') ?? assert.fail('there is no ConfigMap'),
);

function configMapOf(metadata: object): JsonObject {
  return { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'a', namespace: 'b', ...metadata } };
}

function ownerOf(uid: string): object {
  return { apiVersion: 'v1', kind: 'ConfigMap', name: uid, uid };
}

function listOf<T>(size: number, build: (text: string) => T): T[] {
  return Array.from({ length: size }, (_, index) => build(`n${index}`));
}

function withDelete(item: object): object {
  return { ...item, $patch: 'delete' };
}

/** A refusal is as good an end as any; what counts is when it comes. */
function tryTo(step: () => unknown): void {
  try {
    step();
  } catch {
    // The input is wrong on purpose.
  }
}

const finalizersField = 14;

function encodeConfigMap(finalizers: readonly string[]): Buffer {
  const type = Buffer.concat([encodeField(1, Buffer.from('v1')), encodeField(2, Buffer.from('ConfigMap'))]);
  const metadata = finalizers.map((name) => encodeField(finalizersField, Buffer.from(name)));
  const object = encodeField(1, Buffer.concat(metadata));
  return Buffer.concat([Buffer.from('k8s\0'), encodeField(1, type), encodeField(2, object)]);
}

function encodeField(number: number, bytes: Buffer): Buffer {
  return Buffer.concat([Buffer.from([number * 8 + 2]), encodeLength(bytes.length), bytes]);
}

function encodeLength(length: number): Buffer {
  if (length < 128) return Buffer.from([length]);
  return Buffer.concat([Buffer.from([(length % 128) + 128]), encodeLength(Math.floor(length / 128))]);
}
