import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { fetchManifestDigest } from '../../../src/hostagent/image/oci/head-manifest.ts';
import { parseReference } from '../../../src/hostagent/image/oci/reference.ts';
import { neverAborted } from '../../support/build-objects.ts';

describe('hostagent: the digest of a tag in a registry', () => {
  it('is read with HEAD and an anonymous token', async () => {
    const requests: string[] = [];
    await using server = createServer(({ headers, method, url }, response) => {
      requests.push(`${method} ${url}`);
      const challenge = `Bearer realm="http://${headers.host}/token",service="own",scope="pull"`;
      if (method === 'GET') response.end('{"token":"public"}');
      else if (headers.authorization === 'Bearer public')
        response.writeHead(200, { 'docker-content-digest': 'sha256:1' }).end();
      else response.writeHead(401, { 'www-authenticate': challenge }).end();
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
    const digest = await fetchManifestDigest(
      { url, named: [url], credentials: '' },
      parseReference(url, 'team/app:2'),
      neverAborted,
    );
    const head = 'HEAD /v2/team/app/manifests/2';
    assert.deepEqual([digest, requests], ['sha256:1', [head, 'GET /token?service=own&scope=pull', head]]);
  });
});
