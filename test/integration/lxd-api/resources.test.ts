import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { mkdtempDisposable, readFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';

import { imageFile } from '../../../scripts/demo/demo-lab.ts';
import { resourceQuotas, secrets } from '../../../src/api/builtin.ts';
import { decodeJoinToken, encodeJoinToken, type JoinToken } from '../../../src/api/formats/join-token.ts';
import {
  images,
  networkACLs,
  networks,
  restrictions,
  storagePools,
} from '../../../src/api/generated/resources.ts';
import { valueAt } from '../../../src/base/json-object.ts';
import { readUpload } from '../../../src/lxd-api/resources/images/read-upload.ts';
import { startLxdMember, type LxdMember } from '../../support/lxd-api.ts';

interface View {
  readonly config: Record<string, string>;
  readonly status: string;
}

const { signal } = new AbortController();
const namespace = 'default';

describe("LXD's API: resources", function () {
  this.timeout(120_000);
  let member: LxdMember;

  before(async () => {
    member = await startLxdMember();
  });
  after(() => member[Symbol.asyncDispose]());

  it('uploads an image, and gives it aliases that the Kubernetes API can use', async () => {
    const content = await readFile(imageFile);
    const fingerprint = createHash('sha256').update(content).digest('hex');
    const size = String(content.length);
    assert.deepEqual(await member.call('POST', '/1.0/images', content), { fingerprint, size });
    await assert.rejects(member.call('POST', '/1.0/images', content), /same fingerprint already exists/);
    await assert.rejects(member.call('POST', '/1.0/images', Buffer.from('no archive')), /^Error: 400/);
    for (const name of ['plain', 'With/slash'])
      await member.call('POST', '/1.0/images/aliases', { name, target: fingerprint.slice(0, 8) });
    const named = await member.api.get(images, { namespace, name: 'plain' }, signal);
    assert.equal(named?.status?.digest, `sha256:${fingerprint}`);
    await member.call('POST', '/1.0/images/aliases/With/slash', { name: 'a/b' });
    await member.call('DELETE', '/1.0/images/aliases/plain');
    assert.deepEqual(await member.call('GET', '/1.0/images/aliases'), ['/1.0/images/aliases/a%2Fb']);
    assert.deepEqual(await member.call('GET', '/1.0/images'), [`/1.0/images/${fingerprint}`]);
    assert.ok((await member.send('GET', `/1.0/images/${fingerprint}/export`)).bytes.equals(content));
    await member.call('DELETE', `/1.0/images/${fingerprint}`);
    assert.deepEqual(await member.call('GET', '/1.0/images'), []);
  });

  it('reads a split image upload with any chunk boundaries', async () => {
    const part = (name: string): string => `--B\r\nContent-Disposition: form-data; name="${name}"\r\n\r\n`;
    const body = Buffer.from(`${part('metadata')}meta\r\n${part('rootfs.img')}ro\r\n--ot\r\n--B--\r\n`);
    const headers = { 'content-type': 'multipart/form-data; boundary=B' };
    const byByte = (bytes: Buffer) =>
      Object.assign(Readable.from([...bytes].map((one) => Buffer.of(one))), { headers });
    const { content, ...rest } = await readUpload(byByte(body));
    assert.deepEqual(rest, { metadataBytes: 4, type: 'virtual-machine' });
    assert.equal((await buffer(content)).toString(), 'metaro\r\n--ot');
    const cut = await readUpload(byByte(body.subarray(0, -9)));
    await assert.rejects(buffer(cut.content), /ends too early/);
  });

  it('refuses a server that no ImageRemote names', async () => {
    const source = {
      type: 'image',
      mode: 'pull',
      protocol: 'simplestreams',
      server: 'https://127.0.0.1:1',
      alias: 'a',
    };
    await assert.rejects(member.call('POST', '/1.0/images', { source }), /No ImageRemote has/);
  });

  it('refuses the settings of a new image that would have no effect', async () => {
    for (const [key, value] of Object.entries({ profiles: ['web'], compression_algorithm: 'xz' }))
      await assert.rejects(member.call('POST', '/1.0/images', { [key]: value }), new RegExp(`key "${key}"`));
  });

  it("keeps a project's limits in a quota and a Restriction, and shows them as written", async () => {
    const config = {
      'limits.memory': '1GiB',
      restricted: 'true',
      'restricted.devices.gpu': 'allow',
      'user.a': 'b',
    };
    await member.call('POST', '/1.0/projects', { name: 'blue', config });
    const shown = (await member.call<View>('GET', '/1.0/projects/blue')).config;
    assert.deepEqual(shown, { ...shown, ...config });
    const quota = await member.api.get(resourceQuotas, { namespace: 'blue', name: 'lxd' }, signal);
    assert.deepEqual(valueAt(quota, ['spec', 'hard']), { memory: '1Gi' });
    const place = { namespace: 'blue', name: 'default' };
    await member.api.mergePatch(restrictions, place, { spec: { pools: ['local'] } }, {}, signal);
    await member.call('PUT', '/1.0/projects/blue', { config: { ...shown, 'restricted.snapshots': 'allow' } });
    assert.deepEqual((await member.api.get(restrictions, place, signal))?.spec, {
      devices: ['disk', 'nic', 'tpm', 'gpu'],
      pools: ['local'],
      snapshots: true,
    });
    await assert.rejects(
      member.call('PATCH', '/1.0/projects/blue', { config: { 'limits.garbage': '1' } }),
      /limits\.garbage/,
    );
    await member.call('POST', '/1.0/network-acls?project=blue', { name: 'held' });
    await assert.rejects(member.call('DELETE', '/1.0/projects/blue'), /Only empty projects/);
    await member.call('DELETE', '/1.0/network-acls/held?project=blue');
    const metadata = { namespace: 'blue', name: 'key' };
    await member.api.create(secrets, { apiVersion: 'v1', kind: 'Secret', metadata }, signal);
    await assert.rejects(member.call('DELETE', '/1.0/projects/blue'), /it has the Secret key/);
    await member.api.delete(secrets, metadata, {}, signal);
    await member.call('DELETE', '/1.0/projects/blue');
    assert.deepEqual(await member.call('GET', '/1.0/projects'), ['/1.0/projects/default']);
  });

  it('shows the chosen subnet of a network, and keeps it and foreign fields through a PUT', async () => {
    await member.call('POST', '/1.0/networks', { name: 'net0', config: { 'ipv6.address': 'none' } });
    await member.api.mergePatch(
      networks,
      { name: 'net0' },
      { spec: { namespaces: [namespace] } },
      {},
      signal,
    );
    const { metadata, headers } = await member.send<View>('GET', '/1.0/networks/net0');
    assert.match(metadata.config['ipv4.address'] ?? '', /\/24$/);
    const changed = { config: { ...metadata.config, 'dns.domain': 'lan' } };
    const put = () => member.send('PUT', '/1.0/networks/net0', changed, { 'if-match': headers.etag ?? '' });
    assert.deepEqual([(await put()).code, (await put()).code], [200, 412]);
    assert.deepEqual((await member.api.get(networks, { name: 'net0' }, signal))?.spec, {
      type: 'bridge',
      namespaces: [namespace],
      dns: { domain: 'lan' },
      ipv6: { address: 'none' },
    });
    await member.call('DELETE', '/1.0/networks/net0');
  });

  it('keeps the rules of an ACL that a client sends back unchanged', async () => {
    const { apiVersion, kind } = networkACLs;
    const metadata = { namespace, name: 'web' };
    const ingress = { rules: [{ action: 'Allow' as const, from: [{ namespaceSelector: {} }] }] };
    await member.api.create(networkACLs, { apiVersion, kind, metadata, spec: { ingress } }, signal);
    const egress = [
      { action: 'drop', state: 'disabled' },
      { action: 'allow', destination: '10.0.0.1', state: 'enabled' },
    ];
    const shown = await member.call<object>('GET', '/1.0/network-acls/web');
    await member.call('PUT', '/1.0/network-acls/web', { ...shown, egress });
    assert.deepEqual(valueAt(await member.call('GET', '/1.0/network-acls/web'), ['egress']), egress);
    assert.deepEqual((await member.api.get(networkACLs, metadata, signal))?.spec.ingress, ingress);
  });

  it('creates a pool member by member, and deletes it only when it is unused', async () => {
    const pool = { name: 'fast', driver: 'dir' };
    const path = '/1.0/storage-pools/fast';
    await using directory = await mkdtempDisposable(`${tmpdir()}/muster-pool-`);
    const source = directory.path;
    await assert.rejects(
      member.call('POST', '/1.0/storage-pools?target=n1', { ...pool, config: { 'user.a': 'b' } }),
      /may not be used as member-specific key/,
    );
    await member.call('POST', '/1.0/storage-pools?target=n1', { ...pool, config: { source } });
    assert.equal((await member.call<View>('GET', path)).status, 'Pending');
    assert.equal(await member.api.get(storagePools, pool, signal), undefined);
    await member.call('POST', '/1.0/storage-pools', { ...pool, config: { 'user.a': 'b' } });
    const { status, config } = await member.call<View>('GET', path);
    assert.deepEqual([status, config], ['Created', { source, 'user.a': 'b' }]);
    await member.call('POST', `${path}/volumes/custom`, { name: 'data', config: { size: '1GiB' } });
    assert.deepEqual((await member.call<View>('GET', `${path}/volumes/custom/data`)).config, {
      size: '1GiB',
    });
    await member.call('POST', `${path}/volumes/custom/data/snapshots`, {});
    assert.deepEqual(await member.call('GET', `${path}/volumes/custom/data/snapshots`), [
      `${path}/volumes/custom/data/snapshots/snap0`,
    ]);
    await assert.rejects(member.call('DELETE', path), /currently in use/);
    await member.call('DELETE', `${path}/volumes/custom/data`);
    await member.call('DELETE', path);
    assert.equal((await member.send('GET', path)).code, 404);
  });

  it('changes members and groups', async () => {
    await member.call('POST', '/1.0/cluster/groups', { name: 'gpu', members: ['n1'] });
    await member.call('PATCH', '/1.0/cluster/members/n1', { failure_domain: 'rack1', groups: ['gpu'] });
    await assert.rejects(
      member.call('PUT', '/1.0/cluster/groups/gpu', { members: [] }),
      /at least one group/,
    );
    await member.call('POST', '/1.0/cluster/groups/gpu', { name: 'big' });
    const shown = await member.call<object>('GET', '/1.0/cluster/members/n1');
    assert.deepEqual(shown, { ...shown, failure_domain: 'rack1', groups: ['big'] });
  });

  it('issues, lists and revokes a join token, and shows its secret once', async () => {
    const { operation, metadata } = await member.send<{ metadata: JoinToken }>(
      'POST',
      '/1.0/cluster/members',
      { server_name: 'n2' },
    );
    const { secret } = decodeJoinToken(encodeJoinToken(metadata.metadata));
    const listed = await member.send('GET', operation);
    assert.deepEqual([listed.code, listed.bytes.includes(secret)], [200, false]);
    await member.call('DELETE', operation);
    assert.equal((await member.send('GET', operation)).code, 404);
  });
});
