import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import type { Party } from '../support/policy/acl-cases.ts';
import { BridgeStage, served } from '../support/policy/bridge-stage.ts';
import { buildAcl, cast } from '../support/policy/cast.ts';

const listen4 = '203.0.113.10';
const listen6 = '2001:db8:113::10';
const app = (name: string) => ({ instanceSelector: { matchLabels: { app: name } } });
const allowing = (name: string) => ({
  acls: [
    buildAcl('shop/db', {
      ...app('db'),
      ingress: { rules: [{ action: 'Allow', from: [app(name)], log: true }] },
    }),
  ],
});
const stage = new BridgeStage(1);

function ping(from: Party, address: string): string {
  const said = stage.run(from, `ping -n -c1 -W4 ${address} || true`);
  return said.includes(' 1 received') ? 'passes' : /port unreachable/i.test(said) ? 'rejected' : 'dropped';
}

before(async () => {
  execFileSync('modprobe', ['-a', 'veth', 'bridge', 'nf_tables']);
  await stage.open();
});

after(() => stage.close());

it('loads br_netfilter, and enables it only for the managed bridge', async () => {
  assert(!existsSync('/proc/sys/net/bridge'));
  await stage.apply(allowing('web'));
  assert.equal(stage.run('n1', 'cat /proc/sys/net/bridge/bridge-nf-call-ip*tables'), '0\n0\n');
});

it('applies ACLs to traffic within the bridge, allows replies, and logs', () => {
  execFileSync('sh', ['-c', 'echo 1 >/proc/sys/net/netfilter/nf_log_all_netns']);
  for (const family of ['ipv4', 'ipv6'] as const) {
    const fates = [
      ping('web', cast.db[family]),
      ping('rival', cast.db[family]),
      ping('db', cast.rival[family]),
    ];
    assert.deepEqual(fates, ['passes', 'rejected', 'passes']);
  }
  assert.match(stage.run('n1', 'dmesg'), /muster stage Allow shop\/db ingress 1: .*SRC=10.77.0.11 /);
});

it('passes nothing between a flush of the ruleset and the return of the rules', async () => {
  stage.run('n1', 'nft flush ruleset');
  assert.deepEqual([ping('rival', cast.db.ipv4), ping('rival', cast.db.ipv6)], ['dropped', 'dropped']);
  await stage.apply(allowing('web'));
  assert.deepEqual([ping('web', cast.db.ipv4), ping('rival', cast.db.ipv4)], ['passes', 'rejected']);
});

it('updates ACL rules in place, and applies network forwards', async () => {
  await stage.apply(allowing('cache'), [served(listen4, ['cache']), served(listen6, [])]);
  assert.deepEqual([ping('web', cast.db.ipv4), ping('cache', cast.db.ipv4)], ['rejected', 'passes']);
  const fates = (['outside', 'web', 'cache'] as const).map((from) => ping(from, listen4));
  assert.deepEqual([...fates, ping('outside', listen6)], ['passes', 'passes', 'passes', 'rejected']);
  await stage.apply({ acls: [] });
  assert.doesNotMatch(stage.run('n1', 'nft list tables'), /_policy/);
});
