import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { dump, load, loadAll } from 'js-yaml';

import { runCommand } from '../../../scripts/lab/run-command.ts';
import { root } from '../../../scripts/root.ts';
import { createExpansionBudget } from '../../../src/documents/limits.ts';
import { parseAgeIdentities } from '../../../src/documents/sops/age-keys.ts';
import { encryptSecret } from '../../../src/documents/sops/encrypt-secret.ts';
import type { DecryptionKeys } from '../../../src/manifests/decrypt-manifest.ts';
import { parseCommit } from '../../../src/manifests/git/parse-commit.ts';
import { parseManifest } from '../../../src/manifests/parse-manifest.ts';
import {
  createAgeKey,
  encryptWithSops,
  onlySecretData,
  runSops,
  type AgeKey,
} from '../../support/clients/sops.ts';

const marker = 'm4rker-in-a-secret';
const secret = `apiVersion: v1
kind: Secret
metadata: { name: login, labels: { tier: db } }
stringData: { password: ${marker}, user: app }
`;
const varied = `# A comment before it
apiVersion: v1
kind: Secret
metadata:
  name: varied
  annotations: { empty: '', quoted: 'true', text: "a\\nb\\n" }
  finalizers: [example.org/a, example.org/b]
immutable: false
data:
  # A comment that is encrypted too
  binary: AP8K
stringData:
  empty: ''
  tls.key: |
    first: [line
    zweite Zeile ✓
  "a:b": ENC
---
apiVersion: example.org/v1
kind: Widget
metadata: { name: beside }
spec: { count: 3, on: true, none: null, ratio: 0.5, large: 1.0e+21, tiny: 1.0e-7, list: [1, { a: b }] }
`;

describe('manifests: files that the real sops has written', function () {
  this.timeout(60_000);
  let key: AgeKey;
  let other: AgeKey;
  let keys: DecryptionKeys;
  let encrypted: string;

  before(async () => {
    [key, other] = await Promise.all([createAgeKey(), createAgeKey()]);
    keys = { identities: await parseAgeIdentities({ 'a.agekey': `# public key\r\n${key.identity}\r\n` }) };
    encrypted = await encryptWithSops(secret, key);
  });

  async function read(text: string, { isBuilt = false, file = 'a.yaml', using = keys } = {}) {
    const { files, undecrypted } = await parseCommit({ files: [{ file, text }], isBuilt }, [], {
      keys: using,
    });
    const parsed = files.filter((one) => 'objects' in one);
    return {
      objects: parsed.flatMap(({ objects }) => objects.map(({ object }) => object)),
      warnings: parsed.flatMap(({ warnings }) => warnings.map(({ problem }) => problem)),
      problems: [...files.filter((one) => 'problem' in one), ...undecrypted].map(({ problem }) => problem),
    };
  }

  async function expectRefusal(text: string, want: RegExp, options: Parameters<typeof read>[1] = {}) {
    const { objects, problems } = await read(text, options);
    assert.deepEqual([objects, problems.length], [[], 1]);
    assert.match(problems.join(), want);
    assert(!problems.join().includes(marker));
  }

  async function kustomize(files: Readonly<Record<string, string>>): Promise<string> {
    const directory = await mkdtemp(path.join(tmpdir(), 'muster-sops-'));
    try {
      for (const [name, text] of Object.entries(files)) await writeFile(path.join(directory, name), text);
      return await runCommand(path.join(root, 'build/bin/kubectl'), ['kustomize', directory]);
    } finally {
      await rm(directory, { recursive: true });
    }
  }

  it('are read as sops reads them', async () => {
    const list = dump({ apiVersion: 'v1', kind: 'List', items: [load(secret)] });
    const both = { recipient: `${other.recipient},${key.recipient}` };
    const cases = [
      [await encryptWithSops(varied, both), varied],
      [(await encryptWithSops(varied, key)).replaceAll('\n', '\r\n'), varied],
      [await encryptWithSops(varied, key, [...onlySecretData, '--mac-only-encrypted']), varied],
      [await encryptWithSops(secret, key, ['--encrypted-regex', '^password$']), secret],
      [await encryptWithSops(JSON.stringify(load(secret)), key, onlySecretData, 'a.json'), secret],
      [await encryptWithSops(list, key), secret],
      [await encryptWithSops(`${secret}---\n# Nothing\n`, key), secret],
      [`${encrypted}---\n${await encryptWithSops(varied, key)}`, `${secret}---\n${varied}`],
    ] as const;
    for (const [text, plain] of cases) {
      const { objects, problems } = await read(text);
      assert.deepEqual({ objects, problems }, { objects: loadAll(plain), problems: [] });
    }
  });

  it('refuse a value that sops has not kept as text', async () => {
    for (const value of ['012345', '12e3', 'true']) {
      const { objects, problems } = await read(await encryptWithSops(secret.replace(marker, value), key));
      assert.deepEqual(objects, []);
      assert.match(JSON.stringify(problems), /was not encrypted as text/);
    }
  });

  it('are refused after a change without sops, which sops refuses too', async () => {
    const changes = [
      [encrypted.replace('name: login', 'name: other'), /^Secret other: its MAC does not match/],
      [encrypted.replace(/ +user: .*\n/, ''), /its MAC does not match/],
      [encrypted.replace(/user: .*/, 'user: root'), /its MAC does not match/],
      [encrypted.replace(/lastmodified: "\d/, 'lastmodified: "1'), /its MAC does not match/],
      [encrypted.replace('password:', 'moved:'), /stringData\.moved cannot be decrypted/],
      [encrypted.replace(/,tag:.*/, ''), /stringData\.password cannot be decrypted/],
      [encrypted.replace(/(FILE-----\n +)..../, '$1AAAA'), /its sops block is damaged at age1/],
      [encrypted.replace(/ +mac: .*\n/, ''), /lacks mac or lastmodified/],
      [
        encrypted.replace(/^sops:[^]*/m, ''),
        /stringData\.password is SOPS ciphertext, but the document has no sops/,
      ],
    ] as const;
    for (const [text, want] of changes) {
      await expectRefusal(text, want);
      await assert.rejects(runSops(['--decrypt'], text, { key }));
    }
  });

  it('are refused by name with another key, key type or tool', async () => {
    await expectRefusal(
      await encryptWithSops(secret, other),
      new RegExp(`encrypted for ${other.recipient}, but the key is that of ${key.recipient}`),
    );
    const types = {
      pgp: 'PGP',
      kms: 'AWS KMS',
      gcp_kms: 'GCP KMS',
      hc_vault: 'Vault',
      key_groups: 'key groups',
    };
    for (const [field, name] of Object.entries(types))
      await expectRefusal(encrypted.replace(' age:', ` ${field}:`), new RegExp(`${name}, but only age`));
    await expectRefusal(encrypted.replace(key.recipient, 'ssh-ed25519 AAAA'), /for an SSH key/);
    await expectRefusal(encrypted.replace(key.recipient, 'age1yubikey1qq'), /for an age plugin/);
    await expectRefusal('\0GITCRYPT\0abc', /encrypted with git-crypt/);
    await expectRefusal('$ANSIBLE_VAULT;1.1;AES256\n3132', /encrypted with Ansible Vault/);
    await expectRefusal('-----BEGIN AGE ENCRYPTED FILE-----\nYQ==', /encrypted with age as a whole/);
  });

  it('are read with age if they also have a key of another type', async () => {
    const mixed = encrypted.replace(
      /^sops:\n/m,
      'sops:\n    hc_vault: [{ vault_address: "http://vault.invalid" }]\n',
    );
    assert.deepEqual((await read(mixed)).objects, [load(secret)]);
  });

  it('are refused if more than the data of a Secret is encrypted', async () => {
    await expectRefusal(
      await encryptWithSops(secret, key, []),
      /^apiVersion is encrypted, .* encrypted_regex/,
    );
    const configMap = secret.replace('Secret', 'ConfigMap').replace('stringData', 'data');
    await expectRefusal(
      await encryptWithSops(configMap, key),
      /^ConfigMap login: data\.password is encrypted/,
    );
    const own = dump({
      apiVersion: 'example.org/v1',
      kind: 'Box',
      metadata: { name: 'a' },
      items: [load(secret)],
    });
    await expectRefusal(await encryptWithSops(own, key), /^Box a: items\.stringData\.password is encrypted/);
  });

  it('are decrypted after kustomize, whose generators take no ciphertext', async () => {
    const built = await kustomize({
      'kustomization.yaml': 'namePrefix: test-\nresources: [a.yaml]',
      'a.yaml': encrypted,
    });
    const want = [load(secret.replace('login', 'test-login'))];
    assert.deepEqual(await read(built, { isBuilt: true }), { objects: want, problems: [], warnings: [] });
    const piped = await read(built, { file: 'standard input' });
    assert.deepEqual([piped.objects, piped.warnings.length], [want, 1]);

    const generated = await kustomize({
      'kustomization.yaml': 'secretGenerator: [{ name: env, envs: [a.env] }]',
      'a.env': await encryptWithSops(`TOKEN=${marker}\n`, key, [], 'a.env'),
    });
    await expectRefusal(generated, /^Secret env-\w+: data\.TOKEN contains SOPS ciphertext/, {
      isBuilt: true,
    });
    // Without a key, earlier releases applied this, and a program in an instance may decrypt it.
    const { objects, warnings } = await read(generated, {
      isBuilt: true,
      using: { obstacle: 'there is no key' },
    });
    assert.deepEqual([objects.length, warnings.length], [1, 1]);
  });

  it('are refused where there is no key', async () => {
    await expectRefusal(encrypted, /^Secret login: it is encrypted with SOPS, but there is no key$/, {
      using: { obstacle: 'there is no key' },
    });
    const parsed = parseManifest(
      { file: 'a.yaml', text: encrypted },
      createExpansionBudget(encrypted.length),
    );
    assert.match('problem' in parsed ? parsed.problem : '', /only a GitRepository decrypts/);
  });

  it('include those that Muster writes', async () => {
    const [plain] = loadAll(varied) as object[];
    const text = dump(await encryptSecret(plain ?? {}, [other.recipient, key.recipient], Date.now()));
    assert.deepEqual(load(await runSops(['--decrypt'], text, { key })), plain);
    assert.deepEqual((await read(text)).objects, [plain]);
  });

  it('never quotes a key that it cannot read', async () => {
    const broken = key.identity.slice(0, -1);
    for (const attempt of [
      () => parseAgeIdentities({ 'a.agekey': broken }),
      () => encryptSecret({}, [broken], 0),
    ])
      await assert.rejects(
        attempt,
        (error: Error) => /age/.test(error.message) && !error.message.includes(broken),
      );
  });
});
