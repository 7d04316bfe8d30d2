import assert from 'node:assert/strict';
import { readdir } from 'node:fs/promises';
import path from 'node:path';

import { runMusterd, stopMember } from '../../scripts/lab/member-process.ts';
import type { FaultMember } from './cluster/fault-cluster.ts';
import { useFaultCluster } from './cluster/use-fault-cluster.ts';

describe('consensus: a power cut right after a command of musterd', function () {
  this.timeout(120_000);
  const get = useFaultCluster({ name: 'offline', memberCount: 1 });
  const getMember = (): FaultMember => get().members[0] ?? assert.fail('there is no member');

  it('keeps the database that recover-from-quorum-loss has made', async () => {
    const member = getMember();
    const place = '/api/v1/namespaces/default/configmaps';
    const body = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'letter' }, data: { to: 'you' } };
    await member.client.send('POST', place, { body });
    await stopMember(member.lab);
    const flags = ['--yes', '--data-dir', member.lab.dataDirectory];
    await runMusterd(member.lab, ['cluster', 'recover-from-quorum-loss', ...flags]);

    await get().cutPower([member]);
    await get().start(member);
    await get().waitUntilHealthy(60_000);
    const reply = await member.client.send('GET', `${place}/letter`);
    assert.deepEqual(reply.kind === 'answer' ? reply.body.data : reply, body.data);
  });

  it('keeps the files that init has written', async () => {
    const member = getMember();
    await stopMember(member.lab);
    const directory = path.join(member.lab.dataDirectory, 'fresh');
    const flags = ['--data-dir', directory, '--name', 'fresh', '--address', member.lab.address];
    await runMusterd(member.lab, ['init', ...flags, '--no-run']);
    // The socket of the lock may come back, as it stays after any crash.
    const listFiles = async () => (await readdir(directory)).filter((name) => !name.endsWith('.sock'));
    const written = await listFiles();
    assert(written.includes('config.json'));

    await get().cutPower([member]);
    assert.deepEqual(await listFiles(), written);
  });
});
