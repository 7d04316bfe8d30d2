// What the defaults of 0.6.0 left open, and how the changelog's steps close it.
import assert from 'node:assert/strict';
import { mkdir } from 'node:fs/promises';
import path from 'node:path';

import { instanceSets, storageVolumes } from '../../../src/api/generated/resources.ts';
import { tryMuster } from '../clients/run-muster.ts';
import type { TestCluster } from '../cluster.ts';
import { eventually } from '../eventually.ts';
import type { Muster } from './stored-work.ts';

const serve = `mkdir -p /www/cgi-bin; cd /www
  printf '#!/bin/sh\\necho; echo $REMOTE_ADDR\\n' >cgi-bin/who; chmod +x cgi-bin/who
  httpd -p 0.0.0.0:80`;
// /dev/zero's numbers, so that reading the node harms nothing.
const fill = 'echo kept >/note; chown 33:44 /note; mknod -m 666 /node c 1 5';

/** Each step takes the `muster` of the release that runs. `isImitated` if this release stands in for the previous one. */
export function useUnsafeDefaults(cluster: () => TestCluster, muster: Muster, isImitated: () => boolean) {
  const place = (): string => path.join(cluster().directory, 'plain');
  const inside = (name: string, script: string) => muster(`exec ${name} -- sh -c`, script);
  const readIds = async (name: string) =>
    (await inside(name, 'cat /proc/self/uid_map')).trim().split(/\s+/).map(Number);
  const expectClient = (address: string) =>
    eventually(`a client from ${address}`, 30_000, async () => {
      const host = cluster().lab.member(1).address.split(':')[0];
      const fetch = ['busybox', 'wget', '-qO-', `http://${host}:8080/cgi-bin/who`];
      assert.equal((await cluster().onHost(cluster().lab.member(2), fetch)).stdout, `${address}\n`);
    });
  const expectWhole = async (name: string) =>
    assert.equal(await inside(name, 'cat /note; stat -c %u:%g /note /bin'), 'kept\n33:44\n0:0\n');

  async function expectConfined(): Promise<void> {
    const [, base, count] = await readIds('former');
    const [, other] = await readIds('published');
    assert.deepEqual([count, base === other], [65_536, false]);
    await assert.rejects(inside('former', 'head -c 1 /node'), /denied|not permitted|No such/);
    await expectWhole('former');
  }

  async function createData(): Promise<void> {
    await muster('volume create local common --target n1', ...(isImitated() ? ['security.shared=true'] : []));
    for (const name of ['published', 'former']) await muster(`volume attach local common ${name} /common`);
    const { apiVersion, kind } = instanceSets;
    const spec = { replicas: 1, template: { spec: { image: 'busybox' } } };
    await cluster().apply({ apiVersion, kind, metadata: { name: 'ledger' }, spec });
    await muster('rollout status ledger');
    await inside('ledger-0', 'echo kept >/note');
    await cluster().kubectl(['patch', 'cluster/cluster', '--type=merge', '-p', '{"spec":{"trash":null}}']);
    await muster('volume create local doomed --target n1');
    await muster('launch busybox mixed --target n1 -v own:/own');
    await muster('snapshot mixed monday', ...(isImitated() ? ['--without-volumes'] : []));
    if (!isImitated()) await requestRebuild('first');
    await inside('mixed', 'echo kept >/note');
  }

  async function requestRebuild(rebuild: string): Promise<void> {
    const patch = JSON.stringify({ spec: { rebuild } });
    await cluster().kubectl(['patch', 'instance/mixed', '--type=merge', '-p', patch]);
    await cluster().kubectl(['wait', 'instance/mixed', `--for=jsonpath={.status.rebuilt}=${rebuild}`]);
    await cluster().kubectl(['wait', 'instance/mixed', '--for=condition=Ready']);
  }

  async function expectDataKept(): Promise<void> {
    const patch = JSON.stringify({ spec: { template: { metadata: { labels: { team: 'shop' } } } } });
    await cluster().kubectl(['patch', 'instanceset/ledger', '--type=merge', '-p', patch]);
    await muster('rollout status ledger');
    assert.equal(await inside('ledger-0', 'cat /note'), 'kept\n');
    assert.equal((await cluster().get(storageVolumes, 'common')).spec.shared, true);
    await assert.rejects(requestRebuild('second'), /no longer has an effect/);
    await assert.rejects(muster('restore mixed monday'), /--without-volumes/);
    assert.equal(await inside('mixed', 'cat /note'), 'kept\n');
    await muster('volume delete local doomed');
    await muster('trash restore --volume doomed');
    // After a downgrade, the previous release has no trash without it.
    await cluster().kubectl([
      'patch',
      'cluster/cluster',
      '--type=merge',
      '-p',
      '{"spec":{"trash":{"retentionHours":24}}}',
    ]);
  }

  return {
    async create(): Promise<void> {
      await muster('cluster grant default/published addresses=tcp:0.0.0.0:8080');
      await muster('launch busybox published --target n1 --publish 8080:80');
      await inside('published', serve);
      await muster('cluster grant default/former privileged=true');
      await muster('launch busybox former --target n1 -c security.privileged=true');
      await inside('former', fill);
      await muster('stop former --force');
      await muster('config unset former security.privileged');
      const revocation = JSON.stringify([{ op: 'remove', path: '/spec/hostAccess/1' }]);
      await cluster().kubectl(['patch', 'cluster/cluster', '--type=json', '-p', revocation]);
      await muster('start former');
      await createData();
      await mkdir(place());
      await muster(
        `backup create plain ${place()} --member n1`,
        ...(isImitated() ? ['--encryption=none'] : []),
      );
      await muster('backup run plain');
      if (isImitated()) return;
      await expectClient('127.0.0.1');
      assert((await readIds('former'))[2] > 65_536);
    },

    async closeAfterUpgrade(): Promise<void> {
      await expectClient('192.0.0.7');
      const { stdout } = await tryMuster(cluster(), ['doctor']);
      if (!isImitated()) assert.match(stdout, /backup set plain --key-file/);
      await muster('restart former --force');
      await expectConfined();
      await expectDataKept();
      await muster('backup run plain');
    },

    async checkAfterDowngrade(): Promise<void> {
      await muster('restart former --force');
      await expectWhole('former');
    },

    async chooseKey(): Promise<void> {
      if (!isImitated()) await assert.rejects(muster('cluster upgrade --finish'), /plain/);
      await muster(`backup set plain --key-file ${place()}.key`);
      await muster(`backup restore ${place()} --instance former --as earlier`);
      await muster('start earlier');
      await expectWhole('earlier');
    },

    async checkAfterFinish(): Promise<void> {
      await expectClient('192.0.0.7');
      // The previous release has started it last.
      await muster('restart former --force');
      await expectConfined();
      await muster('backup run plain');
      await assert.rejects(muster(`backup items ${place()}`), /key/);
      assert.match(await muster(`backup items ${place()} --key-file ${place()}.key`), /former/);
    },
  };
}
