import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readdir, readFile, stat } from 'node:fs/promises';
import { connect, createServer, type AddressInfo } from 'node:net';
import path from 'node:path';
import { findFreePort } from '../../../scripts/lab/find-free-port.ts';
import { secrets } from '../../../src/api/builtin.ts';
import { decodeJoinToken, encodeJoinToken } from '../../../src/api/formats/join-token.ts';
import { clusters, members, storagePools } from '../../../src/api/generated/resources.ts';
import { systemClock } from '../../../src/base/clock.ts';
import { fetchMemberConfigQuestions } from '../../../src/membership/client/find-reachable-member.ts';
import { elapse } from '../../support/elapse.ts';
import { FakeClock } from '../../support/fake-clock.ts';
import { DaemonCluster, runMusterd } from '../../support/members/daemon-cluster.ts';
import { waitUntilFound } from '../../support/wait-until.ts';

// mocha's limit for each test ends what hangs; a limit for the whole file would depend on the files before it.
const { signal } = new AbortController();

describe('daemon: init, token, join', function () {
  this.timeout(60_000);
  let cluster: DaemonCluster;

  before(async () => {
    cluster = await DaemonCluster.create();
    const { code, stderr } = await cluster.init('n1');
    assert.equal(code, 0, stderr);
    await cluster.start('n1');
    await waitForMember('n1');
  });

  after(async () => {
    await cluster[Symbol.asyncDispose]();
  });

  async function waitForMember(name: string): Promise<void> {
    const clusterApi = cluster.api('n1');
    await waitUntilFound(`${name} is online`, async () => {
      const member = await clusterApi.get(members, { name }, signal);
      return member?.status?.state === 'Online' ? member : undefined;
    });
  }

  /** As "muster init" does, with the key that an attempt to join has left there, if there was one. */
  function askWith(token: string, keyPem?: string) {
    const asking = { token: decodeJoinToken(token), address: '127.0.0.1:9', keyPem };
    return fetchMemberConfigQuestions(asking, systemClock);
  }

  it('makes private keys readable only by their owner', async () => {
    for (const file of ['cluster.key', 'member.key', 'admin.kubeconfig', 'config.json', 'peers.json']) {
      const { mode } = await stat(path.join(cluster.dataDir('n1'), file));
      assert.equal(mode & 0o777, 0o600, file);
    }
  });

  it('refuses a second init, and says what to do', async () => {
    const { code, stderr } = await cluster.init('n1');
    assert.equal(code, 1);
    assert.match(stderr, /^musterd: .*already contains the member n1 .*musterd run --data-dir/);
  });

  it('refuses to run in a data directory without a member', async () => {
    const { code, stderr } = await runMusterd(['run', '--data-dir', path.join(cluster.root, 'empty')]);
    assert.equal(code, 1);
    assert.match(stderr, /contains no member: create one with "musterd init"/);
  });

  it('refuses a port that is in use', async () => {
    const { address } = await cluster.config('n1');
    const flags = ['--data-dir', cluster.dataDir('twin'), '--name', 'twin', '--address', address];
    const { code, stderr } = await runMusterd(['init', ...flags, '--log-level', 'silent']);
    assert.equal(code, 1);
    assert.match(
      stderr,
      new RegExp(`member twin cannot start: listening on ${address}.*the address is in use`),
    );
  });

  it('has a separate exit code for wrong usage', async () => {
    assert.equal((await runMusterd(['init', '--name', 'x'])).code, 2);
    assert.equal((await runMusterd(['init', '--name', 'x', '--address', 'here'])).code, 2);
  });

  it('keeps a token as a hash only', async () => {
    const { secret } = decodeJoinToken(await cluster.token('n1', 'n9'));
    const stored = await cluster.api('n1').list(secrets, { namespace: 'muster-system' }, signal);
    assert.equal(stored.items.length, 1);
    const values = Object.values(stored.items[0]?.data ?? {});
    assert.equal(JSON.stringify(values).includes(secret), false);
    assert.equal(
      values.some((value) => Buffer.from(value, 'base64').toString() === secret),
      false,
    );
  });

  it('lets a second and a third member join, the third through the second', async () => {
    const second = await cluster.join('n2', await cluster.token('n1', 'n2'));
    assert.equal(second.code, 0, second.stderr);
    await cluster.start('n2');
    await waitForMember('n2');

    const token = decodeJoinToken(await cluster.token('n2', 'n3'));
    const { address } = await cluster.config('n2');
    const third = await cluster.join('n3', encodeJoinToken({ ...token, addresses: [address] }));
    assert.equal(third.code, 0, third.stderr);
    assert.match(third.stderr, /is not the leader; asking/);
    await cluster.start('n3');
    await waitForMember('n3');

    const seen = await cluster.api('n3').list(members, {}, signal);
    assert.deepEqual(seen.items.map(({ metadata }) => metadata.name).toSorted(), ['n1', 'n2', 'n3']);
    const peers: unknown = JSON.parse(await readFile(path.join(cluster.dataDir('n3'), 'peers.json'), 'utf8'));
    assert.equal((peers as unknown[]).length, 3);
  });

  it('issues no token for an existing member name', async () => {
    const { code, stderr } = await cluster.tryToken('n1', 'n2');
    assert.equal(code, 1);
    assert.match(stderr, /^musterd: the cluster already has a member named n2\n$/);
  });

  it('refuses a token that was replaced, and takes the newer one', async () => {
    const older = await cluster.token('n1', 'n4');
    const newer = await cluster.token('n1', 'n4');
    const refused = await cluster.join('n4', older);
    assert.match(refused.stderr, /the join token for n4 is not valid/);
    assert.deepEqual([refused.code, await readdir(cluster.dataDir('n4'))], [1, ['member.key']]);
    assert.equal((await cluster.join('n4', newer)).code, 0);
    const used = await cluster.join('n4-again', newer);
    assert.match(used.stderr, /another host has used it/);
  });

  it("refuses to join a cluster other than the token's issuer", async () => {
    const token = decodeJoinToken(await cluster.token('n1', 'n5'));
    const { code, stderr } = await cluster.join(
      'n5',
      encodeJoinToken({ ...token, fingerprint: '0'.repeat(64) }),
    );
    assert.equal(code, 1);
    assert.match(stderr, /presents a certificate that does not match the token/);
    // Nothing was sent, so the token is still good.
    assert.equal((await cluster.join('n5', encodeJoinToken(token))).code, 0);
  });

  it('reports that no member responds', async () => {
    const token = decodeJoinToken(await cluster.token('n1', 'n6'));
    const { code, stderr } = await cluster.join(
      'n6',
      encodeJoinToken({ ...token, addresses: ['127.0.0.1:1'] }),
    );
    assert.equal(code, 1);
    assert.match(
      stderr,
      /cannot connect to any cluster member in the join token: 127.0.0.1:1: .*ECONNREFUSED/,
    );
  });

  /** Asks through a proxy that lets its first connections time out, as a busy member does. */
  async function askBusyMember(name: string, ignored: number, reports: string[] = []) {
    const token = decodeJoinToken(await cluster.token('n1', name));
    const { hostname, port } = new URL(`https://${token.addresses[0]}`);
    const clock = new FakeClock(Date.now());
    let connections = 0;
    await using proxy = createServer((socket) => {
      socket.on('error', () => undefined);
      connections += 1;
      if (connections > ignored) socket.pipe(connect(Number(port), hostname)).pipe(socket);
      else void clock.advance(connections === 1 ? 5_000 : 30_000).then(() => socket.destroy());
    }).listen(0, '127.0.0.1');
    await once(proxy, 'listening');
    const addresses = ['127.0.0.1:1', `127.0.0.1:${(proxy.address() as AddressInfo).port}`];
    return await fetchMemberConfigQuestions(
      {
        token: { ...token, addresses },
        address: '127.0.0.1:9',
        keyPem: undefined,
        report: (line) => void reports.push(line),
      },
      clock,
    );
  }

  it('retries a member that is too busy to answer in time', async () => {
    const reports: string[] = [];
    assert.deepEqual(
      await askBusyMember('busy1', 1, reports),
      await askWith(await cluster.token('n1', 'busy2')),
    );
    assert.match(reports.join('\n'), /^no answer from 127\.0\.0\.1:\d+; retrying for 30 s$/);
  });

  it('names each address when the retry times out too', async () => {
    await assert.rejects(
      askBusyMember('busy3', 2),
      /:1: .*ECONNREFUSED.*timed out after 30000 ms while connecting/,
    );
  });

  it('refuses an address in use, and keeps the token valid', async () => {
    const token = await cluster.token('n1', 'n7');
    const { address } = await cluster.config('n1');
    const { code, stderr } = await cluster.join('n7', token, address);
    assert.equal(code, 1);
    assert.match(stderr, /already has a member with the address .*: n1/);
    assert.equal((await cluster.join('n7', token)).code, 0);
  });

  it('returns the per-member settings to a token holder, and applies the answers at the join', async () => {
    const clusterApi = cluster.api('n1');
    const { apiVersion, kind } = storagePools;
    const source = path.join(cluster.root, 'pool-n1');
    const spec = { driver: 'dir' as const, members: [{ name: 'n1', source }] };
    await clusterApi.create(storagePools, { apiVersion, kind, metadata: { name: 'own' }, spec }, signal);
    const token = await cluster.token('n1', 'n10');

    const description = '"source" property for storage pool "own"';
    const question = { entity: 'storage-pool', name: 'own', key: 'source', value: source, description };
    assert.deepEqual(await askWith(token), [question]);

    const wrong = await cluster.join('n10', token, undefined, [
      '--member-config',
      'storage-pool/odd/source=/x',
    ]);
    assert.equal(wrong.code, 1);
    assert.match(wrong.stderr, /the cluster has no storage pool "odd"; available: own/);
    const misspelt = await cluster.join('n10', token, undefined, ['--member-config', 'pool=x']);
    assert.equal(misspelt.code, 2);

    const relative = await cluster.join('n10', token, undefined, [
      '--member-config',
      'storage-pool/own/source=srv',
    ]);
    assert.match(relative.stderr, /spec.members: .* a source must be an absolute path, not "srv"/);
    // Nobody has used the token, so nobody was let in.
    assert.equal((await askWith(token)).length, 1);

    const right = `storage-pool/own/source=${path.join(cluster.root, 'pool-n10')}`;
    const joined = await cluster.join('n10', token, undefined, ['--member-config', right]);
    assert.equal(joined.code, 0, joined.stderr);
    const pool = await clusterApi.get(storagePools, { name: 'own' }, signal);
    assert.deepEqual(pool?.spec.members, [
      { name: 'n1', source },
      { name: 'n10', source: path.join(cluster.root, 'pool-n10') },
    ]);
    // Its token is used up by now, but for the host that has used it.
    const keyPem = await readFile(path.join(cluster.dataDir('n10'), 'member.key'), 'utf8');
    assert.equal((await askWith(token, keyPem)).length, 1);
    await assert.rejects(askWith(token), /another host has used it/);
    await clusterApi.delete(storagePools, { name: 'own' }, {}, signal);
  });

  it('issues a join token for a Member that was applied', async () => {
    const clusterApi = cluster.api('n1');
    const { apiVersion, kind } = members;
    const address = `127.0.0.1:${await findFreePort()}`;
    await clusterApi.create(
      members,
      { apiVersion, kind, metadata: { name: 'n11' }, spec: { address } },
      signal,
    );
    const place = { namespace: 'muster-system', name: 'join-token-n11' };
    const token = await waitUntilFound('the token of n11', async () => {
      const data = (await clusterApi.get(secrets, place, signal))?.data ?? {};
      return data['token'] === undefined ? undefined : Buffer.from(data['token'], 'base64').toString();
    });
    const elsewhere = await cluster.join('n11', token);
    assert.match(
      elsewhere.stderr,
      new RegExp(`the Member n11 has the address ${address}; join with that address`),
    );
    const joined = await cluster.join('n11', token, address);
    assert.equal(joined.code, 0, joined.stderr);
    assert.equal((await clusterApi.get(secrets, place, signal))?.data?.['token'], undefined);
  });

  it('accepts a join with a DNS name as the address', async () => {
    const address = `localhost:${await findFreePort()}`;
    const { code, stderr } = await cluster.join('n12', await cluster.token('n1', 'n12'), address);
    assert.equal(code, 0, stderr);
    assert.equal((await cluster.api('n1').get(members, { name: 'n12' }, signal))?.spec.address, address);
  });

  it('refuses an expired token permanently', async () => {
    const clusterApi = cluster.api('n1');
    const expire = (joinTokenExpiry: string) =>
      clusterApi.mergePatch(clusters, { name: 'cluster' }, { spec: { joinTokenExpiry } }, {}, signal);
    await expire('1S');
    const token = await cluster.token('n1', 'n8');
    await expire('3H');
    await elapse(1_100, 'expiry');
    assert.match((await cluster.join('n8', token)).stderr, /it expired at /);
    // The cluster does not know it any more.
    assert.match(
      (await cluster.join('n8', token)).stderr,
      /n8 is not valid: it expired at .*, and this host's time is /,
    );
    await assert.rejects(askWith(token), /it expired at .* create a new one with "muster cluster add n8"/);
  });

  it('resumes a join after the leader has stopped', async () => {
    await cluster.stop('n1');
    const clusterApi = cluster.api('n2');
    await waitUntilFound('the others accept writes', () =>
      clusterApi.mergePatch(clusters, { name: 'cluster' }, { spec: { maxStandby: 1 } }, {}, signal),
    );
    await cluster.start('n1');
    const again = cluster.api('n1');
    await waitUntilFound('the first member knows it', async () => {
      const found = await again.get(clusters, { name: 'cluster' }, signal);
      return found?.spec?.maxStandby === 1 ? found : undefined;
    });
  });
});
