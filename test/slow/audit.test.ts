import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';

import { startMember } from '../../scripts/lab/member-process.ts';
import { musterProgram } from '../../scripts/lab/musterd-program.ts';
import { tryCommand } from '../../scripts/lab/run-command.ts';
import { waitUntilServing } from '../../scripts/lab/wait-until-serving.ts';
import type { AuditEntry } from '../../src/api/access/audit.ts';
import { clusterTimeoutMs, useTestCluster } from '../support/cluster.ts';
import { waitForRoles } from '../support/observers/member-roles.ts';
import { waitUntil } from '../support/wait-until.ts';

describe('cluster: the audit log of three members', function () {
  this.timeout(clusterTimeoutMs);
  this.bail(true); // each goes on where the one before it ended
  const cluster = useTestCluster({ name: 'audit', members: 3 });
  const adminOn = (index: number): string =>
    path.join(cluster().lab.member(index).dataDirectory, 'admin.kubeconfig');

  function muster(kubeconfig: string, line: string) {
    const [program, ...first] = musterProgram();
    return tryCommand(program, [...first, '--kubeconfig', kubeconfig, ...line.split(' ')]);
  }

  async function run(kubeconfig: string, line: string): Promise<string> {
    const { code, stdout, stderr } = await muster(kubeconfig, line);
    assert.equal(code, 0, stderr);
    return stdout;
  }

  const change = (member: number, name: string, namespace = 'blue') =>
    cluster().kubectl(['create', 'configmap', name, '-n', namespace], { member });
  const readChanges = (text: string): readonly string[] =>
    text
      .split('\n')
      .slice(0, -1)
      .map((line) => JSON.parse(line) as AuditEntry)
      .map(({ member, name = '' }) => `${name}@${member}`);
  const changes = 'audit --kind configmap -o json';

  it("is merged by time through any member, and limited to a tenant's own namespace", async () => {
    await cluster().kubectl(['create', 'namespace', 'blue']);
    await change(3, 'a');
    await change(1, 'b');
    await change(2, 'other', 'default');
    await change(3, 'c');
    const ann = path.join(cluster().directory, 'ann.kubeconfig');
    await writeFile(ann, await run(adminOn(1), 'auth add ann'));
    await run(adminOn(1), 'auth grant ann manager -n blue');
    assert.deepEqual(readChanges(await run(adminOn(2), changes)), ['a@n3', 'b@n1', 'other@n2', 'c@n3']);
    assert.deepEqual(readChanges(await run(ann, `${changes} -n blue`)), ['a@n3', 'b@n1', 'c@n3']);
    assert.match((await muster(ann, changes)).stderr, /cannot list resource "auditevents"/);
    await run(adminOn(1), 'auth grant ann operator --cluster-wide');
    await run(ann, 'cluster evacuate n3 --dry-run');
  });

  it("reports an offline member, streams the other members' logs, and includes the member when it returns", async () => {
    await waitForRoles(cluster(), { 'database-leader': 1, 'database-voter': 2 });
    const n3 = cluster().lab.member(3);
    await cluster().kill(n3);
    const { code, stdout, stderr } = await muster(adminOn(1), changes);
    assert.deepEqual([code, readChanges(stdout)], [3, ['b@n1', 'other@n2']]);
    assert.match(stderr, /the log of member n3 is missing: member n3 does not answer/);

    const [program, ...first] = musterProgram();
    const words = `${changes} -n blue --follow --since 1H`.split(' ');
    const follower = spawn(program, [...first, '--kubeconfig', adminOn(1), ...words]);
    let told = '';
    follower.stdout.setEncoding('utf8').on('data', (text: string) => (told += text));
    const untilTold = (want: readonly string[]) =>
      waitUntil(() => assert.deepEqual(readChanges(told), want), 60_000);
    try {
      await untilTold(['b@n1']);
      await change(2, 'd');
      await untilTold(['b@n1', 'd@n2']);
      await startMember(n3);
      await waitUntilServing(n3);
      await untilTold(['b@n1', 'd@n2', 'a@n3', 'c@n3']);
    } finally {
      follower.kill();
    }
  });
});
