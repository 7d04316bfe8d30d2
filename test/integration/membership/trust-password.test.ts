import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { findFreePort } from '../../../scripts/lab/find-free-port.ts';
import { musterProgram } from '../../../scripts/lab/musterd-program.ts';
import { systemClock } from '../../../src/base/clock.ts';
import { secrets } from '../../../src/api/builtin.ts';
import { decodeJoinToken } from '../../../src/api/formats/join-token.ts';
import { members } from '../../../src/api/generated/resources.ts';
import { fetchToken } from '../../../src/membership/client/fetch-token.ts';
import { fetchFingerprint } from '../../../src/membership/client/inspect-member.ts';
import { describeDataDir } from '../../../src/membership/files/data-dir.ts';
import { DaemonCluster, runMusterd, type CommandOutcome } from '../../support/members/daemon-cluster.ts';
import { waitUntilFound } from '../../support/wait-until.ts';

const { signal } = new AbortController();
const password = 'four words and a number 7';

describe('daemon: trust password', function () {
  this.timeout(60_000);
  let cluster: DaemonCluster;
  let fingerprint: string;

  before(async () => {
    cluster = await DaemonCluster.create();
    const { code, stderr } = await cluster.init('n1');
    assert.equal(code, 0, stderr);
    await cluster.start('n1');
    await waitUntilFound('n1 is online', async () => {
      const member = await cluster.api('n1').get(members, { name: 'n1' }, signal);
      return member?.status?.state === 'Online' ? member : undefined;
    });
    const pem = await readFile(describeDataDir(cluster.dataDir('n1')).clusterCert, 'utf8');
    fingerprint = new X509Certificate(pem).fingerprint256;
  });

  after(async () => {
    await cluster[Symbol.asyncDispose]();
  });

  function muster(args: readonly string[], input = ''): Promise<CommandOutcome> {
    const { adminKubeconfig } = describeDataDir(cluster.dataDir('n1'));
    const [program, ...first] = musterProgram();
    return new Promise((resolve, reject) => {
      const child = spawn(program, [...first, '--kubeconfig', adminKubeconfig, ...args], {
        timeout: 30_000,
      });
      const texts = { stdout: '', stderr: '' };
      child.stdout.setEncoding('utf8').on('data', (text: string) => (texts.stdout += text));
      child.stderr.setEncoding('utf8').on('data', (text: string) => (texts.stderr += text));
      child.once('error', reject);
      child.once('close', (code) => resolve({ code: code ?? -1, ...texts }));
      child.stdin.end(input);
    });
  }

  async function join(name: string, input: string, known: string | undefined = fingerprint) {
    const { address: member } = await cluster.config('n1');
    const own = `127.0.0.1:${await findFreePort()}`;
    const flags = ['--data-dir', cluster.dataDir(name), '--name', name, '--address', own, '--no-run'];
    const trust = ['--trust-password-stdin', '--address-of-member', member];
    const confirmed = known === '' ? [] : ['--fingerprint', known];
    return runMusterd(['join', ...flags, ...trust, ...confirmed], input);
  }

  it('accepts no password while no trust password is set', async () => {
    const { code, stderr } = await join('n2', password);
    assert.equal(code, 1);
    assert.match(stderr, /the cluster refused: the cluster rejected this password/);
  });

  it('reads the password only from standard input, refuses a short password, and stores a hash', async () => {
    const given = await muster(['cluster', 'set', 'core.trust_password', password]);
    assert.deepEqual([given.code, given.stderr.includes(password)], [2, false]);
    const short = await muster(['cluster', 'set', 'core.trust_password'], 'short\n');
    assert.match(short.stderr, /8 characters/);
    assert.equal((await muster(['cluster', 'get', 'core.trust_password'])).stdout, 'false\n');

    const { code, stderr } = await muster(['cluster', 'set', 'core.trust_password'], `${password}\n`);
    assert.equal(code, 0, stderr);
    const place = { namespace: 'muster-system', name: 'trust-password' };
    const stored = await cluster.api('n1').get(secrets, place, signal);
    const text = Buffer.from(stored?.data?.['scrypt'] ?? '', 'base64').toString();
    assert.match(text, /^[0-9a-f]{192}$/);
    assert.equal((await muster(['cluster', 'get', 'core.trust_password'])).stdout, 'true\n');
  });

  it('rejects a wrong fingerprint, and requires confirmation when none is given', async () => {
    const other = await join('n2', password, '0'.repeat(64));
    assert.match(other.stderr, /presents a certificate that does not match the fingerprint 000/);
    const none = await join('n2', password, '');
    assert.match(none.stderr, /Cluster fingerprint: [0-9a-f]{64}/);
    assert.match(none.stderr, /stdin is not a terminal: pass --fingerprint/);
  });

  it('gives "muster init" the cluster\'s fingerprint, and a join token in exchange for the password', async () => {
    const { address: addressOfMember } = await cluster.config('n1');
    const shown = await fetchFingerprint(addressOfMember, systemClock);
    assert.equal(shown, fingerprint.replaceAll(':', '').toLowerCase());
    const trust = { addressOfMember, fingerprint: shown, name: 'n2', password };
    assert.equal(decodeJoinToken(await fetchToken(trust, systemClock)).serverName, 'n2');
    const nobody = fetchFingerprint(`127.0.0.1:${await findFreePort()}`, systemClock);
    await assert.rejects(nobody, /cannot connect to 127\.0\.0\.1:\d+/);
  });

  it('answers --show-fingerprint, --show-token and --questions without joining', async () => {
    const { address: member } = await cluster.config('n1');
    const own = [
      'join',
      '--data-dir',
      cluster.dataDir('n9'),
      '--address',
      `127.0.0.1:${await findFreePort()}`,
    ];
    const shown = await runMusterd([...own, '--address-of-member', member, '--show-fingerprint']);
    assert.equal(shown.stdout, `${fingerprint.replaceAll(':', '').toLowerCase()}\n`, shown.stderr);
    const trust = ['--trust-password-stdin', '--address-of-member', member, '--fingerprint', fingerprint];
    const token = await runMusterd([...own, ...trust, '--name', 'n9', '--show-token'], password);
    assert.equal(token.code, 0, token.stderr);
    const asked = await runMusterd([...own, '--token', token.stdout.trim(), '--questions']);
    assert.equal(asked.stdout, '{"serverName":"n9","memberConfig":[]}\n', asked.stderr);
    await assert.rejects(cluster.config('n9'));
  });

  it('joins a host with the password, and does not print it', async () => {
    const { code, stdout, stderr } = await join('n2', `${password}\n`);
    assert.equal(code, 0, stderr);
    assert.match(stderr, /joined cluster .* as n2/);
    assert.equal((stdout + stderr).includes(password), false);
  });

  it('throttles repeated wrong passwords', async () => {
    const { address: addressOfMember } = await cluster.config('n1');
    const outcomes: string[] = [];
    const isSlowedDown = (): boolean =>
      outcomes.some((outcome) => /too many wrong passwords: try again in \d+ s/.test(outcome));
    const known = { addressOfMember, fingerprint: fingerprint.replaceAll(':', '').toLowerCase(), name: 'n3' };
    // The wait doubles with each guess, and is over before the next one as long as a guess takes longer than that.
    while (outcomes.length < 10 && !isSlowedDown()) {
      const guess = fetchToken({ ...known, password: `wrong ${outcomes.length}` }, systemClock);
      outcomes.push(await guess.catch((error: unknown) => String(error)));
    }
    for (const outcome of outcomes.slice(0, 3)) assert.match(outcome, /rejected this password/);
    assert.equal(isSlowedDown(), true, outcomes.join('\n'));
  });

  it('stops accepting the password when it is unset', async () => {
    assert.equal((await muster(['cluster', 'unset', 'core.trust_password'])).code, 0);
    assert.equal((await muster(['cluster', 'get', 'core.trust_password'])).stdout, 'false\n');
  });
});
