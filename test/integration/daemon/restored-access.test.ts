import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';

import { findFreePort } from '../../../scripts/lab/find-free-port.ts';
import { secrets } from '../../../src/api/builtin.ts';
import { findCondition } from '../../../src/api/conditions.ts';
import { members, sessions } from '../../../src/api/generated/resources.ts';
import { nameJoinTokenSecret } from '../../../src/membership/client/join-token-secret.ts';
import { neverAborted } from '../../support/build-objects.ts';
import { createKey, declareMember, putKey } from '../../support/clusters/pre-shared-keys.ts';
import { tryMuster } from '../../support/clusters/restore-cluster.ts';
import { eventually } from '../../support/eventually.ts';
import { DaemonCluster, runMusterd } from '../../support/members/daemon-cluster.ts';

describe('daemon: who may enter a restored cluster', function () {
  this.timeout(120_000);

  it('is no Session, no join token, and only the members that the restore names', async () => {
    await using hosts = await DaemonCluster.create();
    await hosts.init('a');
    await hosts.start('a', [], 'sim');
    const { address } = await hosts.config('a');
    const addresses = new Map<string, string>();
    for (const name of ['kept', 'removed']) {
      const key = createKey();
      addresses.set(name, `127.0.0.1:${await findFreePort()}`);
      await writeFile(hosts.dataDir(`${name}.key`), key);
      await eventually('the key', 30_000, () => putKey(hosts.api('a'), `psk-${name}`, key));
      await declareMember(hosts.api('a'), { name, address: addresses.get(name) ?? '' });
    }
    await hosts.token('a', 'invited');
    const backup = hosts.dataDir('store.tar');
    const kubectlEnv = { ...process.env, KUBECONFIG: `${hosts.dataDir('a')}/admin.kubeconfig` };
    for (const line of ['ui --link', `backup store ${backup} --encryption none`])
      assert.equal((await tryMuster({ kubectlEnv }, line.split(' '))).code, 0);
    assert.equal((await hosts.api('a').list(sessions, {}, neverAborted)).items.length, 1);
    await hosts.stop('a');

    const flags = ['--data-dir', hosts.dataDir('new'), '--name', 'a', '--address', address];
    const restore = (rejoin: string) =>
      runMusterd(['cluster', 'restore', backup, ...flags, '--rejoin', rejoin]);
    assert.match((await restore('kept,typo')).stderr, /the backup has no member "typo"/);
    const { stdout, stderr } = await restore('kept');
    assert.match(stdout + stderr, /the pre-shared keys of removed are revoked/);
    await hosts.start('new', [], 'sim');
    const api = hosts.api('new');
    await eventually('the revocation', 30_000, async () => {
      const { status } = (await api.get(members, { name: 'removed' }, neverAborted)) ?? {};
      assert.equal(findCondition(status, 'Joined')?.reason, 'KeyUsed');
    });
    assert.deepEqual((await api.list(sessions, {}, neverAborted)).items, []);
    assert.equal(await api.get(secrets, nameJoinTokenSecret('invited'), neverAborted), undefined);
    const join = (name: string) =>
      runMusterd([
        ...[
          'join',
          '--data-dir',
          hosts.dataDir(name),
          '--name',
          name,
          '--address',
          addresses.get(name) ?? '',
        ],
        ...[
          '--key-file',
          hosts.dataDir(`${name}.key`),
          '--address-of-member',
          address,
          '--wait',
          '0',
          '--no-run',
        ],
      ]);
    assert.match((await join('removed')).stderr, /was revoked .*commit a new key/);
    const joined = await join('kept');
    assert.equal(joined.code, 0, joined.stderr);
  });
});
