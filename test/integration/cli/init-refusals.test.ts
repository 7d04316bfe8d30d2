import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { encodeJoinToken } from '../../../src/api/formats/join-token.ts';
import { initHost, planForExistingMember } from '../../../src/cli/init/init.ts';
import { joinHost } from '../../../src/cli/join.ts';
import { applyInitPlan } from '../../../src/cli/init/apply-init-plan.ts';
import { initMember } from '../../../src/daemon/commands/init.ts';

const nobody = 65_534;

describe('cli/init: when a member cannot be created', () => {
  let dataDir = '';

  beforeEach(() => {
    dataDir = mkdtempSync(path.join(tmpdir(), 'muster-carry-'));
  });
  afterEach(() => {
    rmSync(dataDir, { recursive: true });
  });

  it('says at once that the host is another member already', async () => {
    writeFileSync(path.join(dataDir, 'config.json'), '{"name": "n6"}');
    const unused = (): Promise<never> => Promise.reject(new Error('nothing is to be run'));
    const token = encodeJoinToken({
      serverName: 'n7',
      fingerprint: 'a'.repeat(64),
      addresses: ['192.0.2.1:8443'],
      secret: 'b'.repeat(64),
      expiresAt: '2030-01-01T00:00:00Z',
    });
    const joining = applyInitPlan(
      { kind: 'join', by: { token }, address: '192.0.2.7:8443', memberConfig: [] },
      { daemon: { run: unused, start: unused }, dataDir, report: () => undefined },
    );
    await assert.rejects(joining, /this host is already the member n6 \(.* cannot also be n7; to make it /);
  });

  const unstarted = {
    run: () => assert.fail('nothing is to be created'),
    start: () => assert.fail('nor run'),
  };
  const founding = { kind: 'bootstrap', name: 'n1', clientAddresses: [], objects: [] } as const;
  const unreachable: readonly [string, RegExp][] = [
    ['192.0.2.7:8443', /this host has no address 192\.0\.2\.7; it has /],
    ['nowhere.invalid:8443', /the name nowhere\.invalid does not resolve/],
  ];
  for (const [address, message] of unreachable) {
    it(`refuses to create a member at the unreachable address ${address}`, async () => {
      const deps = { daemon: unstarted, dataDir, report: () => undefined };
      await assert.rejects(applyInitPlan({ ...founding, address }, deps), message);
    });
  }

  it('refuses to create a member on a port that is in use', async () => {
    await using other = createServer().listen(0, '127.0.0.1');
    await once(other, 'listening');
    const { port } = other.address() as AddressInfo; // of a TCP server
    const deps = { daemon: unstarted, dataDir, report: () => undefined };
    const carried = applyInitPlan({ ...founding, address: `127.0.0.1:${port}` }, deps);
    await assert.rejects(carried, /port \d+ is already/);
  });

  it('asks nothing on a host that is a member', () => {
    assert.equal(planForExistingMember({ dataDir }), undefined);
    const held = { name: 'n6', address: '192.0.2.6:8443' };
    writeFileSync(path.join(dataDir, 'config.json'), JSON.stringify({ id: '1', ...held }));
    assert.deepEqual(planForExistingMember({ dataDir }), { ...founding, ...held });
    assert.equal(planForExistingMember({ dataDir, preseed: '-' }), undefined);
  });

  it("refuses a name that differs from the token's", async () => {
    const token = encodeJoinToken({
      serverName: 'n7',
      fingerprint: 'a'.repeat(64),
      addresses: ['192.0.2.1:8443'],
      secret: 'b'.repeat(64),
      expiresAt: '2030-01-01T00:00:00Z',
    });
    const joining = joinHost({ dataDir, token, name: 'n8', lookupTimeout: 1, sessionTimeout: 1 });
    await assert.rejects(joining, /is for member n7, not n8; .*"muster cluster add n8"/);
  });

  it('rejects init and join by a non-root user, and suggests sudo', async () => {
    const own = { dataDir, name: 'n1', address: '192.0.2.1:8443' };
    const ways = [
      () => initHost({ dataDir, preseed: '/nowhere', sessionTimeout: 1 }),
      () => joinHost({ dataDir, token: 'x', lookupTimeout: 1, sessionTimeout: 1 }),
      () => initMember(own),
    ];
    for (const way of ways) {
      process.seteuid?.(nobody);
      try {
        await assert.rejects(way, /a member.*run "sudo musterd? /);
      } finally {
        process.seteuid?.(0);
      }
    }
  });
});
