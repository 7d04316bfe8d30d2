import assert from 'node:assert/strict';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { root } from '../../../scripts/root.ts';
import { runCommand } from '../../../scripts/lab/run-command.ts';
import { createSelfSigned, startWebServer } from '../../support/servers/web-server.ts';

/** Defines `list(url, caBundle)`, which prints the result of reading an image server's index. */
const prelude = `
  import { systemClock as clock } from '${root}/src/base/clock.ts';
  import { describeError } from '${root}/src/base/describe-error.ts';
  import { listRemoteImages } from '${root}/src/hostagent/image/remote/list-remote-images.ts';
  async function list(url, caBundle) {
    const remote = { metadata: { name: 'ours' }, spec: { url, caBundle } };
    const web = { clock, listRemotes: () => [remote], isFresh: true };
    console.log(await listRemoteImages(web, remote, AbortSignal.timeout(50000)).then(() => 'read', describeError));
  }`;

describe("host: outbound requests follow the host's network and CAs", () => {
  let directory: string;
  beforeEach(async () => (directory = await mkdtemp(join(tmpdir(), 'muster-outbound-'))));
  afterEach(() => rm(directory, { recursive: true }));

  /** Runs a module in Node without flags or variables, with `source` mounted on `target`. Returns its lines. */
  async function runWithMount(
    [source, target]: readonly [string, string],
    code: string,
    wrapper: readonly string[] = [],
  ): Promise<readonly string[]> {
    const file = join(directory, 'main.mjs');
    await writeFile(file, prelude + code);
    const script = 'mount --bind "$0" "$1"; shift; exec env -i PATH=/usr/sbin:/usr/bin:/sbin:/bin "$@"';
    const words = [
      '-m',
      'sh',
      '-ec',
      script,
      join(directory, source),
      target,
      ...wrapper,
      process.execPath,
      file,
    ];
    return (await runCommand('unshare', words)).trim().split('\n');
  }

  it('reaches a distant server whose IPv6 address has no route, and names each failed address', async () => {
    await writeFile(join(directory, 'hosts'), '192.0.2.2 images.test\n2001:db8::1 images.test\n');
    const code = `
      const server = (await import('node:http')).createServer((_, r) => r.end('{}')).listen(8080, '192.0.2.1');
      await list('http://images.test:8080');
      server.close();
      await list('http://images.test:8080');`;
    const wire = ['unshare', '-n', 'python3', join(root, 'test/support/servers/far-wire.py')];
    const [reached, refused = ''] = await runWithMount(['hosts', '/etc/hosts'], code, wire);
    assert.equal(reached, 'read');
    assert.match(refused, /^(?=.*ECONNREFUSED 192\.0\.2\.2)(?=.*ENETUNREACH 2001:db8::1)/);
  });

  it("trusts a CA once it is in the host's store, unless caBundle replaces the store", async () => {
    const tls = createSelfSigned();
    const other = createSelfSigned();
    await using server = await startWebServer((_, response) => response.end('{}'), tls);
    await mkdir(join(directory, 'certs'));
    const bundle = join(directory, 'certs', 'ca-certificates.crt');
    await writeFile(bundle, '');
    const code = `
      await list('${server.url}');
      (await import('node:fs')).writeFileSync('${bundle}', ${JSON.stringify(tls.cert)});
      await list('${server.url}');
      await list('${server.url}', ${JSON.stringify(other.cert)});`;
    const lines = await runWithMount(['certs', '/etc/ssl/certs'], code);
    assert.deepEqual(
      lines.map((line) => line.split(': ').at(-1)),
      ['self-signed certificate', 'read', 'self-signed certificate'],
    );
  });
});
