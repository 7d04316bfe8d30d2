import assert from 'node:assert/strict';
import path from 'node:path';

import { runMusterd } from '../../scripts/lab/member-process.ts';
import { members } from '../../src/api/generated/resources.ts';
import { clusterTimeoutMs, useTestCluster } from '../support/cluster.ts';
import { elapse } from '../support/elapse.ts';

describe('cluster: joining by token', function () {
  this.timeout(clusterTimeoutMs);
  const open = useTestCluster({ name: 'join', members: 1 });

  async function issueToken(name: string): Promise<string> {
    const first = open().lab.member(1);
    return (await runMusterd(first, ['token', name, '--data-dir', first.dataDirectory])).trim();
  }

  /** On the first member's host, which is as good as another: nothing is started. */
  async function join(token: string, directory: string): Promise<string> {
    const first = open().lab.member(1);
    const dataDirectory = path.join(open().directory, directory);
    const address = `${first.ipAddress}:9443`;
    const flags = ['--data-dir', dataDirectory, '--address', address, '--token', token, '--no-run'];
    return runMusterd(first, ['join', ...flags]);
  }

  async function listNames(): Promise<string[]> {
    return (await open().list(members)).map(({ metadata }) => metadata.name);
  }

  const decode = (token: string) =>
    JSON.parse(Buffer.from(token, 'base64').toString()) as Readonly<Record<string, unknown>>;
  const encode = (content: object) => Buffer.from(JSON.stringify(content)).toString('base64');

  it('issues a token that names the member, the cluster and how to reach it', async () => {
    const content = decode(await issueToken('n2'));
    const fields = ['addresses', 'expires_at', 'fingerprint', 'secret', 'server_name'];
    assert.deepEqual(Object.keys(content).toSorted(), fields);
    assert.equal(content['server_name'], 'n2');
    assert.deepEqual(content['addresses'], [open().lab.member(1).address]);
  });

  const forged = [
    { name: 'for another name', change: { server_name: 'n3' }, want: /join token for n3 is not valid/ },
    {
      name: 'with another secret',
      change: { secret: 'f'.repeat(64) },
      want: /join token for n2 is not valid/,
    },
    {
      name: 'with the fingerprint of another cluster',
      change: { fingerprint: '0'.repeat(64) },
      want: /a certificate that does not match the token/,
    },
  ];
  for (const { name, change, want } of forged) {
    it(`refuses a token ${name}`, async () => {
      const token = encode({ ...decode(await issueToken('n2')), ...change });
      await assert.rejects(join(token, 'forged'), want);
      assert.deepEqual(await listNames(), ['n1']);
    });
  }

  it('refuses a malformed token', async () => {
    await assert.rejects(join('rubbish', 'rubbish'), /this is not a join token/);
  });

  it('refuses a token that a newer one has replaced', async () => {
    const older = await issueToken('n2');
    await issueToken('n2');
    await assert.rejects(join(older, 'older'), /replaced by a newer one/);
  });

  it('refuses an expired token, regardless of what the joining host claims', async () => {
    await setExpiry('1S');
    const token = await issueToken('n2');
    await setExpiry('3H');
    await elapse(2_000, 'expiry');
    const content = { ...decode(token), expires_at: '2100-01-01T00:00:00Z' };
    // The cluster forgets expired tokens by and by, and a moment earlier where this host is slow.
    const forgotten = /it was already used, was replaced by a newer one, or never existed/;
    const refusal = new RegExp(`it expired at|${forgotten.source}`);
    await assert.rejects(join(encode(content), 'late'), refusal);
    await assert.rejects(join(encode(content), 'late'), forgotten);
    assert.deepEqual(await listNames(), ['n1']);
  });

  it('accepts a join token only once', async () => {
    const token = await issueToken('n2');
    await join(token, 'second');
    assert.deepEqual(await listNames(), ['n1', 'n2']);
    await assert.rejects(join(token, 'second'), /already contains the member n2/);
    await assert.rejects(join(token, 'third'), /another host has used it|it was already used/);
    await assert.rejects(issueToken('n2'), /already has a member named n2/);
    assert.deepEqual(await listNames(), ['n1', 'n2']);
  });

  async function setExpiry(joinTokenExpiry: string): Promise<void> {
    await open().kubectl([
      ...['patch', 'cluster', 'cluster', '--type=merge', '-p'],
      JSON.stringify({ spec: { joinTokenExpiry } }),
    ]);
  }
});
