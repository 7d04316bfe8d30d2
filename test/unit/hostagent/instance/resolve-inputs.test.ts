import assert from 'node:assert/strict';
import type { ConfigMap } from '../../../../src/api/builtin.ts';
import type { InstanceSpec } from '../../../../src/api/generated/instance.ts';
import { expandWithExistingProfiles } from '../../../../src/api/instance/expand-instance.ts';
import type { InputFields } from '../../../../src/api/instance/inputs.ts';
import { resolveEnvAndFileInputs } from '../../../../src/hostagent/instance/inputs/resolve-inputs.ts';

const head = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'any' } };
const encode = (value: Buffer | string): string => Buffer.from(value).toString('base64');
const sources: Readonly<Record<string, ConfigMap | 'unknown'>> = {
  'Secret/db': { ...head, data: { A: encode('hunter2\n'), B: encode('b') } },
  'Secret/odd': {
    ...head,
    data: { '1st': encode('hunter2'), nul: encode('hunter2\0'), raw: encode(Buffer.from([255])) },
  },
  'Secret/large': { ...head, data: { A: encode('hunter2'.repeat(140_000)) } },
  'Secret/slow': 'unknown',
  'ConfigMap/db': { ...head, data: { B: 'plain' }, binaryData: { C: encode('c') } },
};
const resolve = (fields: InputFields) =>
  resolveEnvAndFileInputs(fields, ({ kind, name }) => sources[`${kind}/${name}`]);
const keyOf = (name: string, key: string, optional = false) => ({ secretKeyRef: { name, key, optional } });
const envOf = (...words: Parameters<typeof keyOf>) => ({ env: [{ name: 'X', valueFrom: keyOf(...words) }] });

describe('hostagent: resolveInputs', () => {
  it('gives variables the precedence and expansion of a Pod', () => {
    const { values, problem } = resolve({
      envFrom: [
        { secretRef: { name: 'db' } },
        { configMapRef: { name: 'db' } },
        { secretRef: { name: 'gone', optional: true } },
      ],
      env: [
        { name: 'C', value: '$(B) $(C) $$(B) $(LATER) $5' },
        { name: 'LATER' },
        { name: 'A', valueFrom: keyOf('db', 'gone', true) },
      ],
    });
    assert.deepEqual(
      [values.environment, problem],
      [{ A: 'hunter2\n', B: 'plain', C: 'plain c $(B) $(LATER) $5', LATER: '' }, undefined],
    );
  });

  it('does not expand a reference inside another, as in a Pod', () => {
    const env = [
      { name: 'A', value: 'a' },
      { name: 'B', value: '$(echo $(A)) $(A) $(A $$' },
    ];
    assert.equal(resolve({ env }).values.environment?.['B'], '$(echo $(A)) a $(A $');
  });

  it('merges the files of one directory', () => {
    const { values } = resolve({
      files: [
        { path: '/a', secretRef: { name: 'db' }, uid: 7 },
        {
          path: '/a',
          configMapRef: { name: 'db' },
          mode: '400',
          items: [{ key: 'C', path: 'A', mode: '0600' }],
        },
      ],
    });
    const files = [
      { name: 'A', base64: encode('c'), mode: 0o600, uid: 0, gid: 0 },
      { name: 'B', base64: encode('b'), mode: 0o644, uid: 7, gid: 0 },
    ];
    assert.deepEqual(values.directories, [{ path: '/a', files }]);
  });

  it('resolves the other parts when one has a problem', () => {
    const { values } = resolve({ ...envOf('db', 'B'), files: [{ path: '/a', secretRef: { name: 'gone' } }] });
    assert.deepEqual(
      [values.environment, values.directories],
      [{ X: 'b' }, [{ path: '/a', files: undefined }]],
    );
  });

  const doubling = Array.from({ length: 60 }, (_, index) => ({
    name: `V${index + 1}`,
    value: `$(V${index})$(V${index})`,
  }));
  const problems: readonly (readonly [InputFields, string, RegExp])[] = [
    [envOf('gone', 'A'), 'SecretNotFound', /Secret "gone" does not exist/],
    [{ envFrom: [{ configMapRef: { name: 'gone' } }] }, 'ConfigMapNotFound', /ConfigMap "gone"/],
    [envOf('db', 'constructor'), 'KeyNotFound', /has no key "constructor"/],
    [envOf('slow', 'A', true), 'SecretNotReady', /has not read/],
    [envOf('odd', 'nul'), 'InvalidInput', /key "nul" .* without NUL/],
    [{ cloudInit: { userDataFrom: keyOf('odd', 'raw') } }, 'InvalidInput', /key "raw" .* not UTF-8/],
    [{ env: [{ name: 'X', value: '\0' }] }, 'InvalidInput', /X contains NUL/],
    [{ envFrom: [{ secretRef: { name: 'odd' } }] }, 'InvalidInput', /"1st" .* not a valid variable name/],
    [
      { cloudInit: { sshKeys: [{ valueFrom: keyOf('db', 'B') }] } },
      'InvalidInput',
      /line 1 of key "B" .* not a public SSH key/,
    ],
    [envOf('large', 'A'), 'InvalidInput', /96KiB at X/],
    [{ env: doubling }, 'InvalidInput', /96KiB at V/],
    [
      { files: ['/a', '/b', '/c', '/d', '/e'].map((path) => ({ path, secretRef: { name: 'large' } })) },
      'InvalidInput',
      /4MiB .* at \/e\/A/,
    ],
    [
      { files: ['/a', '/a/b'].map((path) => ({ path, secretRef: { name: 'db' } })) },
      'InvalidInput',
      /\/a\/b is inside \/a/,
    ],
  ];
  for (const [fields, reason, message] of problems) {
    it(`reports ${message.source}, without the value`, () => {
      const { problem } = resolve(fields);
      assert.equal(problem?.reason, reason);
      assert.match(problem.message, message);
      assert.doesNotMatch(problem.message, /hunter2/);
    });
  }

  it("gives an instance's settings precedence over its profile's", () => {
    const profile = {
      env: [
        { name: 'HOST', value: 'a' },
        { name: 'URL', value: '//$(HOST)' },
      ],
      cloudInit: {
        userData: 'literal',
        vendorDataFrom: keyOf('gone', 'A'),
        sshKeys: [{ value: '# ours\nssh-rsa one\n' }],
      },
    };
    const spec: InstanceSpec = {
      env: [{ name: 'HOST', value: 'b' }],
      cloudInit: { userDataFrom: keyOf('db', 'B'), vendorData: 'own', sshKeys: [{ value: 'ssh-rsa two' }] },
    };
    const expanded = expandWithExistingProfiles({ spec }, () => ({ ...head, spec: profile }));
    assert.deepEqual([expanded.cloudInit.userData, expanded.cloudInit.vendorData], [undefined, 'own']);
    assert.deepEqual(resolve(expanded), {
      values: {
        environment: { HOST: 'b', URL: '//b' },
        seed: { files: { 'user-data': 'b' }, sshKeys: ['ssh-rsa one', 'ssh-rsa two'] },
        directories: [],
      },
    });
  });
});
