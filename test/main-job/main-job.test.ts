import assert from 'node:assert/strict';
import { mkdir } from 'node:fs/promises';
import path from 'node:path';

import { waitUntilServing } from '../../scripts/lab/wait-until-serving.ts';
import { instances } from '../../src/api/generated/resources.ts';
import { usePrompt } from '../support/clients/prompt.ts';
import { useTestCluster } from '../support/cluster.ts';
import { eventually } from '../support/eventually.ts';
import { findLeader, waitForRoles } from '../support/observers/member-roles.ts';
import { applyImage, buildInstance, waitUntilReady } from '../support/workloads/instances.ts';

describe('the main job: three real members with the default settings', function () {
  this.bail(true); // each case continues from the previous one
  const cluster = useTestCluster({ name: 'mainjob', members: 3 });
  const { muster, inside } = usePrompt(cluster);
  const readStatus = async () => (await cluster().get(instances, 'db')).status;
  let checksum = '';

  it('runs a container from a manifest', async () => {
    await applyImage(cluster());
    await cluster().apply(buildInstance('db'));
    await waitUntilReady(cluster(), ['db']);
    assert.equal((await readStatus())?.state, 'Running');
  });

  it('executes commands in a container with muster and kubectl', async () => {
    checksum = await inside('db', 'head -c 20000000 /dev/urandom >/data; md5sum /data');
    assert.match(checksum, /^[0-9a-f]{32} +\/data$/);
    assert.equal(await cluster().kubectl(['exec', 'db', '--', 'hostname']), 'db\n');
  });

  it('moves a container to another member with its data', async () => {
    const target = (await readStatus())?.member === 'n2' ? 'n3' : 'n2';
    await muster(`move db --target ${target}`);
    assert.equal((await readStatus())?.member, target);
    assert.equal(await inside('db', 'md5sum /data'), checksum);
  });

  it('backs up a container, and restores it after its deletion', async () => {
    await mkdir(path.join(cluster().directory, 'backups'));
    await muster('backup create nightly ~/backups --member n1 --key-file ~/backup.key');
    await muster('backup run nightly');
    // The copy in the trash must not be what comes back.
    await inside('db', 'rm /data');
    await muster('delete db --force');
    await muster('backup restore ~/backups --key-file ~/backup.key --instance db');
    await waitUntilReady(cluster(), ['db']);
    assert.equal(await inside('db', 'md5sum /data'), checksum);
  });

  it('launches a container after the leader is killed, and keeps the first one running', async () => {
    await waitForRoles(cluster(), { 'database-leader': 1, 'database-voter': 2 });
    const { pid } = (await readStatus()) ?? {};
    const { leader, other: member } = await findLeader(cluster());
    await cluster().kill(leader);
    await eventually('new leader', 60_000, async () =>
      assert.notEqual((await findLeader(cluster(), member)).leader.name, leader.name),
    );
    await cluster().apply(buildInstance('web', { placement: { member: `n${member}` } }), { member });
    await waitUntilReady(cluster(), ['web'], { member });
    assert.equal(await cluster().kubectl(['exec', 'web', '--', 'hostname'], { member }), 'web\n');

    await cluster().lab.start(leader);
    await waitUntilServing(leader);
    assert.equal(await eventually('session in db', 60_000, () => inside('db', 'md5sum /data')), checksum);
    assert.equal((await cluster().get(instances, 'db', { member })).status?.pid, pid);
  });
});
