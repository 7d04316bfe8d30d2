import assert from 'node:assert/strict';
import fc from 'fast-check';
import { readManifestFiles } from '../../support/read-manifest.ts';
import { awkwardText, choices, spellDocument, type Value } from '../../support/spell-document.ts';

const runs = { seed: 43, numRuns: 300 };
const noNullPrototype = true;
const texts = (prefix: string) =>
  fc.dictionary(
    fc.stringMatching(/^[a-z0-9]{1,6}$/).map((key) => prefix + key),
    awkwardText,
    { maxKeys: 4, noNullPrototype },
  );
const record = <T>(model: { [K in keyof T]: fc.Arbitrary<T[K]> }) => fc.record(model, { noNullPrototype });

describe('documents: spellings of one document give one result', function () {
  this.timeout(60_000);

  it('in a manifest', () => {
    const metadata = record({ name: fc.constantFrom('web', '007', '1.10'), annotations: texts('') });
    const spec = record({
      description: awkwardText,
      config: texts('user.'),
      security: record({ nesting: fc.boolean(), privileged: fc.boolean() }),
      resources: record({ cpus: fc.nat(64), memory: fc.constantFrom('1Gi', '1.5') }),
      devices: fc.constant({ eth0: { type: 'nic', nic: { network: 'lan', acls: ['on', '10'], mtu: 1500 } } }),
    });
    const object = fc.oneof(
      record({
        apiVersion: fc.constant('muster.dev/v1alpha1'),
        kind: fc.constant('Profile'),
        metadata,
        spec,
      }),
      record({
        apiVersion: fc.constant('v1'),
        kind: fc.constant('ConfigMap'),
        metadata,
        data: texts(''),
        immutable: fc.boolean(),
      }),
    );
    const property = fc.property(object, choices, (wanted, choose) => {
      const { apiVersion, kind, ...bare } = wanted;
      const forms = [
        wanted,
        { kind: 'List', items: [wanted] },
        { apiVersion, kind: `${kind}List`, items: [bare] },
      ];
      const bytes = spellDocument(forms[choose(3)] as Value, choose);
      const [parsed] = readManifestFiles({ 'a.yaml': bytes });
      assert(parsed !== undefined && 'objects' in parsed, `${JSON.stringify(parsed)}\n${bytes.toString()}`);
      assert.deepEqual(
        parsed.objects.map((one) => [one.object, one.unknownKeys]),
        [[wanted, []]],
      );
    });
    fc.assert(property, runs);
  });
});
