import assert from 'node:assert/strict';
import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { musterProgram } from '../../../scripts/lab/musterd-program.ts';
import { tryCommand } from '../../../scripts/lab/run-command.ts';
import { isApiError } from '../../../src/api/api-error.ts';
import { rotateAuthorityPath, type RotationResponse } from '../../../src/api/cluster/authority.ts';
import { configMaps, secrets } from '../../../src/api/builtin.ts';
import { clusterLinks, members } from '../../../src/api/generated/resources.ts';
import { linkRecordSecretName, readLinkRecord } from '../../../src/api/link/link-secrets.ts';
import { memberServerName } from '../../../src/api/names.ts';
import { readKubeconfig } from '../../../src/membership/client/read-kubeconfig.ts';
import { describeDataDir } from '../../../src/membership/files/data-dir.ts';
import { readIdentity } from '../../../src/membership/files/member-identity.ts';
import { fingerprintOf } from '../../../src/membership/pki/keys.ts';
import { openApiConnection, type ApiEndpoint } from '../../../src/runtime/api-connection.ts';
import {
  createClusterApi,
  type ClusterApiConnection,
  type ClusterApiOptions,
} from '../../../src/runtime/create-cluster-api.ts';
import { linkEndpoint } from '../../../src/runtime/link-connection.ts';
import { requestOnce } from '../../../src/runtime/request.ts';
import { grant, whoAmI } from '../../support/apiserver/rights.ts';
import { elapse } from '../../support/elapse.ts';
import { DaemonCluster } from '../../support/members/daemon-cluster.ts';
import { eventually } from '../../support/eventually.ts';
import { startHostileCluster, tamperWith } from '../../support/members/link-attacks.ts';
import {
  createLink,
  declareLink,
  issueLinkToken,
  linkClusters,
  takeLinkToken,
  waitForLink,
  type LinkEnd,
} from '../../support/clusters/linked-clusters.ts';
import { createKey, declareMember } from '../../support/clusters/pre-shared-keys.ts';

const { signal } = new AbortController();
const inDefault = { namespace: 'default' };
type Side = 'a' | 'b';

describe('daemon: links between two clusters of one member', function () {
  this.timeout(90_000);
  this.bail(true); // each goes on where the one before it ended
  let hosts: DaemonCluster;
  const opened: ClusterApiConnection[] = [];

  before(async () => {
    hosts = await DaemonCluster.create();
    await Promise.all(
      (['a', 'b'] as const).map(async (side) => {
        assert.equal((await hosts.init(side)).code, 0);
        await hosts.start(side, [], 'sim');
        await eventually(`member ${side}`, 40_000, async () => {
          assert.equal((await hosts.api(side).get(members, { name: side }, signal))?.status?.state, 'Online');
        });
      }),
    );
  });

  after(async () => {
    for (const api of opened) await api.close();
    await hosts[Symbol.asyncDispose]();
  });

  const kubeconfigOf = (side: Side): string => describeDataDir(hosts.dataDir(side)).adminKubeconfig;
  const admin = (side: Side): ApiEndpoint => readKubeconfig(kubeconfigOf(side));
  const as = (side: Side, user: string): ApiEndpoint => ({
    ...admin(side),
    extraHeaders: { 'impersonate-user': user },
  });
  const end = (side: Side, name: string, spec = {}): LinkEnd => ({ api: hosts.api(side), name, spec });

  function open(endpoint: ClusterApiOptions): ClusterApiConnection {
    const api = createClusterApi(endpoint);
    opened.push(api);
    return api;
  }

  async function muster(side: Side, line: string) {
    const [program, ...first] = musterProgram();
    return tryCommand(program, [...first, '--kubeconfig', kubeconfigOf(side), ...line.split(' ')], {
      timeoutMs: 60_000,
    });
  }

  async function recordOf(side: Side, name: string) {
    const link = await hosts.api(side).get(clusterLinks, { name }, signal);
    assert(link !== undefined);
    return readLinkRecord(link, await hosts.api(side).get(secrets, linkRecordSecretName(name), signal));
  }

  async function listLinkSecrets(side: Side): Promise<readonly string[]> {
    const { items } = await hosts.api(side).list(secrets, { namespace: 'muster-system' }, signal);
    return items.map(({ metadata }) => metadata.name).filter((name) => name.startsWith('link-'));
  }

  const held = { token: '' };

  it('issues a token, and leaves the link pending', async () => {
    const { stdout, stderr } = await muster('a', 'cluster link create b --auth-group site-b user.note=x -q');
    assert.equal(stderr, '');
    held.token = stdout.trim();
    assert.equal((await waitForLink(end('a', 'b'), 'TokenIssued')).status?.identityStatus, 'pending');
    await assert.rejects(whoAmI(linkEndpoint(admin('a'), 'b')), /the link b is not active/);
  });

  it('rejects a token with a wrong fingerprint, secret or type, and leaves no link or Secret', async () => {
    const changes = [
      [{ fingerprint: 'f'.repeat(64) }, /does not match the token/],
      [{ secret: 'f'.repeat(64) }, /the link token is invalid/],
      [{ type: 'Client certificate' }, /this is not a link/],
    ] as const;
    for (const [change, want] of changes) {
      const { code, stderr } = await muster(
        'b',
        `cluster link create a --token ${tamperWith(held.token, change)}`,
      );
      assert.notEqual(code, 0);
      assert.match(stderr, want);
      assert.deepEqual((await hosts.api('b').list(clusterLinks, {}, signal)).items, []);
      await eventually('end of its Secrets', 20_000, async () =>
        assert.deepEqual(await listLinkSecrets('b'), []),
      );
    }
    assert.equal((await recordOf('a', 'b'))?.peer, undefined);
  });

  it('activates the link on both sides when the token is used, and deletes the token', async () => {
    assert.equal(
      (await muster('b', `cluster link create a --token ${held.token}`)).stderr,
      'Link a is active.\n',
    );
    const { status } = await waitForLink(end('a', 'b'), 'Active');
    assert.deepEqual(status?.members, [
      { address: (await hosts.config('b')).address, name: 'b', state: 'Active' },
    ]);
    assert.deepEqual(
      [await listLinkSecrets('a'), await listLinkSecrets('b')],
      [['link-key-b'], ['link-key-a']],
    );
    assert.match(
      (await muster('b', 'cluster link info a')).stdout,
      /State: Active[^]*127\.0\.0\.1:\d+ +a +Active/,
    );
  });

  it("creates no new key or token when a link's key is lost, and works again once the key is restored", async () => {
    const api = hosts.api('a');
    const place = linkRecordSecretName('b');
    const { metadata, ...lost } = (await api.get(secrets, place, signal)) ?? assert.fail('it has no key');
    await api.delete(secrets, place, {}, signal);
    await waitForLink(end('a', 'b'), 'KeyMissing');
    // A change has it looked at again, now that it is no longer called active.
    await api.mergePatch(clusterLinks, { name: 'b' }, { spec: { description: 'lost' } }, {}, signal);
    await eventually('another look', 20_000, async () => {
      const link = await waitForLink(end('a', 'b'), 'KeyMissing');
      assert.equal(link.status?.conditions?.[0]?.observedGeneration, link.metadata.generation);
    });
    assert.deepEqual(await listLinkSecrets('a'), []);
    await api.create(
      secrets,
      { ...lost, metadata: { ...place, ownerReferences: metadata.ownerReferences ?? [] } },
      signal,
    );
    for (const one of [end('a', 'b'), end('b', 'a')]) await waitForLink(one, 'Active');
  });

  it('accepts user.* keys, and no others', async () => {
    await muster('a', 'cluster link set b user.site=berlin');
    assert.equal((await muster('a', 'cluster link get b user.site')).stdout, 'berlin\n');
    assert.match(
      (await muster('a', 'cluster link set b volatile.addresses=x:1')).stderr,
      /volatile\.addresses.*user\./,
    );
    await muster('a', 'cluster link unset b user.site');
    assert.deepEqual((await waitForLink(end('a', 'b'), 'Active')).spec.config, { 'user.note': 'x' });
  });

  it('refuses a token that is used, expired, its own or for another type', async () => {
    const late = tamperWith(await issueLinkToken(end('a', 'late')), {
      expires_at: '2999-01-01T00:00:00Z',
    });
    const fresh = await issueLinkToken(end('a', 'fresh'));
    const refuse = async (taker: LinkEnd, token: string, want: RegExp): Promise<void> => {
      await takeLinkToken(taker, token);
      assert.match((await waitForLink(taker, 'TokenRefused')).status?.conditions?.[0]?.message ?? '', want);
    };
    await refuse(end('b', 'used'), held.token, /has already been used/);
    await refuse(end('a', 'own'), fresh, /issued the token/);
    await refuse(end('b', 'other', { type: 'unidirectional' }), fresh, /for a bidirectional link/);
    await hosts
      .api('a')
      .mergePatch(clusterLinks, { name: 'late' }, { spec: { tokenExpiry: '1S' } }, {}, signal);
    await waitForLink(end('a', 'late'), 'TokenExpired');
    await refuse(end('b', 'late'), late, /the token expired at/);
    assert.equal((await recordOf('b', 'late'))?.peer, undefined);
    assert(!(await listLinkSecrets('a')).includes('link-token-late'));
  });

  it('grants the linked cluster only the permissions of its groups', async () => {
    const toA = linkEndpoint(admin('b'), 'a');
    assert.deepEqual(await whoAmI(toA), {
      username: 'system:link:b',
      groups: ['site-b', 'system:authenticated'],
    });
    await assert.rejects(
      open(toA).list(members, {}, signal),
      /User "system:link:b" cannot list resource "members"/,
    );
    await grant(hosts.api('a'), 'Group', 'site-b', {
      verbs: ['*'],
      apiGroups: ['', 'muster.dev'],
      resources: ['configmaps', 'members'],
    });
    assert.match((await muster('b', '--cluster a cluster list -o name')).stdout, /^member.muster.dev\/a\n$/);
    await open(toA).create(
      configMaps,
      { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'from-b', ...inDefault } },
      signal,
    );
    await open(toA).delete(configMaps, { name: 'from-b', ...inDefault }, {}, signal);
    assert.match((await muster('b', '--cluster a auth add eve')).stderr, /does not work through a link/);
  });

  it("accepts a link's key only as that link, and no other key for the link", async () => {
    const record = await recordOf('b', 'a');
    const other = await recordOf('b', 'used');
    assert(record?.own !== undefined && record.peer !== undefined && other?.own !== undefined);
    const direct = { ...admin('a'), isServer: () => true, serverName: record.peer.serverName };
    await whoAmI({ ...direct, ...record.own });
    await assert.rejects(whoAmI({ ...direct, ...other.own }), /Unauthorized/);
    await assert.rejects(whoAmI(direct), /Unauthorized/);
    await assert.rejects(whoAmI({ ...direct, ...record.own, serverName: memberServerName }), /Unauthorized/);
    await assert.rejects(
      whoAmI({ ...direct, ...record.own, extraHeaders: { 'impersonate-user': 'root' } }),
      /cannot impersonate/,
    );
  });

  it('lets no user give a link groups that the user cannot impersonate, or use a link without the permission', async () => {
    const links = { verbs: ['*'], apiGroups: ['muster.dev'], resources: ['clusterlinks'] };
    await grant(hosts.api('b'), 'User', 'ann', links, {
      verbs: ['impersonate'],
      apiGroups: [''],
      resources: ['users'],
      resourceNames: ['system:link:x'],
    });
    const api = open(as('b', 'ann'));
    await assert.rejects(createLink({ api, name: 'y' }), /cannot impersonate resource "users"/);
    await assert.rejects(
      createLink({ api, name: 'x', spec: { groups: ['ops'] } }),
      /cannot impersonate resource "groups"/,
    );
    await assert.rejects(
      createLink({ api, name: 'x', spec: { tokenSecret: 'theirs' } }),
      /cannot get resource "secrets"/,
    );
    await assert.rejects(
      api.mergePatch(clusterLinks, { name: 'a' }, { spec: { groups: ['ops'] } }, {}, signal),
      /cannot impersonate/,
    );
    await assert.rejects(
      api.mergePatch(clusterLinks, { name: 'a' }, { spec: { tokenSecret: 'mine' } }, {}, signal),
      /cannot be changed/,
    );
    const through = open(linkEndpoint(as('b', 'ann'), 'a'));
    await assert.rejects(through.list(members, {}, signal), /cannot get resource "clusterlinks\/proxy"/);
    await grant(hosts.api('b'), 'User', 'ann', {
      ...links,
      verbs: ['get'],
      resources: ['clusterlinks/proxy'],
      resourceNames: ['a'],
    });
    assert.equal((await through.list(members, {}, signal)).items.length, 1);
    await assert.rejects(
      through.delete(configMaps, { name: 'x', ...inDefault }, {}, signal),
      /cannot delete resource "clusterlinks\/proxy"/,
    );
  });

  it('links with a pre-shared key, which does not bring the link back once it is deleted', async () => {
    const key = createKey();
    const keyed = end('b', 'keyed');
    const addresses = [(await hosts.config('a')).address];
    await declareLink(end('a', 'keyed'), key);
    await waitForLink(end('a', 'keyed'), 'WaitingForPeer');
    await declareLink(keyed, key, addresses);
    await waitForLink(keyed, 'Active');
    for (const side of ['a', 'b'] as const) await hosts.api(side).delete(clusterLinks, keyed, {}, signal);
    await declareLink(keyed, key, addresses);
    await waitForLink(keyed, 'KeyUsed');
    await keyed.api.delete(clusterLinks, keyed, {}, signal);
  });

  it('lets only a user who may read a pre-shared key name it', async () => {
    const edit = { apiGroups: ['muster.dev'], resources: ['clusterlinks', 'members'], verbs: ['*'] };
    const read = { apiGroups: [''], resources: ['secrets'], resourceNames: ['known'], verbs: ['get'] };
    await grant(hosts.api('a'), 'User', 'keeper', edit, read);
    const api = open(as('a', 'keeper'));
    const spec = { type: 'unidirectional' as const, addresses: ['127.0.0.1:1'], preSharedKeySecret: 'other' };
    await assert.rejects(createLink({ api, name: 'mine', spec }), /secrets "other"/);
    const member = { name: 'n9', address: '127.0.0.1:1' };
    await assert.rejects(declareMember(api, member, 'other'), /secrets "other"/);
    await assert.rejects(declareMember(api, member, 'known'), /secrets "join-token-n9"/);
  });

  it('lets a host agent use a link, but not read its key', async () => {
    const agent = { ...admin('b'), ...(await readIdentity(describeDataDir(hosts.dataDir('b')))).member };
    assert.match(JSON.stringify(await whoAmI(linkEndpoint(agent, 'a'))), /system:link:b/);
    await assert.rejects(open(agent).get(secrets, linkRecordSecretName('a'), signal), /forbidden/);
  });

  it('allows requests in only one direction over a unidirectional link', async () => {
    const addresses = [(await hosts.config('a')).address.replace('127.0.0.1', 'localhost')];
    await linkClusters(
      end('a', 'in', { type: 'inbound', groups: ['site-b'] }),
      end('b', 'out', { type: 'unidirectional', addresses }),
    );
    assert.match(JSON.stringify(await whoAmI(linkEndpoint(admin('b'), 'out'))), /system:link:in/);
    await assert.rejects(whoAmI(linkEndpoint(admin('a'), 'in')), /is inbound/);
    const { own, peer } = (await recordOf('a', 'in')) ?? {};
    assert(peer !== undefined);
    await assert.rejects(
      whoAmI({ ...admin('b'), ...own, isServer: () => true, serverName: peer.serverName }),
      /Unauthorized/,
    );
  });

  it('requires the right fingerprint for a public link, which connects anonymously', async () => {
    const create = `cluster link create open --public --remote-address ${(await hosts.config('a')).address}`;
    const fingerprint = fingerprintOf(admin('a').caPem);
    assert.match(
      (await muster('b', create)).stderr,
      new RegExp(`pass --fingerprint, if ${fingerprint} is correct`),
    );
    assert.match(
      (await muster('b', `${create} --fingerprint ${'f'.repeat(64)}`)).stderr,
      /which does not match spec.fingerprint/,
    );
    assert.equal((await muster('b', `${create} --fingerprint ${fingerprint}`)).code, 0);
    await assert.rejects(
      open(linkEndpoint(admin('b'), 'open')).list(members, {}, signal),
      /User "system:anonymous" cannot list/,
    );
  });

  it('streams request and response bodies concurrently, and passes on trailers', async () => {
    using hostile = await startHostileCluster();
    await takeLinkToken(end('b', 'echo'), hostile.token);
    await waitForLink(end('b', 'echo'), 'Active');
    hostile.answer = (request, response) => {
      response.addTrailers({ 'muster-outcome': 'complete' });
      request.pipe(response);
    };
    const connection = openApiConnection(linkEndpoint(admin('b'), 'echo'));
    const asked = connection.begin({ method: 'PUT', path: '/transfer', headers: {} }, signal);
    asked.write('first ');
    const [response] = (await once(asked, 'response')) as [IncomingMessage];
    asked.end('second');
    assert.deepEqual(
      [await text(response), response.trailers],
      ['first second', { 'muster-outcome': 'complete' }],
    );
    connection.close();
  });

  it('confines a hanging, flooding or lying cluster to its own link', async () => {
    using hostile = await startHostileCluster();
    const taker = end('b', 'hostile');
    await takeLinkToken(taker, hostile.token);
    await waitForLink(taker, 'Active');
    const suffer = async (answer: typeof hostile.answer, want: RegExp): Promise<void> => {
      hostile.answer = answer;
      await taker.api.mergePatch(clusterLinks, taker, { spec: { description: want.source } }, {}, signal);
      await eventually(want.source, 30_000, async () => {
        assert.match(
          (await taker.api.get(clusterLinks, taker, signal))?.status?.members?.[0]?.message ?? '',
          want,
        );
      });
    };
    const flood = function* () {
      for (;;) yield 'x'.repeat(65_536);
    };
    let lists = 0;
    await suffer((request, response) => {
      if (request.url?.endsWith('/members') === true) lists += 1;
      Readable.from(flood()).pipe(response);
    }, /longer than 65536 bytes/);
    const { member } = await readIdentity(describeDataDir(hosts.dataDir('b')));
    // 64 MiB pass through TLS twice before the proxy gives up, which takes a busy host a while.
    const patient = open({ ...linkEndpoint({ ...admin('b'), ...member }, 'hostile'), deadlineMs: 60_000 });
    await assert.rejects(patient.list(members, {}, signal), (error) =>
      isApiError(error, 'ServiceUnavailable'),
    );
    assert.equal(lists, 1, 'a response that was cut off is not downloaded again');
    await suffer(
      (_request, response) => void response.end('{"member":"h1","addresses":["a b"]}'),
      /not from a member/,
    );
    await suffer(
      (_request, response) => void response.writeHead(403).end('{"message":"\\u001b[2J"}'),
      /^\[2J$/,
    );
    await suffer((_request, response) => void response.writeHead(429).end('{"message":"full"}'), /^full$/);
    // A silence would have its heir switch it off.
    assert.equal((await taker.api.get(clusterLinks, taker, signal))?.status?.members?.[0]?.state, 'Active');
    let greetings = 0;
    await suffer((_request, response) => {
      greetings += 1;
      response.end(JSON.stringify({ member: 'h1', addresses: [`localhost:${greetings}`] }));
    }, /^$/);
    await elapse(1_000, 'absence');
    assert(greetings < 4, `${greetings} greetings in a second`);
    hostile.answer = () => undefined;
    const hanging = open(linkEndpoint(admin('b'), 'hostile')).list(members, {}, signal);
    const ended = assert.rejects(hanging, /the link hostile is gone/);
    await linkClusters(end('a', 'second', { groups: ['site-b'] }), end('b', 'second'));
    await taker.api.delete(clusterLinks, taker, {}, signal);
    await ended;
  });

  it('survives the CA rotation of both clusters', async () => {
    await Promise.all(
      (['a', 'b'] as const).map(async (side) => {
        const former = admin(side).caPem;
        const body = { action: 'begin', endsInSeconds: 0 };
        await requestOnce(admin(side), { method: 'POST', path: rotateAuthorityPath, body }, 20_000, signal);
        await eventually('end of the exchange', 60_000, async () => {
          const { exchange } = await requestOnce<RotationResponse>(
            admin(side),
            { method: 'GET', path: rotateAuthorityPath },
            5_000,
            signal,
          );
          assert(exchange?.finishedAt !== undefined && !admin(side).caPem.includes(former));
        });
        // So that no connection of before is used.
        await hosts.stop(side);
        await hosts.start(side, [], 'sim');
      }),
    );
    await eventually('answers', 30_000, async () => {
      await whoAmI(linkEndpoint(admin('a'), 'b'));
      await whoAmI(linkEndpoint(admin('b'), 'a'));
      const { status } = (await hosts.api('b').get(clusterLinks, { name: 'open' }, signal)) ?? {};
      assert.deepEqual(
        [status?.fingerprint, status?.activeMembers],
        [fingerprintOf(admin('a').caPem), '1/1'],
      );
    });
  });

  it('ends an open watch at once when a link is revoked, and keeps the other link working', async () => {
    const api = open(linkEndpoint(admin('b'), 'a'));
    const watch = api.watch(members, { resourceVersion: '0' }, signal)[Symbol.asyncIterator]();
    await watch.next();
    await hosts.api('a').delete(clusterLinks, { name: 'b' }, {}, signal);
    const startMs = performance.now();
    await assert.rejects(async () => {
      while ((await watch.next()).done !== true);
    });
    assert(performance.now() - startMs < 3_000);
    await assert.rejects(api.list(members, {}, signal), /does not match this link/);
    await assert.rejects(open(linkEndpoint(admin('a'), 'b')).get(members, { name: 'b' }, signal), /link b/);
    assert.equal((await open(linkEndpoint(admin('b'), 'second')).list(members, {}, signal)).items.length, 1);
    await waitForLink(end('b', 'a'), 'Unauthenticated');
  });
});
