import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { execFileSync } from 'node:child_process';
import { chmodSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import type { Image } from '../../../src/api/generated/image.ts';
import { systemClock as clock } from '../../../src/base/clock.ts';
import { silentLogger } from '../../../src/base/logger.ts';
import { useProxySettings } from '../../../src/base/net/outbound/find-proxy.ts';
import { createCommandBroker, type CommandBroker } from '../../../src/hostagent/exec/command-broker.ts';
import { createSessionRunner } from '../../../src/hostagent/exec/session-runner.ts';
import { createImageStore, type StoredImage } from '../../../src/hostagent/image/image-store.ts';
import { createRegistryFinder } from '../../../src/hostagent/image/oci/pull-image.ts';
import { openRegistrySource } from '../../../src/hostagent/image/oci/registry-source.ts';
import { login, startRegistry, type LayerEntry, type TestRegistry } from '../../support/servers/registry.ts';
import { startTinyproxy } from '../../support/servers/tinyproxy.ts';
import { createSelfSigned } from '../../support/servers/web-server.ts';

interface DesiredAddress {
  readonly from?: TestRegistry;
  readonly caBundle?: string;
  readonly credentials?: object;
  readonly maxBytes?: number;
  readonly status?: Image['status'];
  readonly digest?: string;
  readonly signal?: AbortSignal;
}

describe('host: images of a registry', () => {
  let directory: string;
  let commands: CommandBroker;
  let registry: TestRegistry;
  /** Nobody has named it. */
  let stranger: TestRegistry;
  const small = [{ name: 'hello', content: 'world' }];

  before(async () => {
    directory = mkdtempSync(join(tmpdir(), 'muster-oci-'));
    chmodSync(directory, 0o711);
    mkdirSync(join(directory, 'pulls'), { mode: 0o711 });
    commands = createCommandBroker(silentLogger);
    [registry, stranger] = [await startRegistry(), await startRegistry()];
    registry.push('small:latest', { layers: [small] });
  });
  afterEach(() => {
    registry.intervene = undefined;
    assert.deepEqual(readdirSync(join(directory, 'pulls')), []);
    assert.deepEqual(stranger.asked, []);
  });
  after(async () => {
    commands.close();
    await Promise.all([registry.close(), stranger.close()]);
    rmSync(directory, { recursive: true, force: true });
  });

  function find(alias: string, desired: DesiredAddress = {}) {
    const { from = registry, caBundle, credentials, maxBytes, status, digest } = desired;
    const sessions = createSessionRunner(commands, join(directory, 'shells.sock'));
    const about = { apiVersion: '', kind: '', metadata: { name: 'ours' } };
    const server = { ...about, spec: { url: from.url, protocol: 'oci' as const, caBundle } };
    const registries = {
      find: createRegistryFinder({
        commands,
        sessions,
        clock,
        directory: join(directory, 'pulls'),
        ...(maxBytes && { maxBytes }),
      }),
      readCredentials: () =>
        Promise.resolve(credentials && JSON.stringify({ auths: { [from.url]: credentials } })),
    };
    const image = { ...about, spec: { source: { remote: 'ours', alias } }, ...(status && { status }) };
    const deps = { web: { clock, listRemotes: () => [server] }, registries, architecture: 'x86_64' };
    return openRegistrySource(
      deps,
      { image, server, digest },
      () => undefined,
      desired.signal ?? AbortSignal.timeout(60_000),
    );
  }
  async function bring(alias: string, desired: DesiredAddress = {}): Promise<StoredImage> {
    const store = createImageStore({ commands, directory: join(directory, 'images') });
    return store.add(
      await find(alias, desired),
      desired.digest,
      desired.signal ?? AbortSignal.timeout(60_000),
    );
  }
  const tar = ({ file }: StoredImage, ...words: string[]): string =>
    execFileSync('tar', ['--numeric-owner', `--file=${file.path}`, ...words], { encoding: 'utf8' });
  const read = (image: StoredImage, name: string): string => tar(image, '-xO', `rootfs/${name}`);

  for (const form of [undefined, 'docker', 'zstd'] as const) {
    it(`applies the layers in order, in the format ${form ?? 'oci'}`, async () => {
      const layers = [
        [...small, { name: 'gone' }, { name: 'emptied/old' }, { name: 'own', owner: 101, mode: 0o4750 }],
        [{ name: '.wh.gone' }, { name: 'emptied/.wh..wh..opq' }, { name: 'hello', content: 'again' }],
      ];
      const config = { Cmd: ['serve'], User: 'web' };
      const others = form === 'docker' ? [] : [{ layers: [small], architecture: 'arm64' }];
      const manifest = registry.push('layers:1', ...others, { layers, config, ...(form && { form }) });
      const image = await bring('layers:1');
      assert.deepEqual(
        [image.architecture, image.createdAt, image.properties['oci.digest']],
        ['x86_64', '2026-01-02T03:04:05Z', manifest],
      );
      assert.equal(read(image, 'hello'), 'again');
      assert.deepEqual(JSON.parse(read(image, '.muster-application')), config);
      assert.doesNotMatch(tar(image, '-t'), /gone|old|\.wh\./);
      assert.match(tar(image, '-tv'), /^-rwsr-x--- 101\/101 .* rootfs\/own$/m);
    });
  }

  it('fetches no layer while the tag is unchanged, and rebuilds a lost version after the tag has moved', async () => {
    registry.push('app:latest', { layers: [[{ name: 'deep/down/version', content: '1' }]] });
    const { digest, properties } = await bring('app');
    const status = { digest, properties };
    registry.asked.length = 0;
    assert.equal((await find('app', { status })).digest, digest);
    assert(!registry.asked.some((path) => path.includes('blobs')));
    registry.push('app:latest', { layers: [small] });
    assert.equal((await find('app', { status })).digest, undefined);
    await clock.sleep(1_000, AbortSignal.timeout(9_000));
    assert.equal((await bring('app', { status, digest })).digest, digest);
  });

  it('logs in with the credentials of the namespace', async () => {
    registry.push('private/app:latest', { layers: [small] });
    await assert.rejects(
      find('private/app'),
      /looking for .*private\/app:latest: .*unauthorized.*Secret registry-credentials/,
    );
    await assert.rejects(
      find('private/app', { credentials: { ...login, password: 'guess' } }),
      /unauthorized/,
    );
    assert.equal(read(await bring('private/app', { credentials: login }), 'hello'), 'world');
  });

  it('trusts a registry only by the CA of its remote', async () => {
    const key = join(directory, 'key');
    const cert = join(directory, 'cert');
    const how =
      'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=test -addext subjectAltName=IP:0.0.0.0';
    execFileSync('openssl', [...how.split(' '), '-keyout', key, '-out', cert], { stdio: 'pipe' });
    const caBundle = readFileSync(cert, 'utf8');
    const secure = await startRegistry('127.0.0.1', { key: readFileSync(key, 'utf8'), cert: caBundle });
    try {
      secure.push('small:latest', { layers: [small] });
      // The loopback by an address that skopeo does not take for it, and so asks the proxy for.
      const from = Object.assign(secure, { url: secure.url.replace('127.0.0.1', '0.0.0.0') });
      await assert.rejects(find('small', { from }), /unknown authority/);
      assert.equal(read(await bring('small', { from, caBundle }), 'hello'), 'world');
    } finally {
      await secure.close();
    }
  });

  it('logs in with an identity token', async () => {
    registry.push('private/app:latest', { layers: [small] });
    registry.intervene = (request, response) => {
      if (request.method !== 'POST') return false;
      void text(request).then((form) => {
        const isKnown = new URLSearchParams(form).get('refresh_token') === 'renew me';
        response.end(JSON.stringify({ access_token: isKnown ? 'known' : 'anybody' }));
      });
      return true;
    };
    assert.equal(
      read(await bring('private/app', { credentials: { identitytoken: 'renew me' } }), 'hello'),
      'world',
    );
  });

  it('reports a server error as temporary', async () => {
    registry.intervene = ({ url = '' }, response) =>
      url.includes('/blobs/') && Boolean(response.writeHead(500).end());
    await assert.rejects(bring('small'), /\[Unavailable\] fetching/);
  });

  for (const tls of [undefined, createSelfSigned()]) {
    it(`pulls over ${tls ? 'https' : 'http'} through a proxy, without gaining access to any other server`, async () => {
      const credentials = { username: 'ann', password: 'hunter2' };
      await using proxy = await startTinyproxy({ login: credentials, hosts: '127.0.0.1 oci.muster.test' });
      using _ = useProxySettings(() => ({
        http: proxy.url,
        https: proxy.url,
        ignoreHosts: [],
        readCredentials: () => credentials,
      }));
      const behind = await startRegistry('127.0.0.1', tls);
      try {
        behind.push('small:latest', { layers: [small] });
        const from = Object.assign(behind, { url: behind.url.replace('127.0.0.1', 'oci.muster.test') });
        const desired = { from, ...(tls && { caBundle: tls.cert }) };
        assert.equal(read(await bring('small', desired), 'hello'), 'world');
        behind.push('foreign:latest', { layers: [small], foreignUrl: 'https://oci.muster.test/secret' });
        await assert.rejects(bring('foreign', desired), /blobs outside the registry/);
        const location = stranger.url.replace('127.0.0.1', '0.0.0.0');
        behind.intervene = ({ url = '' }, response) =>
          url.includes('/manifests/') && Boolean(response.writeHead(307, { location }).end());
        await assert.rejects(find('small', desired), /0\.0\.0\.0 is not on the public Internet/);
        credentials.password = 'hunter3';
        await assert.rejects(
          find('small', desired),
          /^(?!.*hunter).*(40[17]|rejected the credentials|unauthorized)/,
        );
      } finally {
        await behind.close();
      }
    });
  }

  it('reports an image that the registry does not have', async () => {
    await assert.rejects(find('small:2'), /manifest unknown/);
    registry.push(
      'other:latest',
      ...['arm64', 's390x'].map((architecture) => ({ layers: [small], architecture })),
    );
    await assert.rejects(find('other'), /no image for linux\/amd64, only for: linux\/arm64, linux\/s390x/);
  });

  describe('pulling from a hostile registry', () => {
    for (const host of ['127.0.0.1', '0.0.0.0']) {
      const elsewhere = (): string => `${stranger.url.replace('127.0.0.1', host)}/secret`;
      const refusal = host === '0.0.0.0' ? /0\.0\.0\.0 is not on the public Internet/ : /connection refused/;

      it(`is not sent to ${host} by a redirect, a token realm or a foreign layer`, async () => {
        registry.intervene = ({ url = '' }, response) =>
          url.includes('/manifests/') && Boolean(response.writeHead(307, { location: elsewhere() }).end());
        await assert.rejects(find('small'), refusal);
        registry.intervene = (_, response) =>
          Boolean(response.writeHead(401, { 'www-authenticate': `Bearer realm="${elsewhere()}"` }).end());
        await assert.rejects(find('small'), refusal);
        registry.intervene = undefined;
        registry.push('foreign:latest', { layers: [small], foreignUrl: elsewhere() });
        await assert.rejects(bring('foreign'), /foreign:latest/);
      });
    }

    it("reads and writes no host file, wherever a layer's paths and links point", async () => {
      const open = join(directory, 'open');
      mkdirSync(open);
      writeFileSync(join(open, 'file'), 'of the host');
      for (const path of [open, join(open, 'file')]) chmodSync(path, 0o777);
      const entries: readonly LayerEntry[] = [
        { name: `../../../../../../..${open}/climbed` },
        { name: 'link', symlink: open },
        { name: 'link/through' },
        { name: 'link/.wh.file' },
        { name: '.muster-application', symlink: join(open, 'file') },
        { name: 'dev', symlink: join(open, 'made') },
        { name: 'memory', isDevice: true },
      ];
      registry.push('escape:latest', { layers: [entries] });
      const image = await bring('escape');
      assert.equal(read(image, '.muster-application'), '{}');
      assert.doesNotMatch(tar(image, '-tv'), /^[bc]/m);
      registry.push('escape:latest', {
        layers: [[{ name: 'taken', hardlink: `../../../../..${open}/file` }]],
      });
      await assert.rejects(bring('escape'), /unpacking .*escape/);
      assert.deepEqual(readdirSync(open), ['file']);
      assert.equal(readFileSync(join(open, 'file'), 'utf8'), 'of the host');
    });

    it('passes on an unusual response of the registry', async () => {
      const digest = `sha256:${createHash('sha256').update('{}').digest('hex')}`;
      const mediaType = 'application/vnd.oci.image.manifest.v1+json';
      const config = { mediaType: 'application/vnd.oci.image.config.v1+json', digest, size: 2 };
      const seen = { own: false };
      // By this name it is not the loopback, for which skopeo asks no proxy.
      const from = { ...registry, url: registry.url.replace('127.0.0.1', '0.0.0.0') };
      registry.intervene = ({ url = '', socket }, response) => {
        const manifest = {
          schemaVersion: 2,
          mediaType,
          config: { ...config, urls: [`${from.url}/own`] },
          layers: [],
        };
        if (url.includes('/manifests/'))
          return Boolean(
            response.writeHead(200, { 'content-type': mediaType }).end(JSON.stringify(manifest)),
          );
        if (url === '/v2/') return Boolean(response.end());
        seen.own ||= url === '/own';
        return (
          url === '/own' &&
          Boolean(socket.end('HTTP/1.1 200 OK\r\nTrailer: x\r\nContent-Length: 2\r\n\r\n{}'))
        );
      };
      await assert.rejects(bring('odd', { from }), /odd:latest/);
      assert(seen.own);
    });

    it('refuses a layer that is not what its digest says', async () => {
      const blobs = { count: 0 };
      registry.intervene = ({ url = '' }, response) =>
        url.includes('/blobs/') && (blobs.count += 1) > 1 && Boolean(response.end('something else'));
      await assert.rejects(bring('small'), /\[NotSupported\] fetching .*small:latest/);
    });

    it('refuses a layer that unpacks beyond the size limit', async () => {
      registry.push('bomb:latest', {
        layers: [[{ name: 'zeros', content: Buffer.alloc(40 << 20) }]],
        form: 'zstd',
      });
      await assert.rejects(bring('bomb', { maxBytes: 32 << 20 }), /file too large|needs more than/);
    });

    it("refuses a malformed config, and owners outside a container's ID range", async () => {
      registry.push('odd:latest', { layers: [small], config: { Cmd: ['a\0b'] } });
      await assert.rejects(bring('odd'), /its Cmd is not a list of strings/);
      registry.push('odd:latest', { layers: [[{ name: 'far', owner: 70_000 }]] });
      await assert.rejects(bring('odd'), /\[NotSupported\] unpacking .*far.*owners above 65535/);
    });

    it('times out on a stalled registry, and leaves nothing', async () => {
      const over = new AbortController();
      registry.intervene = ({ url = '' }) => {
        if (url.includes('/blobs/')) over.abort(new Error('too late'));
        return over.signal.aborted;
      };
      await assert.rejects(bring('small', { signal: over.signal }));
    });
  });
});
