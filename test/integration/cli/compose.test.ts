import assert from 'node:assert/strict';
import { mkdir, mkdtemp, realpath, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { tryMuster } from '../../support/clients/run-muster.ts';

describe('cli: muster compose', function () {
  this.timeout(60_000);
  let directory = '';
  beforeEach(async () => (directory = await realpath(await mkdtemp(join(tmpdir(), 'muster-compose-')))));
  afterEach(() => rm(directory, { recursive: true }));

  async function run(files: Readonly<Record<string, Buffer | string>>, ...flags: readonly string[]) {
    for (const [name, content] of Object.entries(files)) await writeFile(join(directory, name), content);
    const kubectlEnv = { PATH: process.env['PATH'] ?? '' };
    return tryMuster({ kubectlEnv }, ['compose', join(directory, 'compose.yaml'), ...flags]);
  }

  const text = 'services:\n  a:\n    image: x\n    env_file: .env\n';

  it('reads files with a byte order mark, also in UTF-16', async () => {
    const files = {
      'compose.yaml': Buffer.from(`\ufeff${text}`, 'utf16le'),
      '.env': '\ufeffA=é\r\nB=${A}#c\r\n',
    };
    const { code, stdout, stderr } = await run(files);
    assert.equal(code, 0);
    assert.match(stderr, /^The output has Secrets.*\n$/);
    assert.match(stdout, / A: w6k=\n +B: w6kjYw==\n---\n/);
  });

  for (const [what, env, problem] of [
    ['in Latin-1', Buffer.from('A=b\nC=é\n', 'latin1'), /\.env:2: the text is not UTF-8/],
    ['that is too large', '#'.repeat(4_000_000), /\.env: it is larger than the limit/],
  ] as const) {
    it(`refuses a .env ${what}`, async () => {
      const { code, stdout, stderr } = await run({ 'compose.yaml': text, '.env': env });
      assert.deepEqual([code === 0, stdout], [false, '']);
      assert.match(stderr, problem);
    });
  }

  it('prints the commands that prepare the member', async () => {
    await mkdir(join(directory, '.env'));
    const service = "{ image: x, ports: ['80:80'], volumes: ['./my data:/data', '.:/app'] }";
    const { code, stdout, stderr } = await run(
      { 'compose.yaml': `services: { a: ${service} }` },
      '-n',
      'shop',
      '--target',
      'n2',
    );
    assert.equal(code, 0);
    assert.match(stdout, /namespace: shop\n[^]*member: n2\n/);
    assert.deepEqual(stderr.match(/^ {2}.*/gm), [
      `  muster cluster grant shop/a paths=${directory} addresses=tcp:0.0.0.0:80`,
      `  mkdir -p '${directory}/my data'`,
    ]);
  });
});
