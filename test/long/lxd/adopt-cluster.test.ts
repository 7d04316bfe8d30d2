import assert from 'node:assert/strict';
import { ensureMemberNetwork } from '../../../scripts/lab/host-network.ts';
import { instances, members } from '../../../src/api/generated/resources.ts';
import { usePrompt } from '../../support/clients/prompt.ts';
import { useTestCluster } from '../../support/cluster.ts';
import { elapse } from '../../support/elapse.ts';
import { readNic, useAdopt } from '../../support/old-hosts/adopt-prompt.ts';
import { furnish } from '../../support/old-hosts/furnish.ts';
import { startLxdCluster, type LxdCluster } from '../../support/old-hosts/lxd-cluster.ts';
import type { OldDaemon } from '../../support/old-hosts/old-daemon.ts';

const numbers = [1, 2, 3];

describe('long: adopting an LXD cluster into Muster', function () {
  this.timeout(900_000);
  const held: { old?: LxdCluster } = {};
  after(() => held.old?.[Symbol.asyncDispose]());
  const cluster = useTestCluster({ name: 'adclust', members: 1 });
  const { muster, inside } = usePrompt(cluster);
  const daemon = (number: number): OldDaemon =>
    held.old?.daemons[number - 1] ?? assert.fail('it has not started');
  const on = (number: number) => useAdopt(cluster, () => daemon(number));
  const nics = new Map<number, { mac: string; address: string }>();
  const readPage = async (number: number): Promise<string> =>
    (
      await cluster().onHost(daemon(number).host, [
        'busybox',
        'wget',
        '-qO-',
        `http://${nics.get(number)?.address ?? ''}/`,
      ])
    ).stdout.trim();

  before(async () => {
    const { lab } = cluster();
    const hosts = numbers.map((number) => lab.member(number));
    for (const host of hosts) await ensureMemberNetwork(lab.spec, host);
    held.old = await startLxdCluster(hosts);
    await furnish(held.old.daemons);
    const { lxc, insideOld } = on(1);
    await lxc('cluster group create front');
    await lxc('cluster group assign n2 default,front');
    for (const number of numbers) {
      // Each member has a volume of this name.
      await lxc(`storage volume create default pages --target n${number}`);
      await lxc(`init busybox web${number} --target n${number}`);
      await lxc(`storage volume attach default pages web${number} pages /www`);
      await lxc(`start web${number}`);
      await insideOld(
        `web${number}`,
        `echo page ${number} > /www/index.html; echo '::respawn:/bin/httpd -f -h /www' >> /etc/inittab; kill -HUP 1`,
      );
      nics.set(number, await readNic((script) => insideOld(`web${number}`, script)));
    }
  });

  it('does not adopt an instance that is on another host', () =>
    on(1).refused('take web2', /is on n2; run this command there/));

  for (const number of numbers) {
    it(`takes host ${number} over, while the instances of the others and both APIs answer`, async () => {
      const over = new AbortController();
      const watching = (async () => {
        while (!over.signal.aborted) {
          await elapse(300, 'pacing');
          for (const other of numbers.filter((one) => one !== number))
            assert.equal(await readPage(other), `page ${other}`);
          assert.equal((await on(3).lxc('list -c n -f csv')).split('\n').length, 3);
          await cluster().list(instances);
        }
      })();
      const take = async (): Promise<void> => {
        if (number > 1) await cluster().lab.add(daemon(number).host, daemon(1).host);
        await on(number).adopt('take --all');
      };
      await Promise.all([watching, take().finally(() => over.abort())]);
      assert.deepEqual(await readNic((script) => inside(`web${number}`, script)), nics.get(number));
      assert.equal(await readPage(number), `page ${number}`);
      assert.equal((await cluster().get(instances, `web${number}`)).status?.member, `n${number}`);
    });
  }

  it('takes the bridge over on all hosts, and continues without LXD', async () => {
    await on(2).adopt('network lxdbr0');
    for (const number of numbers) await on(number).adopt('confirm --all');
    await held.old?.[Symbol.asyncDispose]();
    for (const number of numbers) {
      assert.deepEqual(await readNic((script) => inside(`web${number}`, script)), nics.get(number));
      assert.equal(await readPage(number), `page ${number}`);
    }
    assert.deepEqual((await cluster().get(members, 'n2')).spec.groups, ['default', 'front']);
    await muster('move web1 --target n3');
    assert.equal(await inside('web1', 'cat /www/index.html'), 'page 1');
  });
});
