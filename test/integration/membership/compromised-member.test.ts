import assert from 'node:assert/strict';
import { cp, readFile } from 'node:fs/promises';
import { connect } from 'node:tls';
import { secrets } from '../../../src/api/builtin.ts';
import { decodeJoinToken } from '../../../src/api/formats/join-token.ts';
import { members } from '../../../src/api/generated/resources.ts';
import {
  deriveTokenKey,
  createServiceAccountTokens,
} from '../../../src/apiserver/authn/service-account-tokens.ts';
import { systemClock } from '../../../src/base/clock.ts';
import { removeMember } from '../../../src/cli/cluster/remove.ts';
import { peerProtocol } from '../../../src/consensus/link/pinned-tls.ts';
import { describeDataDir } from '../../../src/membership/files/data-dir.ts';
import { joinPath } from '../../../src/membership/client/join-protocol.ts';
import {
  signClientCertificate,
  createSelfSignedCertificate,
  type KeyedCertificate,
} from '../../../src/membership/pki/certificates.ts';
import { createPrivateKeyPem, publicKeyPemOf } from '../../../src/membership/pki/keys.ts';
import { postToMember } from '../../../src/membership/client/post-to-member.ts';
import { readIdentity } from '../../../src/membership/files/member-identity.ts';
import { rejoinPath } from '../../../src/membership/validity/membership-protocol.ts';
import { trustPath } from '../../../src/membership/client/fetch-token.ts';
import { openApiConnection, type ApiEndpoint } from '../../../src/runtime/api-connection.ts';
import { createClusterApi } from '../../../src/runtime/create-cluster-api.ts';
import { readKubeconfig } from '../../../src/membership/client/read-kubeconfig.ts';
import { buildTrustPasswordSecret } from '../../../src/membership/client/trust-password.ts';
import { DaemonCluster } from '../../support/members/daemon-cluster.ts';
import { InMemoryStore } from '../../support/consensus/in-memory-store.ts';
import { waitUntilFound } from '../../support/wait-until.ts';

const { signal } = new AbortController();
const password = 'four words and a number 7';
// Two or three seconds, and ten are promised; but the members share this machine with other tests, and may elect.
const limitMs = 30_000;
const serviceAccounts = {
  apiVersion: 'v1',
  kind: 'ServiceAccount',
  plural: 'serviceaccounts',
  namespaced: true,
} as const;
const limits = { connectMs: 10_000, replyMs: 10_000 };

/** Whether it lets in whoever has the copy. */
type ListenAddress = () => Promise<boolean>;

describe('daemon: a member removed as compromised', function () {
  this.timeout(120_000);
  this.bail(true); // each goes on where the one before it ended
  let cluster: DaemonCluster;
  let listeners: ReadonlyMap<string, ListenAddress>;
  let harmless: readonly string[];
  let watching: { readonly isCut: boolean };
  const adminOf = (name: string): string => describeDataDir(cluster.dataDir(name)).adminKubeconfig;
  const thief = () => describeDataDir(cluster.dataDir('thief'));

  before(async () => {
    cluster = await DaemonCluster.create();
    assert.equal((await cluster.init('n1')).code, 0);
    await cluster.start('n1');
    await waitForMember('n1');
    const tokens = new Map<string, string>();
    for (const name of ['n2', 'n3']) {
      tokens.set(name, await cluster.token('n1', name));
      assert.equal((await cluster.join(name, tokens.get(name) ?? '')).code, 0);
      await cluster.start(name);
      await waitForMember(name);
    }
    await cluster.api('n1').create(secrets, await buildTrustPasswordSecret(password), signal);
    tokens.set('n4', await cluster.token('n1', 'n4'));
    // Sockets are no part of what somebody takes along.
    const filter = (file: string): boolean => !/\.sock(et)?$/.test(file);
    await cp(cluster.dataDir('n3'), cluster.dataDir('thief'), { recursive: true, filter });
    listeners = await findListeners(tokens);
    // Who asks for the database takes the place of the member that has it.
    harmless = [...listeners.keys()].filter((name) => name !== 'asking for the database');
    watching = await watchAs(readKubeconfig(thief().adminKubeconfig));
  });

  after(async () => {
    await cluster[Symbol.asyncDispose]();
  });

  async function waitForMember(name: string): Promise<void> {
    await waitUntilFound(
      `${name} is online`,
      async () => {
        const member = await cluster.api('n1').get(members, { name }, signal);
        return member?.status?.state === 'Online' ? member : undefined;
      },
      40_000,
    );
  }

  /** Everything that the files of n3 may open, on a member that stays. */
  async function findListeners(
    tokens: ReadonlyMap<string, string>,
  ): Promise<ReadonlyMap<string, ListenAddress>> {
    const { address } = await cluster.config('n1');
    const read = (file: string): Promise<string> => readFile(file, 'utf8');
    const { clusterCert, clusterKey, memberCert, memberKey, controllerCert, adminKubeconfig } = thief();
    const authority = { certPem: await read(clusterCert), keyPem: await read(clusterKey) };
    const keyPem = await read(memberKey);
    const member = { certPem: await read(memberCert), keyPem };
    const { publicKeySha256 } = await readIdentity(describeDataDir(cluster.dataDir('n1')));
    const admin = readKubeconfig(adminKubeconfig);
    const own = createPrivateKeyPem();
    const request = { publicKeyPem: publicKeyPemOf(own) };
    const now = Date.now();
    const asMaster = { ...request, user: 'thief', groups: ['system:masters'] };
    const forgedAdmin = { certPem: await signClientCertificate(authority, asMaster, now), keyPem: own };

    /** The copy's owner does not care who answers. */
    const api = (login: Pick<ApiEndpoint, 'certPem' | 'keyPem' | 'token'>): ListenAddress => {
      return async () => {
        const endpoint = {
          server: `https://${address}`,
          caPem: authority.certPem,
          isServer: () => true,
          ...login,
        };
        const clusterApi = createClusterApi(endpoint);
        try {
          return (await clusterApi.list(members, {}, AbortSignal.timeout(5_000))).items.length > 0;
        } catch (error) {
          // While a leader is elected nothing is decided.
          return !String(error).includes('Unauthorized');
        } finally {
          await clusterApi.close();
        }
      };
    };
    const post = async (url: string, content: object, shown: KeyedCertificate): Promise<boolean> => {
      const credentials = { authorities: [], knownKeys: [publicKeySha256], ...shown };
      const { code } = await postToMember({ address, path: url, content }, credentials, limits);
      // While a leader is elected nothing is decided.
      return code < 300 || code === 503;
    };
    const join = async (name: string, hostKey: string): Promise<boolean> => {
      const { secret } = decodeJoinToken(tokens.get(name) ?? '');
      const host = {
        name,
        secret,
        address: '127.0.0.1:9',
        publicKey: publicKeyPemOf(hostKey),
        version: '0.1.0',
      };
      const shown = { certPem: await createSelfSignedCertificate(hostKey, name, now), keyPem: hostKey };
      return post(`${joinPath}/questions`, host, shown);
    };
    const { clusterId, id } = await cluster.config('n3');
    const account = await cluster
      .api('n1')
      .get(serviceAccounts, { namespace: 'default', name: 'default' }, signal);
    const tokenKeys = [deriveTokenKey(authority.keyPem)] as const;
    const { token } = await createServiceAccountTokens(() => tokenKeys, {
      store: new InMemoryStore(),
      clock: systemClock,
    }).issue({
      namespace: 'default',
      name: 'default',
      uid: account?.metadata.uid ?? '',
      audiences: [],
      expirationSeconds: 3_600,
    });
    return new Map<string, ListenAddress>([
      ['its admin.kubeconfig', api({ certPem: admin.certPem ?? '', keyPem: admin.keyPem ?? '' })],
      ['its certificate', api(member)],
      ['the certificate of its controllers', api({ certPem: await read(controllerCert), keyPem })],
      ['an administrator signed with the key of the authority', api(forgedAdmin)],
      ['a ServiceAccount signed with what is derived from it', () => takesToken(address, token)],
      ['its own token', () => join('n3', keyPem)],
      ['a token that nobody has used', () => join('n4', own)],
      ['asking for the database', () => post(rejoinPath, { clusterId, id }, member)],
      ['the trust password', () => post(trustPath, { name: 'n5', password }, member)],
      ['the port of the members', () => staysOpen(address, member)],
    ]);
  }

  async function takesToken(address: string, token: string): Promise<boolean> {
    const endpoint = { server: `https://${address}`, caPem: '', isServer: () => true, token };
    const connection = openApiConnection(endpoint);
    try {
      const url = '/apis/authentication.k8s.io/v1/selfsubjectreviews';
      const body = JSON.stringify({ apiVersion: 'authentication.k8s.io/v1', kind: 'SelfSubjectReview' });
      const headers = { 'content-type': 'application/json' };
      const answer = await connection.send({ method: 'POST', path: url, headers, body }, signal);
      answer.resume();
      return answer.statusCode === 201;
    } finally {
      connection.close();
    }
  }

  /** A stranger is cut off as soon as he has shown his key. */
  function staysOpen(address: string, { certPem, keyPem }: KeyedCertificate): Promise<boolean> {
    const [host = '', port] = address.split(':');
    return new Promise((resolve) => {
      const socket = connect({
        host,
        port: Number(port),
        cert: certPem,
        key: keyPem,
        ALPNProtocols: [peerProtocol],
        rejectUnauthorized: false,
      });
      const cancel = systemClock.after(1_000, () => {
        socket.destroy();
        resolve(true);
      });
      socket.on('error', () => undefined);
      socket.resume();
      socket.once('close', () => {
        cancel();
        resolve(false);
      });
    });
  }

  async function watchAs(endpoint: ApiEndpoint): Promise<{ readonly isCut: boolean }> {
    const { address } = await cluster.config('n1');
    const connection = openApiConnection({ ...endpoint, server: `https://${address}` });
    const url = '/apis/muster.dev/v1alpha1/members?watch=true&timeoutSeconds=3600';
    const response = await connection.send({ method: 'GET', path: url, headers: {} }, signal);
    assert.equal(response.statusCode, 200);
    const state = { isCut: false };
    response.once('close', () => {
      state.isCut = true;
      connection.close();
    });
    response.resume();
    return state;
  }

  /** Who is cut off in the middle has to ask again. */
  async function tryListener(name: string): Promise<boolean> {
    try {
      return (await listeners.get(name)?.()) ?? false;
    } catch {
      return true;
    }
  }

  async function listOpen(names: readonly string[]): Promise<readonly string[]> {
    const isOpen = await Promise.all(names.map((name) => tryListener(name)));
    return names.filter((_, index) => isOpen[index]);
  }

  it('has working credentials before its removal', async () => {
    // The cluster forgets a token half a minute after the member that has used it has come.
    const kept = harmless.filter((name) => name !== 'its own token');
    assert.deepEqual(await listOpen(kept), kept);
  });

  it('has no working credentials after its removal, while other users continue', async () => {
    const startedMs = performance.now();
    const removing = removeMember('n3', { kubeconfig: adminOf('n1'), compromised: true, yes: true });
    let open = await listOpen(harmless);
    while (open.length > 0 && performance.now() - startedMs < limitMs) open = await listOpen(harmless);
    assert.deepEqual(open, []);
    console.log(`closed after ${Math.round(performance.now() - startedMs)} ms`);
    assert.equal(await tryListener('asking for the database'), false);
    // A member cuts it when its own files have the new keys, a moment after the listeners are closed.
    await waitUntilFound('a watch that it had opened before is cut', () =>
      Promise.resolve(watching.isCut || undefined),
    );
    await removing;
    for (const name of ['n1', 'n2']) {
      const { items } = await waitUntilFound('the API answers', () =>
        cluster.api(name).list(members, {}, signal),
      );
      assert.deepEqual(
        items.map(({ metadata, status }) => [metadata.name, status?.state]),
        [
          ['n1', 'Online'],
          ['n2', 'Online'],
        ],
      );
    }
  });
});
