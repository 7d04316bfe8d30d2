import assert from 'node:assert/strict';
import { generateKeyPairSync } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';

import { createKeyText } from '../../../../src/backup/encryption.ts';
import { readGitFlags, type GitOptions } from '../../../../src/cli/init/git/git-options.ts';
import { planRepository } from '../../../../src/cli/init/git/plan-repository.ts';
import { readGitKeys } from '../../../../src/cli/init/git/read-git-keys.ts';
import { parsePreseed } from '../../../../src/cli/init/parse-preseed.ts';

const marker = 'unseen';

function buildSshKey(passphrase?: string): string {
  const { privateKey } = generateKeyPairSync('ed25519');
  const lock = passphrase === undefined ? {} : { cipher: 'aes-256-cbc', passphrase };
  return privateKey.export({ type: 'pkcs8', format: 'pem', ...lock }).toString();
}

describe('cli/init: the options of a repository', () => {
  let directory = '';
  const file = (name: string): string => path.join(directory, name);
  const plan = async (given: Partial<GitOptions>) => {
    const options = { url: 'https://git.lan/site', signedBy: [], ...given };
    return planRepository(options, await readGitKeys(options), () => []);
  };

  before(async () => {
    directory = mkdtempSync(path.join(tmpdir(), 'muster-init-git-'));
    const texts = {
      age: `# created today\r\n${(await createKeyText()).trim()}\r\n`,
      damaged: `AGE-SECRET-KEY-1${marker}\n`,
      lines: `${marker}\n${marker}\n`,
      empty: '',
      ssh: buildSshKey(),
      locked: buildSshKey(marker),
      hosts: 'git.lan ssh-ed25519 AAAAC3Nz\n',
      signer: 'ssh-ed25519 AAAAC3Nz ann\n',
    };
    for (const [name, text] of Object.entries(texts)) writeFileSync(file(name), text);
  });
  after(() => rmSync(directory, { recursive: true }));

  it('become a repository with its account and Secrets', async () => {
    const { repository, needs } = await plan({
      url: 'git@git.lan:ops/site.git',
      path: './paris/',
      keyFile: file('age'),
      sshKeyFile: file('ssh'),
      knownHostsFile: file('hosts'),
      signedBy: [file('signer')],
    });
    assert.deepEqual(repository.spec, {
      url: 'ssh://git@git.lan/ops/site.git',
      path: 'paris',
      serviceAccountName: 'site',
      secretName: 'site-git-login',
      decryptionSecretName: 'site-age-key',
      signedBy: ['ssh-ed25519 AAAAC3Nz ann\n'],
    });
    assert.deepEqual(
      needs.map(({ kind, metadata }) => `${kind} ${metadata.name}`),
      [
        'ServiceAccount site',
        'ClusterRoleBinding muster-site',
        'Secret site-age-key',
        'Secret site-git-login',
      ],
    );
  });

  it('are refused if they cannot work, and no error quotes a secret', async () => {
    const cases: readonly (readonly [Partial<GitOptions>, RegExp])[] = [
      [{ url: `https://ann:${marker}@git.lan/site` }, /must have no login/],
      [{ url: `https://${marker}@git.lan/site` }, /must have no login/],
      [{ url: `ssh://git:${marker}@git.lan/site` }, /must have no login/],
      [{ url: `https://git.lan/site?token=${marker}` }, /or query/],
      [{ url: 'ssh://git@git.lan/site' }, /needs --git-ssh-key-file and/],
      [{ sshKeyFile: file('ssh') }, /need a URL of the form ssh:/],
      [{ username: 'ann' }, /needs --git-password-file/],
      [{ keyFile: file('missing') }, /cannot read it/],
      [{ keyFile: file('empty') }, /is not an age key file/],
      [{ keyFile: file('damaged') }, /is not an age key file/],
      [{ keyFile: file('lines') }, /is not an age key file/],
      [{ passwordFile: file('lines') }, /must have one line/],
      [{ caFile: file('lines') }, /is not a PEM-encoded/],
      [{ sshKeyFile: file('signer') }, /is not a private SSH key/],
      [{ sshKeyFile: file('locked') }, /has a passphrase/],
      [{ knownHostsFile: file('lines') }, /has no host key/],
      [{ signedBy: [file('ssh')] }, /is not one public key/],
    ];
    for (const [options, expected] of cases) {
      await assert.rejects(plan(options), ({ message }: Error) => {
        assert.match(message, expected);
        return !message.includes(marker);
      });
    }
  });

  it('need a URL, and a preseed has no unknown key', () => {
    assert.throws(() => readGitFlags({ gitPath: 'live' }), /need --git-url/);
    assert.throws(() => parsePreseed('git: {path: live}'), /preseed:1: git\.url is missing/);
    assert.throws(() => parsePreseed('git:\n  url: x\n  keyfile: k'), /preseed:3: .*key_file/);
  });
});
