import assert from 'node:assert/strict';
import { mkdtemp } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { readLogTail, runMusterd, startMember, stopMember } from '../../scripts/lab/member-process.ts';
import { runCommand } from '../../scripts/lab/run-command.ts';
import { waitUntilServing } from '../../scripts/lab/wait-until-serving.ts';
import { members, storagePools } from '../../src/api/generated/resources.ts';
import { runMuster } from '../support/clients/run-muster.ts';
import { useTestCluster } from '../support/cluster.ts';
import { tryMuster } from '../support/clusters/restore-cluster.ts';
import { eventually } from '../support/eventually.ts';

const createScript = `
truncate -s 2G disk; mkfs.ext4 -q -O encrypt disk; mkdir mount; mount -o loop disk mount; mkdir mount/plain
for name in data pools; do
  head -c 64 /dev/urandom >$name.key; mkdir mount/$name
  xfs_io -c add_enckey mount <$name.key | awk '{ print $NF }' >$name.id
  xfs_io -c "set_encpolicy $(cat $name.id)" mount/$name
done`;

describe('smoke: a data directory and a pool on fscrypt', function () {
  this.timeout(180_000);
  this.bail(true); // each case continues from the previous one
  const cluster = useTestCluster({ name: 'smcrypt', members: 1 });
  let directory = '';
  const run = (script: string) => runCommand('sh', ['-ec', `cd "$0"; ${script}`, directory]);
  const lock = (name: string) => run(`xfs_io -c "rm_enckey $(cat ${name}.id)" mount`);
  const unlock = (name: string) => run(`xfs_io -c add_enckey mount <${name}.key`);
  const member = () => ({ ...cluster().lab.member(1), dataDirectory: `${directory}/mount/data` });
  const createPool = (name: string, source: string) =>
    cluster().apply({
      apiVersion: storagePools.apiVersion,
      kind: storagePools.kind,
      metadata: { name },
      spec: {
        driver: 'dir',
        dir: { requiresSource: false },
        members: [{ name: 'n1', source: `${directory}/mount/${source}` }],
      },
    });
  const untilPool = (name: string, expected: RegExp) =>
    eventually(`pool ${name}`, 30_000, async () => {
      const { state, encryption, message } =
        (await cluster().get(storagePools, name)).status?.members?.[0] ?? {};
      assert.match([state, message ?? encryption].join(': '), expected);
    });

  before(async () => {
    directory = await mkdtemp(path.join(tmpdir(), 'muster-fscrypt-'));
    await run(`chmod 755 .; ${createScript}`);
  });
  after(() => run('umount --lazy mount; rm -r "$PWD"'));

  it('reports which pool is encrypted, and names the plain one', async () => {
    await createPool('secret', 'pools/secret');
    await createPool('open', 'plain');
    await untilPool('secret', /^Created: Encrypted$/);
    // The loop file may be on a file system that cannot be inspected, or on an encrypted one.
    await untilPool('open', /^Created: /);
    const { encryption = 'Unknown' } = (await cluster().get(storagePools, 'open')).status?.members?.[0] ?? {};
    const expected = {
      Plain: /pool open on n1 is not encrypted/,
      Unknown: /not checked: pool open on n1/,
      Encrypted: /encryption/,
    };
    assert.match((await tryMuster(cluster(), ['doctor'])).stdout, expected[encryption]);
    await runMuster(cluster(), ['volume', 'create', 'secret', 'rows', '--target', 'n1']);
  });

  it('creates no member in a locked data directory, and starts once it is unlocked', async () => {
    await stopMember(member());
    await run(`cp -a ${cluster().lab.member(1).dataDirectory}/. mount/data`);
    await Promise.all(['data', 'pools'].map(lock));
    const flags = ['--data-dir', member().dataDirectory];
    for (const words of [
      ['init', '--name', 'new', '--address', member().address],
      ['reset', '--yes'],
      ['status'],
    ])
      await assert.rejects(
        runMusterd(member(), [...words, ...flags]),
        /mount\/data is locked: the fscrypt key/,
      );
    await startMember(member());
    await eventually('the reason', 30_000, async () =>
      assert.match(await readLogTail(member()), /waiting, because .* is locked/),
    );
    await unlock('data');
    await waitUntilServing(member());
    await eventually('the report', 30_000, async () =>
      assert.equal((await cluster().get(members, 'n1')).status?.encryption?.dataDirectory, 'Encrypted'),
    );
  });

  it('reports a locked pool, old or new, and uses it once it is unlocked', async () => {
    await createPool('later', 'pools/later');
    for (const name of ['secret', 'later'])
      await untilPool(name, /^Unavailable: .*pool \w+ is locked: the fscrypt key/);
    await unlock('pools');
    for (const name of ['secret', 'later']) await untilPool(name, /^Created: Encrypted$/);
    assert.match(await run('ls -R mount/pools/secret'), /rows/);
  });

  it('does not delete a pool while it is locked', async () => {
    await lock('pools');
    await cluster().kubectl(['delete', 'storagepool', 'later', '--wait=false']);
    await untilPool('later', /^Deleting: .*is locked/);
  });
});
