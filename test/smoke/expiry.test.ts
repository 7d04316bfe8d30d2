import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { events } from '../../src/api/builtin.ts';
import { findCondition } from '../../src/api/conditions.ts';
import { formatTimestamp } from '../../src/api/formats/timestamp.ts';
import { instances, trashItems } from '../../src/api/generated/resources.ts';
import { usePrompt } from '../support/clients/prompt.ts';
import { clusterTimeoutMs, useTestCluster } from '../support/cluster.ts';
import { eventually } from '../support/eventually.ts';
import { applyImage, buildInstance, waitUntilReady } from '../support/workloads/instances.ts';

describe('smoke: instances that clean up after themselves', function () {
  this.timeout(clusterTimeoutMs);
  const cluster = useTestCluster({ name: 'expiry', members: 1, prepare: applyImage });
  const { attempt, muster, refused } = usePrompt(cluster);
  const find = async (name: string) =>
    (await cluster().list(instances)).find(({ metadata }) => metadata.name === name);
  const untilGone = (name: string) =>
    eventually(`the end of ${name}`, 90_000, async () => assert.equal(await find(name), undefined));
  const inSeconds = (seconds: number) => formatTimestamp(Date.now() + seconds * 1_000);
  const expire = (name: string, expiresAt: string) =>
    cluster().kubectl([
      'patch',
      'instance',
      name,
      '--type=merge',
      '-p',
      JSON.stringify({ spec: { expiresAt } }),
    ]);
  const listTrash = async () => (await cluster().list(trashItems)).map(({ spec }) => spec.of.name);
  const listEvents = async (name: string, reason: string) =>
    (await cluster().list(events)).filter((one) => one.involvedObject.name === name && one.reason === reason);
  async function send(verb: string, object: object): Promise<void> {
    const file = path.join(cluster().directory, 'object.json');
    await writeFile(file, JSON.stringify(object));
    await cluster().kubectl([...verb.split(' '), '-f', file]);
  }

  it('deletes an expired instance into the trash, and neither a copy nor a restore inherits the time', async () => {
    await muster('launch busybox web --expires-in 1h');
    assert.equal(
      Math.round((Date.parse((await find('web'))?.spec.expiresAt ?? '') - Date.now()) / 600_000),
      6,
    );
    await muster('copy web twin');
    await expire('web', inSeconds(1));
    await untilGone('web');
    await eventually('the item', 30_000, async () => assert.deepEqual(await listTrash(), ['web']));
    await muster('trash restore --instance web');
    for (const name of ['web', 'twin']) assert.deepEqual((await find(name))?.spec.expiresAt, undefined);
  });

  it('keeps the time through a rename', async () => {
    const time = inSeconds(3_600);
    await expire('twin', time);
    await muster('rename twin other');
    assert.equal((await find('other'))?.spec.expiresAt, time);
  });

  it('keeps a protected instance, and says so', async () => {
    await muster('config set other security.protection.delete=true');
    await expire('other', inSeconds(-1));
    await eventually('the warning', 30_000, async () =>
      assert.equal((await listEvents('other', 'NotDeleted')).length, 1),
    );
    await muster('config unset other security.protection.delete');
    await untilGone('other');
  });

  it('does not start what a manifest creates again after its expiry, until it has a later one', async () => {
    const declare = (expiresAt: string) =>
      send('apply --server-side', { ...buildInstance('preview'), spec: { image: 'busybox', expiresAt } });
    const time = inSeconds(4);
    await declare(time);
    await untilGone('preview');
    await declare(time);
    await eventually('the reason', 30_000, async () => {
      const { status } = (await find('preview')) ?? {};
      assert.deepEqual(
        [findCondition(status, 'Ready')?.reason, status?.member],
        ['CreatedExpired', undefined],
      );
    });
    await refused('start preview', /because it expired at .* set a later spec.expiresAt/);
    await declare(inSeconds(3_600));
    await waitUntilReady(cluster(), ['preview']);
    await assert.rejects(
      send('create', { ...buildInstance('late'), spec: { image: 'busybox', expiresAt: time } }),
      /is in the past/,
    );
  });

  it('skips the trash where the namespace has opted out', async () => {
    await cluster().kubectl(['annotate', 'namespace', 'default', 'muster.dev/skip-trash=true']);
    await muster('delete --force web');
    await untilGone('web');
    assert(!(await listTrash()).includes('web'));
  });

  it('lets only those opt out who may purge', async () => {
    await cluster().kubectl(['create', 'namespace', 'blue']);
    await cluster().kubectl(['create', 'clusterrole', 'namer', '--verb=get,patch', '--resource=namespaces']);
    await cluster().kubectl(['create', 'clusterrolebinding', 'namer', '--clusterrole=namer', '--user=ann']);
    await assert.rejects(
      cluster().kubectl(['annotate', 'namespace', 'blue', 'muster.dev/skip-trash=true', '--as=ann']),
      /cannot delete resource "trashitems"/,
    );
  });

  it('leaves one Event about how an ephemeral instance has ended', async () => {
    await muster('launch busybox stopped --ephemeral');
    await muster('stop --force stopped');
    await attempt('launch busybox timeout --ephemeral --expires-in 3s --no-wait');
    for (const [name, action] of [
      ['stopped', 'Stopped'],
      ['timeout', 'Expired'],
    ] as const) {
      await untilGone(name);
      assert.deepEqual(
        (await listEvents(name, 'Ended')).map((one) => one.action),
        [action],
      );
    }
  });

  it("gives a new instance the Restriction's lifetime, and refuses a longer one", async () => {
    const { apiVersion } = instances;
    await muster('delete --force preview');
    await send('create', {
      apiVersion,
      kind: 'Restriction',
      metadata: { name: 'default' },
      spec: { maxLifetimeSeconds: 600 },
    });
    await muster('create busybox brief');
    assert(Date.parse((await find('brief'))?.spec.expiresAt ?? '') <= Date.now() + 610_000);
    await refused('create busybox long --expires-in 1h', /maxLifetimeSeconds is 600/);
    await refused('config set brief security.protection.delete=true', /maxLifetimeSeconds/);
    await assert.rejects(expire('brief', inSeconds(3_600)), /maxLifetimeSeconds/);
  });
});
