import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { connect, createServer } from 'node:net';
import path from 'node:path';
import { pipeline } from 'node:stream';
import { findFreePort } from '../../../scripts/lab/find-free-port.ts';
import { isTrue } from '../../../src/api/conditions.ts';
import type { MemberStatus } from '../../../src/api/generated/member.ts';
import { members } from '../../../src/api/generated/resources.ts';
import { createClusterApi } from '../../../src/runtime/create-cluster-api.ts';
import { readUpgradeInputs } from '../../../src/workflows/read-upgrade-inputs.ts';
import { readKubeconfig } from '../../../src/membership/client/read-kubeconfig.ts';
import { DaemonCluster } from '../../support/members/daemon-cluster.ts';
import { waitUntilFound } from '../../support/wait-until.ts';

const { signal } = new AbortController();

describe('daemon: moving a member to another address', function () {
  this.timeout(90_000);
  let cluster: DaemonCluster;

  before(async () => {
    cluster = await DaemonCluster.create();
    const { code, stderr } = await cluster.init('n1');
    assert.equal(code, 0, stderr);
    await cluster.start('n1');
    await waitForState('n1');
    const joined = await cluster.join('n2', await cluster.token('n1', 'n2'));
    assert.equal(joined.code, 0, joined.stderr);
    await cluster.start('n2');
    await waitForState('n2');
  });

  after(async () => {
    await cluster[Symbol.asyncDispose]();
  });

  async function waitForState(name: string, state = 'Online'): Promise<MemberStatus> {
    return await waitUntilFound(`${name} is ${state}`, async () => {
      const member = await cluster.api('n1').get(members, { name }, signal);
      return member?.status?.state === state ? member.status : undefined;
    });
  }

  async function moveTo(name: string, address: string): Promise<void> {
    const through = name === 'n1' ? 'n2' : 'n1';
    await cluster.api(through).mergePatch(members, { name }, { spec: { address } }, {}, signal);
  }

  async function addressIn(file: string): Promise<string | undefined> {
    const peers = JSON.parse(await readFile(path.join(cluster.dataDir(file), 'peers.json'), 'utf8')) as {
      readonly name: string;
      readonly address: string;
    }[];
    return peers.find(({ name }) => name === 'n2')?.address;
  }

  async function isOpen(address: string): Promise<boolean> {
    const [host = '', port] = address.split(':');
    return new Promise((resolve) => {
      const socket = connect(Number(port), host, () => {
        socket.destroy();
        resolve(true);
      });
      socket.once('error', () => resolve(false));
    });
  }

  async function listAt(address: string): Promise<number> {
    const file = path.join(cluster.dataDir('n2'), 'admin.kubeconfig');
    const endpoint = { ...readKubeconfig(file), server: `https://${address}`, deadlineMs: 5_000 };
    const clusterApi = createClusterApi(endpoint);
    try {
      return (await clusterApi.list(members, {}, signal)).items.length;
    } finally {
      await clusterApi.close();
    }
  }

  function refusal(name: string, pattern: RegExp) {
    return waitUntilFound(`a condition like ${pattern.source}`, async () => {
      const member = await cluster.api('n1').get(members, { name }, signal);
      const found = member?.status?.conditions?.find(({ type }) => type === 'Listening');
      return found?.status === 'False' && pattern.test(found.message) ? found.message : undefined;
    });
  }

  it('serves at the new address, notifies the other members, and closes the old address', async () => {
    const before = (await cluster.config('n2')).address;
    const after = `127.0.0.12:${await findFreePort()}`;
    await moveTo('n2', after);
    await waitUntilFound('the old address is closed', async () =>
      (await isOpen(before)) ? undefined : true,
    );
    // The certificate is good for it, and nothing was restarted.
    assert.equal(await listAt(after), 2);
    assert.equal((await cluster.config('n2')).address, after);
    assert.deepEqual(await Promise.all(['n1', 'n2'].map(addressIn)), [after, after]);
    await waitForState('n2');
  });

  it('is reached at the new address after a restart', async () => {
    await cluster.stop('n2');
    await cluster.start('n2');
    await waitForState('n2');
    assert.equal(await listAt((await cluster.config('n2')).address), 2);
  });

  it('keeps the old address if it cannot listen on the new address, and reports why', async () => {
    const { address } = await cluster.config('n2');
    await moveTo('n2', '192.0.2.99:8443');
    const message = await refusal('n2', /192\.0\.2\.99:8443: no interface of this host has this address/);
    assert.ok(message.endsWith(`it stays at ${address}`), message);
    const taken = createServer();
    await new Promise<void>((resolve) => taken.listen(0, '127.0.0.13', resolve));
    await moveTo('n2', `127.0.0.13:${(taken.address() as { port: number }).port}`);
    await refusal('n2', /the address is in use/);
    taken.close();
    assert.equal(await listAt(address), 2);
    await moveTo('n2', address);
    await waitUntilFound('it is content again', async () => {
      const member = await cluster.api('n1').get(members, { name: 'n2' }, signal);
      return member?.status?.conditions?.some(
        ({ type, status }) => type === 'Listening' && status === 'True',
      );
    });
  });

  it('accepts a DNS name as the member address, and rejects one that does not resolve', async () => {
    const port = await findFreePort();
    const address = `127.0.0.1:${port}`;
    const named = `localhost:${port}`;
    await moveTo('n2', 'gone.invalid:8443');
    await refusal('n2', /^the name gone\.invalid does not resolve; it stays at /);
    for (const to of [address, named, address]) {
      await moveTo('n2', to);
      await waitUntilFound(
        `n2 is at ${to}`,
        async () => (await cluster.config('n2')).address === to || undefined,
      );
      assert.equal(await listAt(address), 2);
    }
  });

  it('refuses the address of another member', async () => {
    await assert.rejects(moveTo('n2', (await cluster.config('n1')).address), /is the address of member n1/);
  });

  it('changes the address of the leader too', async () => {
    const before = (await cluster.config('n1')).address;
    const after = `127.0.0.14:${await findFreePort()}`;
    await moveTo('n1', after);
    await waitUntilFound('the old address is closed', async () =>
      (await isOpen(before)) ? undefined : true,
    );
    assert.equal(await listAt(after), 2);
  });

  it('shows a declared Member as Pending, and leaves it out of upgrades', async () => {
    const api = cluster.api('n1');
    const declare = (address: string) =>
      api.create(
        members,
        { apiVersion: members.apiVersion, kind: 'Member', metadata: { name: 'n4' }, spec: { address } },
        signal,
      );
    await assert.rejects(declare('224.0.0.1:8443'), /multicast/);
    await declare('127.0.0.16:8443');
    assert.match((await waitForState('n4', 'Pending')).message ?? '', /^no host has joined/);
    assert.equal((await readUpgradeInputs(api, signal)).members.length, 2);
  });

  it('gives no role to a member that sends heartbeats but cannot be reached, until its port opens', async () => {
    const port = await findFreePort();
    const joined = await cluster.join('n3', await cluster.token('n1', 'n3'), `127.0.0.15:${port}`, [
      '--listen',
      `127.0.0.1:${port}`,
    ]);
    assert.equal(joined.code, 0, joined.stderr);
    await cluster.start('n3');
    const status = await waitForState('n3', 'Unreachable');
    assert.match(status.message ?? '', /^n1(, n2)? cannot connect to it at 127\.0\.0\.15:/);
    assert.deepEqual([status.databaseRole, isTrue(status, 'Online')], ['spare', true]);
    const forwarder = createServer((socket) =>
      pipeline(socket, connect(port, '127.0.0.1'), socket, () => undefined),
    );
    forwarder.listen(port, '127.0.0.15').unref();
    await waitForState('n3').finally(() => forwarder.close());
  });
});
