import assert from 'node:assert/strict';
import fc from 'fast-check';
import { parsePreseed } from '../../../src/cli/init/parse-preseed.ts';
import { decodeText } from '../../../src/documents/decode-text.ts';
import { parseDocument } from '../../../src/documents/parse-yaml.ts';
import { profileForm } from '../../../src/lxd/forms/instance-forms.ts';
import { readDocument } from '../../../src/lxd/forms/read-document.ts';
import { compose } from '../../support/compose.ts';
import { readManifestFiles } from '../../support/read-manifest.ts';
import {
  awkwardText,
  choices,
  spellDocument,
  type Choose,
  type Value,
} from '../../support/spell-document.ts';

const runs = { seed: 43, numRuns: 300 };
const noNullPrototype = true;
const texts = (prefix: string) =>
  fc.dictionary(
    fc.stringMatching(/^[a-z0-9]{1,6}$/).map((key) => prefix + key),
    awkwardText,
    { maxKeys: 4, noNullPrototype },
  );
const record = <T>(model: { [K in keyof T]: fc.Arbitrary<T[K]> }) => fc.record(model, { noNullPrototype });

describe('documents: equivalent notations of a document give the same result', function () {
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

  const spell = (value: object, choose: Choose): string =>
    decodeText(spellDocument(value as Value, choose), 'f');
  const filled = (prefix: string) => texts(prefix).filter((map) => !Object.values(map).includes(''));

  it("in LXD's form of a profile", () => {
    const given = record({ config: filled('user.'), ofDevice: filled('user.'), nesting: fc.boolean() });
    const property = fc.property(given, choices, ({ config, ofDevice, nesting }, choose) => {
      const eth0 = { type: 'nic', network: 'lan', mtu: 1500, 'user.by': 'me', ...ofDevice };
      const form = {
        name: 'p',
        config: { ...config, 'user.a.b': 'c', 'security.nesting': nesting ? 'yes' : 'False' },
        devices: { eth0 },
      };
      const kind = { apiVersion: 'muster.dev/v1alpha1', kind: 'Profile', schema: {}, form: profileForm };
      const site = { note: (text: string) => assert.fail(text) };
      const { spec } = readDocument(parseDocument(spell(form, choose), 'f'), kind, {
        stored: {},
        site,
        whenBoth: 'lxd',
      });
      assert.deepEqual(spec, {
        config: { ...config, 'user.a.b': 'c' },
        security: { nesting },
        devices: {
          eth0: { type: 'nic', nic: { network: 'lan', mtu: 1500 }, config: { 'user.by': 'me', ...ofDevice } },
        },
      });
    });
    fc.assert(property, runs);
  });

  it('in a preseed', () => {
    const given = record({
      config: record({ 'core.trust_password': awkwardText }),
      profiles: fc.array(record({ name: fc.constantFrom('007', 'p'), config: texts('user.') }), {
        maxLength: 3,
      }),
      cluster: record({ enabled: fc.boolean(), server_name: fc.constantFrom('01', 'n1') }),
    });
    const property = fc.property(given, choices, (preseed, choose) => {
      const { source: _source, ...read } = parsePreseed(spell(preseed, choose));
      const { source: _other, ...clean } = parsePreseed(JSON.stringify(preseed));
      assert.deepEqual(read, clean);
      assert.deepEqual([read.config, read.cluster?.enabled], [preseed.config, preseed.cluster.enabled]);
    });
    fc.assert(property, runs);
  });

  it('in a Compose file', async () => {
    const service = record({
      image: fc.constant('busybox'),
      // Compose itself makes "true" of an unquoted True.
      environment: texts('V').filter((map) => !Object.values(map).includes('True')),
      command: fc.array(awkwardText, { minLength: 1, maxLength: 3 }),
      read_only: fc.boolean(),
      ports: fc.constant(['22:22', '8080:80']),
    });
    const property = fc.asyncProperty(
      record({ a: service, b: service }),
      choices,
      async (services, choose) => {
        const read = await compose(spell({ services }, choose));
        const clean = await compose(JSON.stringify({ services }));
        assert.deepEqual(
          read.objects.map(({ kind }) => kind),
          ['Image', 'Instance', 'Instance'],
        );
        assert.deepEqual(new Set(read.objects), new Set(clean.objects));
      },
    );
    await fc.assert(property, runs);
  });
});
