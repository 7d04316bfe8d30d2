import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { buildUserData } from '../../../../src/cli/host/build-user-data.ts';
import { readInstallation, type InstallFlags } from '../../../../src/cli/host/read-installation.ts';

const read = (flags: Partial<InstallFlags>) => readInstallation({ package: [], install: [], ...flags });

describe('cli/host: user data', () => {
  const refusals: readonly [Partial<InstallFlags>, RegExp][] = [
    [{}, /choose exactly one way/],
    [{ preinstalled: true, bundle: 'https://a.example/b.tar' }, /choose exactly one way/],
    [{ repository: 'https://a.example' }, /must be used together/],
    [{ repository: 'https://a.example', repositoryKey: import.meta.filename }, /must be a public key/],
    [{ package: ['http://a.example/m.deb'] }, /append #sha256=/],
    [{ bundle: 'https://a.example/m.tar#sha256=short' }, /append #sha256=/],
    [{ package: ['/tmp/m.deb'] }, /a URL with http or https/],
    [{ package: ['https://me:secret@a.example/m.deb'] }, /a password in the URL/],
    [{ preinstalled: true, install: ['--purge'] }, /the name of one package/],
  ];
  for (const [flags, message] of refusals) {
    it(`refuses ${JSON.stringify(flags).replace(import.meta.dirname, '')}`, () =>
      assert.rejects(read(flags), message));
  }

  it('passes a URL to the download command unchanged, even with shell metacharacters', async () => {
    const url = "https://a.example/it's;$(false)&.deb";
    const script = buildUserData(await read({ package: [`${url}#sha256=${'a'.repeat(64)}`] }), {
      token: 't',
    });
    const words = /download-file (.*)/.exec(script)?.[1] ?? '';
    const passed = execFileSync('sh', ['-c', `folder=/f; printf '%s\\n' ${words}`]).toString();
    assert.equal(passed, `${url}\n/f/0.deb\nSHA256:${'a'.repeat(64)}\n`);
  });

  it('gives the token on standard input, tries eight times, and then fails', async () => {
    const script = buildUserData(await read({ preinstalled: true }), { token: 'dG9rZW4=' });
    const shell = `sleep() { :; }; muster() { echo "$* $(cat)"; false; }; (\n${script}\n) || echo failed`;
    const attempt = 'init --preseed - {"cluster":{"enabled":true,"cluster_token":"dG9rZW4="}}\n';
    assert.equal(execFileSync('sh', ['-c', shell]).toString(), `${attempt.repeat(8)}failed\n`);
  });
});
