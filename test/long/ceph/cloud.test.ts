import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import path from 'node:path';

import { runCommand } from '../../../scripts/lab/run-command.ts';
import { root } from '../../../scripts/root.ts';
import type { BareHost } from '../../support/bare-hosts/bare-host.ts';
import { BareHosts } from '../../support/bare-hosts/bare-hosts.ts';
import {
  answerServiceQuestions,
  cloudHardware,
  cloudWaitMs,
  diskOf,
  useCloudHosts,
} from '../../support/bare-hosts/cloud-hosts.ts';
import { importBusybox } from '../../support/bare-hosts/form-cluster.ts';
import { restartStuckMonitor } from '../../support/bare-hosts/restart-stuck-monitor.ts';
import { openTerminal } from '../../support/bare-hosts/terminal.ts';
import type { Step } from '../../support/docs/parse-commands.ts';
import { parsePage } from '../../support/docs/parse-page.ts';
import { eventually } from '../../support/eventually.ts';

const page = 'docs/how-to/cloud.md';

describe('long: a cloud set up on fresh Debian 13 hosts, as documented', function () {
  this.timeout(20 * 60_000);
  this.bail(true); // each goes on where the one before it ended
  const lab = new BareHosts('cloud');
  const n1 = lab.host(1);
  const n2 = lab.host(2);
  const n3 = lab.host(3);
  const n4 = lab.host(4);
  const { run, install, ceph, waitFor } = useCloudHosts(lab);
  const sums = new Map<string, string>();
  let writer: string;

  async function readSteps(heading: string): Promise<readonly Step[]> {
    const sections = (await readFile(path.join(root, page), 'utf8')).split(/^## /m);
    return parsePage(page, sections.find((one) => one.startsWith(heading)) ?? '').steps;
  }
  const hostOf = ({ place }: Step): BareHost => lab.host(Number(place?.slice(1) ?? 1));
  async function type(step: Step): Promise<string> {
    const { code, stdout, stderr } = await hostOf(step).try(step.command, { timeoutMs: cloudWaitMs });
    assert.equal(code, step.exitCode ?? 0, `${step.command}\n${stdout}${stderr}`);
    return stdout;
  }

  /** By Ceph's word as well as Muster's; the data is whole, and the instance that writes has never failed to. */
  async function assertHealthy(): Promise<void> {
    await waitFor('healthy cloud', async () => {
      const health = (await ceph('health')).trim();
      const slowMonitor = /slow ops, [^;]*mon\.n(\d)/.exec(health)?.[1];
      if (slowMonitor !== undefined) await restartStuckMonitor(lab.host(Number(slowMonitor)));
      await run('muster cloud status');
      assert.equal(health, 'HEALTH_OK');
    });
    const ask = (script: string) => waitFor('answer', () => run(script)); // the members may be electing
    for (const [name, sum] of sums) assert.equal(await ask(`muster exec ${name} -- md5sum /root/data`), sum);
    assert.equal(await ask('muster exec db -- sh -c "pidof writer || :"'), writer);
    // The gateway goes back to a member that has returned, which costs some packets.
    await eventually('answers', 30_000, () =>
      run('for to in db 198.51.100.1; do muster exec web -- ping -c1 -w3 $to; done'),
    );
  }

  async function addByPreseed(host: BareHost): Promise<void> {
    const [file, ...both] = await readSteps('Add a host');
    const forHost = (text: string): string => text.replaceAll('n4', host.name);
    for (const one of [n1, host]) await run(forHost(file?.command ?? ''), one);
    await Promise.all(both.map((step) => type({ ...step, place: forHost(step.place ?? '') })));
  }

  it('runs instances on Ceph and OVN within ten minutes of the installation, even if setup is interrupted', async () => {
    await run(`mkfs.ext4 -q ${diskOf(n2, 2)}`, n2);
    const startMs = performance.now();
    await Promise.all([n1, n2, n3].map(install));
    const [first, ...others] = await readSteps('Set it up');
    const init = openTerminal(n1, first?.command ?? '');
    await init.answer(/Address at which/);
    await init.answer(/How many more hosts/);
    const [, passphrase] = await init.expect(/Passphrase: ([a-z ]+)\r/);
    for (const step of others) {
      const join = openTerminal(hostOf(step), step.command);
      await join.answer(/Passphrase shown there/, passphrase);
      await join.finish();
    }
    await init.answer(/Set up local storage/, 'yes');
    for (const [index, host] of [n1, n2, n3].entries()) {
      if (index === 0) await init.answer(/Storage driver/);
      await init.answer(/Local disk of/, diskOf(host, 1));
    }
    await init.answer(/Ceph, so that/, 'yes');
    await init.answer(/Disks of n1/, diskOf(n1, 1));
    await init.expect(/listed twice/);
    for (const host of [n1, n2, n3]) {
      await init.answer(/Disks of/, diskOf(host, 2));
      if (host === n2) await init.answer(/contains ext4\. Wipe it/, 'yes');
    }
    await answerServiceQuestions(init);
    await init.expect(/WIPE the ext4/);
    assert.match(await run(`blkid -p ${diskOf(n2, 2)}`, n2), /ext4/);
    await init.answer(/Continue\?/, 'yes');
    await init.expect(/being formatted/);
    await init.interrupt();
    await run('systemctl kill --kill-whom=main --signal=KILL muster', n2);

    const again = openTerminal(n1, first?.command ?? '');
    await again.answer(/How many more hosts/);
    assert.match(await again.finish(), /nothing to add[^]*The cloud is ready/);
    await importBusybox(n1);
    const steps = await readSteps('Use it');
    for (const step of steps.slice(0, -1)) await type(step);
    const seconds = Math.round((performance.now() - startMs) / 1_000);
    console.log(`      from the packages to a ping between two instances: ${seconds} s`);
    assert(seconds < 600);
    assert.match(await run('rbd --conf /var/lib/muster/ceph/ceph.conf namespace ls remote'), /muster-/);
    assert.match(await run('findmnt /var/lib/muster/pools/remote/instances/default_db_*'), /ext4/);

    for (const name of ['web', 'db']) {
      const fill =
        'dd if=/dev/urandom of=/root/data bs=1M count=16 conv=fsync 2>/dev/null; md5sum /root/data';
      sums.set(name, await run(`muster exec ${name} -- sh -c '${fill}'`));
    }
    const script =
      '#!/bin/sh\nwhile dd if=/dev/urandom of=/root/beat bs=4k count=1 conv=fsync; do sleep 1; done\n';
    await n1.run(
      `muster exec db -- sh -c 'cat >/root/writer; chmod +x /root/writer; setsid /root/writer >/dev/null 2>&1 </dev/null &'`,
      { input: script },
    );
    writer = await waitFor('writer', () => run('muster exec db -- pidof writer'));
    await assertHealthy();
    for (const step of steps.slice(-1)) await type(step);
  });

  it('reports a failed disk, and is healthy again after its replacement', async () => {
    const [, device = ''] = await n2.listDisks();
    await runCommand('truncate', ['--size=0', path.join(n2.directory, 'disk-2.img')]);
    await runCommand('losetup', ['--set-capacity', device]);
    await waitFor('word of the disk', async () => {
      // Its host knows first. When Ceph does, it serves nothing of that disk until the others have agreed.
      const { stdout } = await n1.try('muster cloud status');
      assert.match(stdout, /WARN +Ceph .*Degraded data[^]*CephDisk n2-.*its disk is gone/);
    });
    const refused = await n1.try(`muster cloud disk remove n2 ${diskOf(n2, 2)} --yes`);
    assert.match(refused.stderr, /3 copies on different members with a disk, and only 2 would be left/);
    for (const step of await readSteps('Replace a disk')) await type(step);
    await assertHealthy();
  });

  it('starts the instance of a member that dies elsewhere, with its data', async () => {
    await n3.powerOff();
    await waitFor('healed instance', async () => {
      assert.match(await run('muster list web'), /Running.* n[12]\n/);
      assert.equal(await run('muster exec web -- md5sum /root/data'), sums.get('web'));
    });
    assert.match((await n1.try('muster cloud remove n3 --yes')).stderr, /n3 stays: Ceph keeps 3 copies/);
  });

  it('adds a fourth host while the third is down, and then readmits the third', async () => {
    await install(await lab.add(4, cloudHardware));
    await addByPreseed(n4);
    await n3.boot();
    await assertHealthy();
    assert.match(await ceph('osd stat'), /4 osds: 4 up/);
  });

  it('removes a member with a monitor, and leaves its disks empty', async () => {
    for (const step of await readSteps('Remove a host')) await type(step);
    await assertHealthy();
    assert.match(await ceph('mon stat'), /3 mons .*quorum [\d,]+ (?=.*n1)(?=.*n2)(?=.*n4)/);
    await waitFor('clean host', async () => {
      const left = await run(
        `pgrep -a '^ceph-(mon|mgr|mds|osd)' || :; wipefs ${diskOf(n3, 1)} ${diskOf(n3, 2)}`,
        n3,
      );
      assert.equal(left, '');
    });
  });

  it('lets a previously removed host replace a permanently lost member', async () => {
    await n2.powerOff();
    await waitFor('healed instances', async () => {
      assert.match(await run('muster cluster list'), /n2 .*Offline/);
      assert.doesNotMatch(await run('muster list'), / n2\n/);
    });
    await addByPreseed(n3);
    await run('muster cloud remove n2 --yes');
    await assertHealthy();
    assert.match(await ceph('osd stat'), /3 osds: 3 up/);
  });

  it("regains outside connectivity when the uplink's router is replaced", async () => {
    await runCommand('ip', ['-n', lab.hubNamespace, 'link', 'set', 'br1', 'address', '02:00:00:00:01:fd']);
    await eventually('answer', 150_000, () => run('muster exec web -- ping -c1 -w3 198.51.100.1'));
  });
});
