import assert from 'node:assert/strict';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { writeGuestKernel } from '../../../scripts/lab/guest-kernel.ts';
import { runCommand } from '../../../scripts/lab/run-command.ts';

const build = join(import.meta.dirname, '../../../build');
const limitMs = 600_000;
const modules = ['virtio_pci', '9pnet_virtio', '9p', 'i6300esb'];

/** An instance is a sleep in its cgroup here, and the watchdog has five seconds. */
const prologue = `
mount -t 9p -o ro,trans=virtio,cache=loose host /root
cd /root; mount --bind /dev dev; mount -t proc proc proc; mount -t tmpfs run run
mkdir run/leases /cgroup /freezer; mount -t cgroup2 cgroup /cgroup; mount -t cgroup -o freezer cgroup /freezer
mkdir -p /cgroup/muster/a/web/payload /cgroup/muster/a/web/monitor /freezer/stuck
cd run/leases
guard() {
  sleep 9999 & web=$!; echo $web >/cgroup/muster/a/web/payload/cgroup.procs
  echo 9999 >web; echo /dev/watchdog >.watchdog
  chroot /root ${build}/muster-guard /run/leases muster/a 5 test
  until grep -qs armed .report; do sleep 1; done; echo step:armed
}`;

/** In a guest, with QEMU's watchdog NIC: no test may open the watchdog of the machine that it runs on. Answers the steps that were reached. */
async function boot(steps: string): Promise<readonly string[]> {
  const work = await mkdtemp(join(build, 'watchdog-'));
  try {
    await writeGuestKernel(work, {
      flavour: 'amd64',
      modules,
      script: `${prologue}${steps}; sleep 30; echo step:survived; poweroff -f`,
    });
    const args = [
      ...['-m', '256', '-nodefaults', '-display', 'none', '-no-reboot', '-device', 'i6300esb'],
      ...['-kernel', `${work}/vmlinuz`, '-initrd', `${work}/initrd`, '-serial', `file:${work}/log`],
      ...['-append', 'console=ttyS0 quiet panic=-1 no_timer_check mitigations=off'],
      ...['-virtfs', 'local,path=/,mount_tag=host,security_model=none,readonly=on,multidevs=remap'],
    ];
    await runCommand('qemu-system-x86_64', args, { timeoutMs: limitMs });
    const log = await readFile(join(work, 'log'), 'utf8');
    assert.doesNotMatch(log, /Kernel panic/);
    return log.match(/(?<=step:)\w+/g) ?? [];
  } finally {
    await rm(work, { recursive: true, force: true });
  }
}

describe('long: the lease guard process with a watchdog device', function () {
  this.timeout(limitMs + 60_000);

  it('does not reset the host when a lease ends, and resets it when the guard dies', async () => {
    const steps = await boot(`
guard; echo 0 >web; wait $web; sleep 8; echo step:killed
rm web .watchdog; sleep 8; echo step:disarmed
guard; kill -9 $(pidof muster-guard)`);
    assert.deepEqual(steps, ['armed', 'killed', 'disarmed', 'armed']);
  });

  it('resets the host when an instance cannot be killed', async () => {
    const steps = await boot(`
guard; echo $web >/freezer/stuck/cgroup.procs; echo FROZEN >/freezer/stuck/freezer.state
sleep 8; echo step:stuck; echo 0 >web`);
    assert.deepEqual(steps, ['armed', 'stuck']);
  });

  it('finds an init that hides in a cgroup too deep for Debian’s kernel to name', async () => {
    const steps = await boot(`
echo $$ >/cgroup/muster/a/web/monitor/cgroup.procs; guard
mount --bind /cgroup /root/mnt
chroot /root /usr/bin/perl -e 'chdir "/mnt/muster/a/web/payload"; $n = "x" x 250; mkdir $n and chdir $n or die for 1..20;
  open F, ">cgroup.procs"; print F $ARGV[0]; close F or die' $web && echo step:hidden
echo 0 >web; timeout 20 sh -c "while kill -0 $web; do sleep 1; done" && echo step:killed; poweroff -f`);
    assert.deepEqual(steps, ['armed', 'hidden', 'killed']);
  });
});
