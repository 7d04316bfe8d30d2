import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { startMember, stopMember } from '../../scripts/lab/member-process.ts';
import { findCondition } from '../../src/api/conditions.ts';
import { members, snapshots, trashItems } from '../../src/api/generated/resources.ts';
import { createMemberClocks } from '../proof/cluster/member-clocks.ts';
import { usePrompt } from '../support/clients/prompt.ts';
import { clusterTimeoutMs, useTestCluster, writeContexts } from '../support/cluster.ts';
import { elapse } from '../support/elapse.ts';
import { eventually } from '../support/eventually.ts';
import { applyImage } from '../support/workloads/instances.ts';

describe('smoke: a host with a wrong clock', function () {
  this.timeout(clusterTimeoutMs);
  this.bail(true); // each case continues from the previous one
  const cluster = useTestCluster({ name: 'clock', members: 1, prepare: applyImage });
  const { muster } = usePrompt(cluster);
  let directory = '';
  before(() => (directory = mkdtempSync(join(tmpdir(), 'muster-clocks-'))));
  after(() => rmSync(directory, { recursive: true }));

  const pathOf = (name: string) => join(cluster().lab.member(1).dataDirectory, name);
  const readCertificates = () =>
    ['cluster.crt', 'member.crt'].map((name) => readFileSync(pathOf(name), 'utf8'));
  const areFromTheFuture = () =>
    readCertificates().map((pem) => new X509Certificate(pem).validFromDate > new Date());
  const countKept = async (member = 1) => [
    (await cluster().list(trashItems, { member })).length,
    (await cluster().list(snapshots, { member })).length,
  ];
  const untilSays = (reason: string, member = 1) =>
    eventually(reason, 60_000, async () =>
      assert.equal(
        findCondition((await cluster().get(members, 'n1', { member })).status, 'ClockTrusted')?.reason,
        reason,
      ),
    );
  async function restart(days: number) {
    const member = cluster().lab.member(1);
    const clocks = await createMemberClocks(directory);
    await stopMember(member);
    await clocks.set('n1', days * 86_400);
    const environment =
      days === 0 ? {} : { ...clocks.environmentOf('n1'), FAKETIME_FORCE_MONOTONIC_FIX: '0' };
    await startMember(member, [], { environment });
  }
  async function keepSomething(name: string) {
    await muster(`create busybox ${name} --target n1`);
    await muster(`rebuild --force ${name}`);
    await muster(`snapshot ${name} weekly --expiry 7d`);
  }

  it('deletes no expired data after a clock jump that a single member cannot verify', async () => {
    await keepSomething('web');
    await restart(40);
    await untilSays('ClockJumped');
    await elapse(5_000, 'expiry');
    assert.deepEqual(await countKept(), [1, 1]);
  });

  it('accepts the time that the administrator confirms, and reissues certificates that are not yet valid', async () => {
    await restart(4_000);
    await eventually('certificates of that time', 60_000, () => {
      rmSync(pathOf('records/clock.json'), { force: true });
      assert.deepEqual(areFromTheFuture(), [true, true]);
    });
    await restart(0);
    await eventually('certificates of today', 60_000, () =>
      assert.deepEqual(areFromTheFuture(), [false, false]),
    );
    // The member may not have written it again since it was deleted above.
    rmSync(pathOf('records/clock.json'), { force: true });
    await eventually('its kubeconfig', 60_000, async () => {
      await writeContexts(cluster());
      await cluster().kubectl(['get', 'members']);
    });
    await untilSays('ClockTrusted');
  });

  it("uses the majority's time, not the local clock, to expire data and sign certificates", async () => {
    await cluster().lab.up(3);
    await writeContexts(cluster());
    await muster('delete --purge web');
    await muster('trash purge --all --yes');
    await keepSomething('db');
    const certificates = readCertificates();
    await restart(4_000);
    await untilSays('ClockSkewed', 2);
    await elapse(5_000, 'expiry');
    assert.deepEqual([await countKept(2), readCertificates()], [[1, 1], certificates]);
  });
});
