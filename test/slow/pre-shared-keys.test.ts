import assert from 'node:assert/strict';
import { rm } from 'node:fs/promises';
import path from 'node:path';
import { findFreePort } from '../../scripts/lab/find-free-port.ts';
import { secrets } from '../../src/api/builtin.ts';
import { findCondition } from '../../src/api/conditions.ts';
import { clusterLinks, members } from '../../src/api/generated/resources.ts';
import { compromisedAnnotation, systemNamespace } from '../../src/api/names.ts';
import { systemClock } from '../../src/base/clock.ts';
import { takeBackup } from '../../src/cli/backup/store-backup.ts';
import { issueJoinToken } from '../../src/membership/client/issue-join-token.ts';
import { readKubeconfig } from '../../src/membership/client/read-kubeconfig.ts';
import { describeDataDir } from '../../src/membership/files/data-dir.ts';
import { removeMemberFiles } from '../../src/membership/files/write-member.ts';
import { createPrivateKeyPem } from '../../src/membership/pki/keys.ts';
import { fetchJoinTicket } from '../../src/membership/preshared/fetch-join-ticket.ts';
import type { ClusterApi } from '../../src/runtime/cluster-api.ts';
import { linkEndpoint } from '../../src/runtime/link-connection.ts';
import { whoAmI } from '../support/apiserver/rights.ts';
import { declareLink, waitForLink, type LinkEnd } from '../support/clusters/linked-clusters.ts';
import { createKey, declareMember, putKey } from '../support/clusters/pre-shared-keys.ts';
import { eventually } from '../support/eventually.ts';
import { DaemonCluster, runMusterd } from '../support/members/daemon-cluster.ts';

const { signal } = new AbortController();

describe('slow: pre-shared keys', function () {
  this.timeout(90_000);
  this.bail(true); // each test continues from the previous one
  const keys = { n2: createKey(), n3: createKey(), link: createKey() };
  const addresses = { a: '', b: '', n2: '' };
  let hosts: DaemonCluster;
  let a: ClusterApi;
  let b: ClusterApi;

  before(async () => {
    hosts = await DaemonCluster.create();
    await Promise.all(
      (['a', 'b'] as const).map(async (side) => {
        assert.equal((await hosts.init(side)).code, 0);
        await hosts.start(side, [], 'sim');
        addresses[side] = (await hosts.config(side)).address;
        await eventually(`member ${side}`, 40_000, async () => {
          assert.equal((await hosts.api(side).get(members, { name: side }, signal))?.status?.state, 'Online');
        });
      }),
    );
    [a, b] = [hosts.api('a'), hosts.api('b')];
    addresses.n2 = `127.0.0.1:${await findFreePort()}`;
  });

  after(() => hosts[Symbol.asyncDispose]());

  const end = (api: ClusterApi, name: string, spec = {}): LinkEnd => ({ api, name, spec });

  function join(directory: string, key: string, address = addresses.n2) {
    const own = ['--data-dir', hosts.dataDir(directory), '--name', 'n2', '--address', address, '--no-run'];
    return runMusterd(['join', ...own, '--address-of-member', addresses.a, '--key-file', '-'], key);
  }

  /** As a host that has never been seen. Retries only while the rate limit answers. */
  async function askForTicket(name: string, key: string): Promise<string> {
    const host = { keyPem: createPrivateKeyPem(), clock: systemClock, report: () => undefined };
    return eventually('an answer', 20_000, async () => {
      const credential = { name, key, addressOfMember: addresses.a, waitSeconds: 0 };
      const answer = await fetchJoinTicket(credential, host, signal).then(() => 'accepted', String);
      assert.doesNotMatch(answer, /too many/);
      return answer;
    });
  }

  async function waitForJoined(name: string, reason: string): Promise<string> {
    return eventually(`${name} to be ${reason}`, 30_000, async () => {
      const condition = findCondition((await a.get(members, { name }, signal))?.status, 'Joined');
      assert.equal(condition?.reason, reason);
      return condition.message;
    });
  }

  async function listTokens(api: ClusterApi): Promise<readonly string[]> {
    const { items } = await api.list(secrets, { namespace: systemNamespace }, signal);
    return items.map(({ metadata }) => metadata.name).filter((name) => /^(join|link)-token-/.test(name));
  }

  it('links two clusters that declare each other at once, under different names', async () => {
    await Promise.all([
      declareLink(end(a, 'rome'), keys.link, [addresses.b]),
      declareLink(end(b, 'paris'), keys.link, [addresses.a]),
    ]);
    await Promise.all([waitForLink(end(a, 'rome'), 'Active'), waitForLink(end(b, 'paris'), 'Active')]);
    assert.deepEqual([await listTokens(a), await listTokens(b)], [[], []]);
  });

  it('does not bring a deleted link back with its key, under any name, but with a new key', async () => {
    await b.delete(clusterLinks, { name: 'paris' }, {}, signal);
    await declareLink(end(b, 'lutetia'), keys.link, [addresses.a]);
    const { status } = await waitForLink(end(b, 'lutetia'), 'KeyUsed');
    assert.match(findCondition(status, 'Ready')?.message ?? '', /ClusterLink paris; commit a new key$/);
    const key = createKey();
    await putKey(a, 'psk-rome', key);
    // A new generation makes the link probe at once.
    await a.mergePatch(clusterLinks, { name: 'rome' }, { spec: { description: 'again' } }, {}, signal);
    await waitForLink(end(a, 'rome'), 'Unauthenticated');
    await putKey(b, 'psk-lutetia', key);
    await Promise.all([waitForLink(end(a, 'rome'), 'Active'), waitForLink(end(b, 'lutetia'), 'Active')]);
  });

  it('forms a unidirectional link, and refuses one that leads to its own cluster', async () => {
    const key = createKey();
    await declareLink(end(a, 'in', { type: 'inbound' }), key);
    await waitForLink(end(a, 'in'), 'WaitingForPeer');
    await declareLink(end(b, 'out', { type: 'unidirectional' }), key, [addresses.a]);
    await Promise.all([waitForLink(end(a, 'in'), 'Accepted'), waitForLink(end(b, 'out'), 'Active')]);
    await declareLink(end(b, 'self'), createKey(), [addresses.b]);
    const { status } = await waitForLink(end(b, 'self'), 'KeyRefused');
    assert.match(findCondition(status, 'Ready')?.message ?? '', /leads to its own cluster/);
  });

  it('reports a missing, weak or shared key of a Member, and issues no token', async () => {
    await declareMember(a, { name: 'n3', address: '127.0.0.1:3' });
    assert.match(await waitForJoined('n3', 'KeySecretMissing'), /muster-system\/psk-n3/);
    await putKey(a, 'psk-n3', 'secret');
    assert.match(await waitForJoined('n3', 'KeyWeak'), /fewer than 32 characters; create one with/);
    await putKey(a, 'psk-n3', keys.n3);
    await declareMember(a, { name: 'n4', address: '127.0.0.1:4' }, 'psk-n3');
    assert.match(await askForTicket('n4', keys.n3), /also the key of Member n3/);
    await a.delete(members, { name: 'n4' }, {}, signal);
    assert.deepEqual(await listTokens(a), []);
    const issuing = issueJoinToken({ clusterApi: a, caPem: '', clock: systemClock }, 'n3', signal);
    await assert.rejects(issuing, /Member n3 has a pre-shared key/);
  });

  it('gives a wrong key, the key of another Member and an unknown name the same answer', async () => {
    for (const [name, key] of [
      ['n3', createKey()],
      ['a', keys.n3],
      ['absent', keys.n3],
    ] as const)
      assert.match(await askForTicket(name, key), /\(the key is wrong, or is not declared yet\)/);
  });

  it('admits a host that began before its Member was declared, and keeps the key after a wrong address', async () => {
    const joining = join('n2', `\uFEFF${keys.n2}\r\n`, '127.0.0.1:2');
    await declareMember(a, { name: 'n2', address: addresses.n2 });
    await putKey(a, 'psk-n2', keys.n2);
    assert.match((await joining).stderr, /the Member n2 has the address/);
    const { code, stderr } = await join('other-disk', keys.n2);
    assert.equal(code, 0, stderr);
    assert(!stderr.includes(keys.n2));
    await waitForJoined('n2', 'Joined');
    assert.match(await askForTicket('n2', keys.n2), /already has a member named n2/);
  });

  it('lets the same host repeat a join whose result it has lost', async () => {
    const { id } = await hosts.config('other-disk');
    await removeMemberFiles(describeDataDir(hosts.dataDir('other-disk')));
    const { code, stderr } = await join('other-disk', keys.n2);
    assert.equal(code, 0, stderr);
    assert.equal((await hosts.config('other-disk')).id, id);
  });

  it('admits one new host with the same key after a restore, and keeps the link', async () => {
    const file = path.join(hosts.root, 'store.tar');
    await takeBackup(file, {
      kubeconfig: describeDataDir(hosts.dataDir('a')).adminKubeconfig,
      encryption: 'none',
    });
    await hosts.stop('a');
    await rm(hosts.dataDir('a'), { recursive: true });
    const own = ['--data-dir', hosts.dataDir('a'), '--name', 'a', '--address', addresses.a];
    const restored = await runMusterd(['cluster', 'restore', file, ...own, '--rejoin', 'n2']);
    assert.equal(restored.code, 0, restored.stderr);
    await hosts.start('a', [], 'sim');
    a = hosts.api('a');
    await waitForJoined('n2', 'WaitingForJoin');
    const { code, stderr } = await join('new-host', keys.n2);
    assert.equal(code, 0, stderr);
    await waitForJoined('n2', 'Joined');
    assert.match(await askForTicket('n2', keys.n2), /already has a member named n2/);
    for (const [side, link] of [
      ['a', 'rome'],
      ['b', 'lutetia'],
    ] as const) {
      const admin = readKubeconfig(describeDataDir(hosts.dataDir(side)).adminKubeconfig);
      await eventually(`a request over ${link}`, 30_000, () => whoAmI(linkEndpoint(admin, link)));
    }
  });

  it('does not bring a removed member back under any name, even if its Secret was deleted too', async () => {
    await a.delete(secrets, { namespace: systemNamespace, name: 'psk-n2' }, {}, signal);
    await a.delete(members, { name: 'n2' }, {}, signal);
    await eventually('the removal', 30_000, async () =>
      assert.equal(await a.get(members, { name: 'n2' }, signal), undefined),
    );
    await putKey(a, 'psk-n2', keys.n2);
    for (const name of ['n2', 'n5']) {
      await declareMember(a, { name, address: addresses.n2 }, 'psk-n2');
      assert.match(await waitForJoined(name, 'KeyUsed'), /Member n2; commit a new key$/);
      assert.match(await askForTicket(name, keys.n2), /commit a new key$/);
    }
    await a.delete(members, { name: 'n5' }, {}, signal);
    keys.n2 = createKey();
    await putKey(a, 'psk-n2', keys.n2);
    const { code, stderr } = await join('third-host', keys.n2);
    assert.equal(code, 0, stderr);
    await waitForJoined('n2', 'Joined');
  });

  it('does not bring a compromised member back, and revokes the keys that it could read', async () => {
    const annotations = { [compromisedAnnotation]: 'true' };
    await a.mergePatch(members, { name: 'n2' }, { metadata: { annotations } }, {}, signal);
    await a.delete(members, { name: 'n2' }, {}, signal);
    // The removal rotates the CA, and with it the administrator's certificate.
    await eventually('the revocation', 30_000, async () => {
      a = hosts.api('a');
      const { status } = (await a.get(members, { name: 'n3' }, signal)) ?? {};
      assert.equal(findCondition(status, 'Joined')?.reason, 'KeyUsed');
      assert.equal(await a.get(members, { name: 'n2' }, signal), undefined);
      await declareMember(a, { name: 'n2', address: addresses.n2 });
    });
    for (const name of ['n2', 'n3'] as const)
      assert.match(await askForTicket(name, keys[name]), /was revoked .*; commit a new key$/);
  });

  it('limits guesses', async () => {
    const guess = { name: 'n3', key: createKey(), addressOfMember: addresses.b, waitSeconds: 0 };
    const host = { keyPem: createPrivateKeyPem(), clock: systemClock, report: () => undefined };
    const answers = await Promise.all(
      Array.from({ length: 12 }, () => fetchJoinTicket(guess, host, signal).then(() => 'accepted', String)),
    );
    assert(
      answers.some((answer) => answer.includes('too many wrong or undeclared keys')),
      answers.join('\n'),
    );
  });
});
