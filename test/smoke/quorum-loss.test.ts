import assert from 'node:assert/strict';
import { cp, readdir, readFile, rm } from 'node:fs/promises';
import path from 'node:path';

import { onHostOf, runMusterd, stopMember } from '../../scripts/lab/member-process.ts';
import { musterdProgram } from '../../scripts/lab/musterd-program.ts';
import { tryCommand } from '../../scripts/lab/run-command.ts';
import type { LabMember } from '../../scripts/lab/spec.ts';
import { waitUntilServing } from '../../scripts/lab/wait-until-serving.ts';
import { members } from '../../src/api/generated/resources.ts';
import { createDatabaseClient } from '../../src/consensus/engine/wire/connection.ts';
import { runMuster } from '../support/clients/run-muster.ts';
import { clusterTimeoutMs, useTestCluster } from '../support/cluster.ts';
import { waitUntilDatabaseIsClosed } from '../support/consensus/wait-for-database.ts';
import { eventually } from '../support/eventually.ts';

describe('smoke: the loss of the quorum', function () {
  this.timeout(clusterTimeoutMs);
  this.bail(true); // each goes on where the one before it ended
  const cluster = useTestCluster({ name: 'quorum', members: 3 });
  const member = (index: number): LabMember => cluster().lab.member(index);
  const recover = (index: number): Promise<string> =>
    musterdCluster(member(index), ['recover-from-quorum-loss', '--yes']);

  it('names the members that hold the database while the daemon is running', async () => {
    await waitForVoters(['n1', 'n2', 'n3']);
    const listing = await musterdCluster(member(1), ['list-database']);
    for (const index of [1, 2, 3]) {
      assert.match(listing, new RegExp(`n${index} +${member(index).address} +voter`));
    }
  });

  it('rejects a recovery while the daemon or another member is running', async () => {
    await assert.rejects(recover(3), /musterd is running on .*; stop it first/);
    await stopMember(member(3));
    await assert.rejects(recover(3), /these members are running: n1 \(.*\), n2 \(/);
  });

  it('is reported by doctor, with the missing members', async () => {
    await cluster().kill(member(2));
    await eventually('the finding', 30_000, () =>
      assert.rejects(
        runMuster(cluster(), ['doctor']),
        /FAIL +database .*reach(ed)? a quorum[^]*FAIL +member n2[^]*FAIL +member n3/,
      ),
    );
    await cluster().lab.start(member(2));
  });

  it('fails a request within 3 s without quorum, and never reports NotFound', async () => {
    await cluster().lab.start(member(3));
    await waitUntilServing(member(3));
    await cluster().kubectl(['get', 'instances'], { member: 3 });
    await Promise.all([stopMember(member(3)), stopMember(member(1)), stopMember(member(2))]);
    await cluster().lab.start(member(3));
    await eventually('n3 listens', 30_000, async () => {
      const { stderr } = await cluster().tryKubectl(['get', '--raw', '/livez'], { member: 3 });
      assert.equal(stderr, '');
    });
    // As somebody who has never asked before, and as somebody who knows which kinds there are.
    for (const more of [['--cache-dir', path.join(cluster().directory, 'cache')], []]) {
      const args = ['get', 'instances', ...more];
      const startMs = performance.now();
      const { code, stderr } = await cluster().tryKubectl(args, { member: 3 });
      const seconds = (performance.now() - startMs) / 1_000;
      assert.equal(code, 1);
      assert.match(stderr, /the store is unavailable: .*the voters|currently unable to handle/);
      assert.doesNotMatch(stderr, /not ?found|doesn't have a resource type/i);
      assert(seconds < 3, `kubectl took ${seconds} s`);
    }
    await assert.rejects(
      runMuster(cluster(), [
        '--kubeconfig',
        path.join(member(3).dataDirectory, 'admin.kubeconfig'),
        'doctor',
      ]),
      /FAIL +database .*reach(ed)? a quorum[^]*recover-from-quorum-loss/,
    );
    await Promise.all([cluster().lab.start(member(1)), cluster().lab.start(member(2))]);
  });

  it('recovers the cluster from one surviving member', async () => {
    await cluster().lab.start(member(3));
    await waitUntilServing(member(3));
    await cluster().kubectl(['create', 'configmap', 'before'], { member: 3 });
    await eventually('n3 has the newest entry', 30_000, async () => {
      assert.equal(await lastIndexOf(member(3)), await lastIndexOf(member(1)));
    });
    for (const index of [1, 2, 3]) await cluster().kill(member(index));
    await waitUntilDatabaseIsClosed(member(2));
    await waitUntilDatabaseIsClosed(member(1));
    await copyIdentity(member(2).dataDirectory, path.join(cluster().directory, 'n2-before'));
    await rm(member(1).dataDirectory, { recursive: true });
    await recover(3);
    await cluster().lab.start(member(3));
    await waitUntilServing(member(3));
    const found = await cluster().kubectl(['get', 'configmap', 'before', '-o', 'name'], { member: 3 });
    assert.equal(found.trim(), 'configmap/before');
    await cluster().kubectl(['create', 'configmap', 'after'], { member: 3 });
  });

  it('rebuilds the database replica of a member that had formed a majority with the lost member', async () => {
    await cluster().lab.start(member(2));
    await waitForReplica(member(2));
    await assertServesAfter(2);
    assert.equal((await listSetAside(member(2))).length, 1);
  });

  it('rebuilds the database replica of a member that starts from an old copy of its data', async () => {
    await stopMember(member(2));
    await rm(path.join(member(2).dataDirectory, 'dqlite'), { recursive: true });
    await copyIdentity(path.join(cluster().directory, 'n2-before'), member(2).dataDirectory);
    await cluster().lab.start(member(2));
    await waitForReplica(member(2));
    await assertServesAfter(2);
  });

  it('removes the lost member', async () => {
    await cluster().kubectl(['delete', 'member', 'n1', '--timeout=60s'], { member: 3 });
    assert.deepEqual(
      (await cluster().list(members, { member: 3 })).map(({ metadata }) => metadata.name),
      ['n2', 'n3'],
    );
    assert.doesNotMatch(
      await cluster().kubectl(['get', '--raw', '/muster/v1/raft-nodes'], { member: 3 }),
      /"n1"/,
    );
  });

  it('removes a leftover Raft node, but not the node of a member', async () => {
    const database = await createDatabaseClient(path.join(member(3).dataDirectory, 'dqlite.sock')).connect(
      AbortSignal.timeout(10_000),
    );
    await database.addNode('4711', 'member:4711', AbortSignal.timeout(10_000));
    database.close();
    const remove = (node: string): Promise<string> =>
      musterdCluster(member(3), ['remove-raft-node', node, '--yes']);
    assert.match(await remove('4711'), /Raft node 4711 removed/);
    await assert.rejects(remove('4711'), /no Raft node has the id or address "4711"/);
    await assert.rejects(remove(member(2).address), /is the member n2: delete the Member n2 instead/);
  });

  it('edits the addresses on one stopped member, and applies the resulting file on the other', async () => {
    const edit = async (index: number, input: string): Promise<string> => {
      const own = ['--data-dir', member(index).dataDirectory];
      const [command, ...rest] = onHostOf(member(index), [...musterdProgram(), 'cluster', 'edit', ...own]);
      const result = await tryCommand(command, rest, { timeoutMs: 60_000, input });
      if (result.code !== 0) throw new Error(result.stderr);
      return result.stderr;
    };
    await Promise.all([stopMember(member(2)), stopMember(member(3))]);
    const shown = await musterdCluster(member(3), ['show']);
    await assert.rejects(edit(3, shown.replace('name: n2', 'name: other')), /a name cannot be edited/);
    // All three start at once.
    const musterd = [...musterdProgram(), 'cluster'].join(' ');
    const own = `--data-dir ${member(3).dataDirectory}`;
    const pipe = `${musterd} show ${own} | sed s/:8443/:8444/ | ${musterd} edit ${own}`;
    const [command, ...rest] = onHostOf(member(3), ['sh', '-c', pipe]);
    const { stderr } = await tryCommand(command, rest, { timeoutMs: 60_000 });
    const file = /copy (\S+) to every other member/.exec(stderr)?.[1];
    assert(file !== undefined, stderr);
    assert.match(await edit(2, await readFile(file, 'utf8')), /the addresses were changed on this member/);
    for (const index of [2, 3]) await cluster().lab.start(member(index));
    for (const index of [2, 3]) {
      await waitUntilServing({ ...member(index), address: member(index).address.replace('8443', '8444') });
    }
  });

  async function waitForVoters(names: readonly string[]): Promise<void> {
    await eventually(`${names.join(', ')} are voters`, 60_000, async () => {
      const voters = (await cluster().list(members)).filter(({ status }) => status?.databaseRole === 'voter');
      assert.deepEqual(
        voters.map(({ metadata }) => metadata.name),
        names,
      );
    });
  }

  async function assertServesAfter(index: number): Promise<void> {
    const found = await cluster().kubectl(['get', 'configmap', 'after', '-o', 'name'], { member: index });
    assert.equal(found.trim(), 'configmap/after');
  }
});

async function lastIndexOf(member: LabMember): Promise<number> {
  const listing = JSON.parse(await musterdCluster(member, ['list-database', '-o', 'json'])) as {
    readonly lastIndex: number;
  };
  return listing.lastIndex;
}

async function copyIdentity(from: string, to: string): Promise<void> {
  for (const name of ['dqlite', 'config.json', 'peers.json', 'database.id']) {
    await cp(path.join(from, name), path.join(to, name), { recursive: true });
  }
}

function musterdCluster(member: LabMember, args: readonly string[]): Promise<string> {
  return runMusterd(member, ['cluster', ...args, '--data-dir', member.dataDirectory]);
}

async function waitForReplica(member: LabMember): Promise<void> {
  await waitUntilServing(member);
  await eventually(`${member.name} holds the database`, 60_000, async () => {
    const log = await readFile(member.logFile, 'utf8');
    assert.match(log.slice(log.lastIndexOf('"starting"')), /starts with an empty database/);
    const listing = JSON.parse(await musterdCluster(member, ['list-database', '-o', 'json'])) as {
      nodes: readonly { name: string; role: string }[];
    };
    assert.equal(listing.nodes.find(({ name }) => name === member.name)?.role === 'spare', false);
    assert(listing.nodes.length > 0, 'no log yet');
  });
}

async function listSetAside({ dataDirectory }: LabMember): Promise<string[]> {
  return (await readdir(dataDirectory)).filter((name) => name.startsWith('dqlite.set-aside-'));
}
