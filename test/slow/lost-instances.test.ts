import assert from 'node:assert/strict';
import { readdir, rm } from 'node:fs/promises';
import path from 'node:path';

import { runMusterd, stopMember } from '../../scripts/lab/member-process.ts';
import { musterProgram } from '../../scripts/lab/musterd-program.ts';
import { tryCommand } from '../../scripts/lab/run-command.ts';
import type { LabMember } from '../../scripts/lab/spec.ts';
import { waitUntilServing } from '../../scripts/lab/wait-until-serving.ts';
import { findCondition } from '../../src/api/conditions.ts';
import type { MemberStatusStray } from '../../src/api/generated/member.ts';
import { instances, members } from '../../src/api/generated/resources.ts';
import { assumeNoStraysAnnotation, discardStraysAnnotation } from '../../src/api/names.ts';
import { hostDirectories } from '../../src/hostagent/shared/host-agent-paths.ts';
import { clusterTimeoutMs, useTestCluster, writeContexts } from '../support/cluster.ts';
import { waitUntilDatabaseIsClosed } from '../support/consensus/wait-for-database.ts';
import { eventually } from '../support/eventually.ts';
import { applyImage, buildInstance, readContainers, waitUntilReady } from '../support/workloads/instances.ts';

const ofHost = ['import', ...hostDirectories];

describe('cluster: instances whose objects are lost', function () {
  this.timeout(2 * clusterTimeoutMs);
  this.bail(true); // each goes on where the one before it ended
  const cluster = useTestCluster({ name: 'strays', hasTrash: false, members: 3 });
  const member = (index: number): LabMember => cluster().lab.member(index);
  const file = (): string => path.join(cluster().directory, 'cluster.tar');
  const listPool = () => readdir(path.join(member(2).dataDirectory, 'pools', 'local', 'instances'));
  const held: { containers: Record<string, string>; volume?: string } = { containers: {} };

  async function muster(index: number, ...args: readonly string[]): Promise<string> {
    const env = { ...process.env, KUBECONFIG: path.join(member(index).dataDirectory, 'admin.kubeconfig') };
    const [program, ...first] = musterProgram();
    const result = await tryCommand(program, [...first, ...args], { env, timeoutMs: 90_000 });
    assert.equal(result.code, 0, result.stderr);
    return result.stdout;
  }

  async function place(name: string): Promise<void> {
    await cluster().apply(buildInstance(name, { placement: { member: 'n2' } }));
    await waitUntilReady(cluster(), [name]);
  }

  async function waitForStrays(
    through: number,
    names: readonly string[],
  ): Promise<readonly MemberStatusStray[]> {
    return eventually(`strays ${names.join(', ')}`, 90_000, async () => {
      const { status } = await cluster().get(members, 'n2', { member: through });
      const strays = status?.strays ?? [];
      assert.deepEqual(
        strays.map(({ name }) => name),
        names,
      );
      return strays;
    });
  }

  function waitUntilUnplaced(name: string, why: RegExp): Promise<void> {
    return eventually(why.source, 60_000, async () => {
      const { status } = await cluster().get(instances, name, { member: 3 });
      const placed = findCondition(status, 'Placed');
      assert.match(`${placed?.reason}: ${placed?.message}`, why);
    });
  }

  it("runs instances that are missing from one member's database replica", async () => {
    await applyImage(cluster());
    await place('early');
    await muster(1, 'backup', file(), '--encryption', 'none');
    await eventually('n3 votes', 60_000, async () => {
      const { status } = await cluster().get(members, 'n3');
      assert.equal(status?.databaseRole, 'voter');
    });
    await cluster().kill(member(3));
    await place('late');
    held.containers = await readContainers(member(2));
    assert.deepEqual(Object.keys(held.containers), ['default_early', 'default_late']);
  });

  it('keeps orphaned instances running after a recovery from a lagging member, and adopts them', async () => {
    for (const index of [1, 2]) await cluster().kill(member(index));
    for (const index of [1, 2, 3]) await waitUntilDatabaseIsClosed(member(index));
    const { dataDirectory } = member(3);
    await runMusterd(member(3), [
      'cluster',
      'recover-from-quorum-loss',
      '--yes',
      '--data-dir',
      dataDirectory,
    ]);
    await cluster().lab.start(member(3));
    await waitUntilServing(member(3));
    // As a GitOps pipeline would, while the host that runs it is still away.
    await cluster().apply(buildInstance('late', {}), { member: 3 });
    await waitUntilUnplaced('late', /^MembersNotReported: .* since: n1, n2\./);
    await cluster().lab.start(member(2));
    await waitUntilServing(member(2));
    const [stray] = await waitForStrays(3, ['late']);
    await waitUntilUnplaced('late', /^NameTaken/);
    assert.deepEqual([stray?.state, stray?.reason], ['Running', 'Replaced']);
    assert.deepEqual(await readContainers(member(2)), held.containers);
    await muster(3, 'stray', 'adopt', '--all');
    await waitUntilReady(cluster(), ['early', 'late'], { member: 3 });
    assert.deepEqual(await readContainers(member(2)), held.containers);
    await waitForStrays(3, []);
    await cluster().apply(buildInstance('fresh', { placement: { member: 'n3' } }), { member: 3 });
    await waitUntilUnplaced('fresh', /^MembersNotReported: .* since: n1\./);
    await cluster().kubectl(['annotate', 'member/n1', `${assumeNoStraysAnnotation}=true`], { member: 3 });
    await waitUntilReady(cluster(), ['fresh'], { member: 3 });
    await muster(3, 'delete', '--force', 'fresh');
  });

  it('keeps the instances after the restore of an older backup, on a host without its database', async () => {
    await muster(3, 'volume', 'create', 'local', 'data', '--target', 'n2');
    await muster(3, 'volume', 'attach', 'local', 'data', 'late', '/data');
    await waitUntilReady(cluster(), ['late'], { member: 3 });
    await muster(3, 'exec', 'late', '--', 'touch', '/data/word');
    for (const index of [2, 3]) await stopMember(member(index));
    await waitUntilDatabaseIsClosed(member(2));
    const { name, dataDirectory, address } = member(2);
    for (const entry of await readdir(dataDirectory)) {
      if (!ofHost.includes(entry)) await rm(path.join(dataDirectory, entry), { recursive: true });
    }
    const flags = ['--data-dir', dataDirectory, '--name', name, '--address', address];
    await runMusterd(member(2), ['cluster', 'restore', file(), ...flags]);
    await cluster().lab.start(member(2));
    await waitUntilServing(member(2));
    await writeContexts(cluster());
    await waitForStrays(2, ['late']);
    await waitUntilReady(cluster(), ['early'], { member: 2 });
    assert.deepEqual(await readContainers(member(2)), held.containers);
  });

  it('lists an orphaned volume, even if its name is reused, and keeps it while a running instance uses it', async () => {
    await muster(2, 'volume', 'create', 'local', 'data', '--target', 'n2');
    const [id] = /volume_default_data_\S+/.exec(await muster(2, 'stray', 'list')) ?? assert.fail();
    await assert.rejects(muster(2, 'stray', 'adopt', id), /is a volume/);
    await assert.rejects(muster(2, 'stray', 'discard', id, '--yes'), /an instance on n2 is using/);
    const annotate = ['annotate', 'member/n2', `${discardStraysAnnotation}=${id}`];
    await assert.rejects(cluster().kubectl(annotate, { member: 2 }), /an instance is using the stray volume/);
    assert((await listPool()).includes(id));
    held.volume = id;
  });

  it('removes an orphaned instance with its disk on request, and keeps another orphaned instance', async () => {
    await muster(2, 'stray', 'discard', 'late', '--yes');
    const { default_late: _gone, ...others } = held.containers;
    assert.deepEqual(await readContainers(member(2)), others);
    await eventually('an unused volume', 30_000, () => muster(2, 'stray', 'discard', held.volume, '--yes'));
    await eventually('no strays', 30_000, async () =>
      assert.doesNotMatch(await muster(2, 'stray', 'list'), /default/),
    );
    const volumes = await listPool();
    assert(volumes.every((id) => id !== held.volume));
    assert.deepEqual(
      volumes.map((volume) => volume.replace(/_[^_]*$/, '')),
      ['default_early', 'volume_default_data'],
    );
  });
});
