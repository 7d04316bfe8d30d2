import assert from 'node:assert/strict';
import { configMaps } from '../../../src/api/builtin.ts';
import { members } from '../../../src/api/generated/resources.ts';
import { DaemonCluster, runMusterd } from '../../support/members/daemon-cluster.ts';
import { waitUntilFound } from '../../support/wait-until.ts';

const { signal } = new AbortController();

describe('daemon: two members', function () {
  this.timeout(60_000);
  let cluster: DaemonCluster;

  before(async () => {
    cluster = await DaemonCluster.create();
    assert.equal((await cluster.init('n1')).code, 0);
    await cluster.start('n1');
    const token = await waitUntilFound('a token', () => cluster.token('n1', 'n2'), 30_000);
    assert.equal((await cluster.join('n2', token)).code, 0);
    await cluster.start('n2');
    await waitForRoles('n1', { n1: 'voter', n2: 'stand-by' });
  });

  after(async () => {
    await cluster[Symbol.asyncDispose]();
  });

  async function waitForRoles(asked: string, want: Readonly<Record<string, string>>): Promise<void> {
    const clusterApi = cluster.api(asked);
    await waitUntilFound(
      `roles ${JSON.stringify(want)}`,
      async () => {
        const { items } = await clusterApi.list(members, {}, signal);
        const seen = items.map(({ metadata, status }) => [metadata.name, status?.databaseRole]);
        assert.deepEqual(Object.fromEntries(seen), want);
        return true;
      },
      30_000,
    );
  }

  function write(member: string, name: string) {
    const object = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name, namespace: 'default' } };
    return cluster.api(member).apply(configMaps, object, { fieldManager: 'test', isForced: true }, signal);
  }

  it('accepts writes on either member while the other is stopped cleanly', async () => {
    for (const [stopped, left] of [
      ['n1', 'n2'],
      ['n2', 'n1'],
    ] as const) {
      await cluster.leave(stopped);
      const name = `while-${stopped}-is-off`;
      await waitUntilFound(`${left} takes a write`, () => write(left, name));
      await waitForRoles(left, { [stopped]: 'stand-by', [left]: 'voter' });
      await cluster.start(stopped);
      const place = { name, namespace: 'default' };
      const returned = cluster.api(stopped);
      await waitUntilFound(`${stopped} has it`, () => returned.get(configMaps, place, signal));
    }
    await waitForRoles('n2', { n1: 'voter', n2: 'stand-by' });
  });

  it('lists the database members while the daemon is stopped', async () => {
    await cluster.stop('n1');
    const { stdout } = await runMusterd(['cluster', 'list-database', '--data-dir', cluster.dataDir('n1')]);
    await cluster.start('n1');
    assert.match(stdout, /^n1 +127\.0\.0\.1:\d+ +voter /m);
    assert.match(stdout, /^n2 +127\.0\.0\.1:\d+ +stand-by /m);
  });

  it('rejects writes while the voter is lost, and accepts them when it returns', async () => {
    // Unlike leave(), stop() does not transfer the vote.
    await cluster.stop('n1');
    // The error depends on whether n2 has noticed the loss before it forwards the write.
    await assert.rejects(
      write('n2', 'without-voter'),
      /the store is unavailable|the store did not answer|the outcome of the write is not known/,
    );
    await cluster.start('n1');
    await waitUntilFound('n2 takes a write', () => write('n2', 'with-voter'), 30_000);
  });

  it('accepts writes while the stand-by is lost', async () => {
    await cluster.stop('n2');
    await waitUntilFound('n1 takes a write', () => write('n1', 'without-stand-by'), 30_000);
  });
});
