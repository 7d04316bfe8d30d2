import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { readdir, readFile } from 'node:fs/promises';
import { connect } from 'node:net';
import path from 'node:path';

import { musterProgram } from '../../scripts/lab/musterd-program.ts';
import { runCommand } from '../../scripts/lab/run-command.ts';
import { members } from '../../src/api/generated/resources.ts';
import { runMuster } from '../support/clients/run-muster.ts';
import { useTestCluster } from '../support/cluster.ts';
import { eventually } from '../support/eventually.ts';
import { assertAnswers } from '../support/workloads/instances.ts';
import { bootMs, driveMachine, importMachineImage } from '../support/workloads/machines.ts';

/** One real guest, booted once. What takes further boots is in test/long/vms/machines.test.ts. */
describe('cluster: a virtual machine', function () {
  this.timeout(2 * bootMs);
  const cluster = useTestCluster({ name: 'vms', members: 1, prepare: importMachineImage });
  const { patch, sh, until, untilReady, untilTold, untilTrue } = driveMachine(cluster, 'vm');
  const muster = (line: string, input = '') => runMuster(cluster(), line.split(' '), { input });
  const startMuster = (...words: readonly string[]) => {
    const [program, ...first] = musterProgram();
    return spawn(program, [...first, ...words], { env: cluster().kubectlEnv });
  };
  let pid = 0;

  before(async () => {
    await muster('launch guest vm --vm -c limits.memory=256MiB -c environment.COLOUR=blue');
    pid = (await untilReady()).status?.pid ?? 0;
  });

  it('boots under UEFI with its name and an address that answers', async () => {
    assert.equal(await sh('ls -d /sys/firmware/efi; hostname'), '/sys/firmware/efi\nvm');
    await assertAnswers(cluster(), [await untilReady()]);
    assert.match((await cluster().get(members, 'n1')).status?.virtualMachines ?? '', /^(kvm|tcg)$/);
  });

  it('has hardware version 2: its root disk is the first SCSI disk, and its NIC has several queues', async () => {
    assert.equal((await untilReady()).spec.hardwareVersion, 2);
    assert.equal(await sh('awk \'$2 == "/" { print $1 }\' /proc/mounts'), '/dev/sda2');
    const multiqueueBit = 22;
    assert.equal((await sh('cat /sys/class/net/eth0/device/features'))[multiqueueBit], '1');
  });

  it("runs QEMU unprivileged, without access to the host's files or network", async () => {
    assert.match(
      await readFile(`/proc/${pid}/status`, 'utf8'),
      /Uid:\t\d{6,}[^]*CapEff:\t0+\n[^]*NoNewPrivs:\t1\nSeccomp:\t2\nSeccomp_filters:\t[2-9]/,
    );
    assert.deepEqual((await readdir(`/proc/${pid}/root`)).toSorted(), [
      'bin',
      'config.iso',
      'dev',
      'disk',
      'lib',
      'lib64',
      'loader',
      'loader.iso',
      'usr',
    ]);
    assert.doesNotMatch(await readFile(`/proc/${pid}/net/dev`, 'utf8'), /musterbr0/);
  });

  it('runs programs with their streams, exit code, user and terminal', async () => {
    const words = ['exec', '-i', 'vm', '--', 'sh', '-c', 'echo $COLOUR; cat; echo so >&2; exit 9'];
    const { code, stdout, stderr } = await cluster().tryKubectl(words, { input: 'in' });
    assert.deepEqual([code, stdout, stderr.split('\n')[0]], [9, 'blue\nin', 'so']);
    assert.match(await muster('exec vm -t --user 7 -- sh -c tty;id'), /\/dev\/pts\/\d+\s+uid=7/);
  });

  it('copies files both ways', async () => {
    const content = randomBytes(1_000_000).toString('hex');
    await muster('file push - vm/root/big', content);
    assert((await muster('file pull vm/root/big -')) === content);
    await assert.rejects(muster('file pull vm/root/none -'), /no such file/);
  });

  it('has the guest’s own memory in the metrics', async () => {
    const bytes = 1024 * Number(await sh("awk '/MemTotal/ { print $2 }' /proc/meminfo"));
    const line = new RegExp(`^lxd_memory_MemTotal_bytes\\{name="vm".* ${bytes}$`, 'm');
    await eventually('the figure', bootMs, async () =>
      assert.match(await cluster().kubectl(['get', '--raw', '/metrics']), line),
    );
  });

  it('is ready when something inside listens', async () => {
    await patch({ readiness: { port: 80 } });
    await untilTold(/NotListening/);
    await sh('httpd -p 80');
    await untilReady();
    await patch({ readiness: null });
  });

  it('has a serial console with a log, and a screen', async () => {
    using serial = startMuster('console', 'vm');
    let shown = '';
    serial.stdout.on('data', (chunk: Buffer) => (shown += chunk.toString()));
    serial.stdin.write('somebody\r');
    await eventually('the console answers', bootMs, async () => {
      assert.match(shown, /Password/);
      assert.match(await cluster().kubectl(['logs', 'vm']), /vm login:[^]*somebody/);
    });
    serial.stdin.write('\x01q');
    using screen = startMuster('console', 'vm', '--vga');
    const viewer = connect(Number(new URL(String(await once(screen.stdout, 'data'))).port), '127.0.0.1');
    assert.equal(String(await once(viewer, 'data')), 'RFB 003.008\n');
    viewer.write('RFB 003.008\n');
    assert.deepEqual(await once(viewer, 'data'), [Buffer.from([1, 1])]);
    viewer.destroy();
    assert.deepEqual(await once(screen, 'exit'), [0, null]);
  });

  it('cannot send from an address that is not its own', async () => {
    const script = `gateway=$(ip route | awk '/default/ { print $3 }'); other=\${gateway%.*}.254
ip address | grep -q $other/ && other=\${gateway%.*}.253; ip address add $other/32 dev eth0
ping -c1 -W20 $gateway >/dev/null; echo $?; ping -c1 -W1 -I $other $gateway >/dev/null; echo $?
ip address del $other/32 dev eth0`;
    assert.equal(await sh(script), '0\n1');
  });

  it('survives a restart of musterd while paused, and resumes', async () => {
    await patch({ frozen: true });
    await until('is paused', ({ state }) => state === 'Frozen');
    const [member] = await cluster().lab.listMembers();
    assert(member !== undefined);
    await cluster().kill(member);
    await cluster().lab.start(member);
    await eventually('the API is back', bootMs, () => patch({ frozen: false }));
    assert.equal((await until('runs', ({ state }) => state === 'Running')).status?.pid, pid);
    assert.equal(await sh('wc -c </root/big'), '2000000');
  });

  it('hotplugs and unplugs a NIC', async () => {
    await patch({
      devices: { eth1: { type: 'nic', nic: { network: 'musterbr0', isolated: true, queueLength: 77 } } },
    });
    await sh(
      'until ip link set eth1 up; do sleep 0.2; done; udhcpc -q -i eth1 -s /usr/share/udhcpc/default.script',
    );
    await until('has a second address', ({ addresses = [] }) =>
      addresses.some((one) => one.interface === 'eth1'),
    );
    assert.match(
      (await cluster().onHost(cluster().lab.member(1), ['ip', '-d', '-o', 'link'])).stdout,
      /qlen 77.*isolated on/,
    );
    await patch({ devices: { eth1: null } });
    await sh('while [ -e /sys/class/net/eth1 ]; do sleep 0.2; done');
  });

  it('attaches and detaches a block volume and a directory while it runs', async () => {
    await muster('volume create local data size=8MiB --type block');
    await muster('volume create local files');
    await patch({
      devices: {
        data: { type: 'disk', disk: { volume: 'data' } },
        files: { type: 'disk', disk: { volume: 'files', path: '/srv' } },
      },
    });
    await untilTrue('test -b /dev/sdb && grep -q /srv /proc/mounts');
    assert.equal(await sh('tail -c +5 /sys/block/sdb/device/vpd_pg80 >/srv/serial; cat /srv/serial'), 'data');
    await patch({ devices: { data: null, files: null } });
    await untilTrue('[ ! -e /dev/sdb -a ! -e /srv/serial ]');
  });

  it('gets more CPUs, memory and disk while it runs, and reports which changes need a restart', async () => {
    const root = (size: string) => ({ root: { type: 'disk', disk: { path: '/', pool: 'local', size } } });
    const memory = await sh('grep MemTotal /proc/meminfo');
    await patch({ resources: { cpus: 2, memory: '512MiB' }, devices: root('11GiB') });
    // Under emulation Debian 13's kernel keeps no room for more CPUs: it can only show that it was offered one.
    const hasCapacity = (await sh('cat /sys/devices/system/cpu/possible')) !== '0';
    const gotCpu = hasCapacity
      ? 'grep -q 0-1 /sys/devices/system/cpu/online'
      : 'dmesg | grep -q "Unable to map lapic"';
    await sh(`until ${gotCpu} && ! grep -q '${memory}' /proc/meminfo &&
grep -q ${11 * 2 ** 21} /sys/block/sda/size; do sleep 0.5; done`);
    await patch({ devices: root('1GiB') });
    await untilTold(/it has 11264MiB and cannot shrink/);
    await patch({ resources: { cpus: 1 }, devices: root('11GiB') });
    assert.equal((await untilTold(/takes effect at the next start: cpus/)).status?.pid, pid);
  });

  it('refuses unsupported settings by name, and a disk that refers to a host file', async () => {
    await patch({
      devices: { scratch: { type: 'disk', disk: { path: '/s', source: 'tmpfs:', size: '1Mi' } } },
    });
    await untilTold(/not supported for a virtual machine: the disk device ..scratch/);
    await patch({ devices: { scratch: null } });
    const file = path.join(cluster().directory, 'thief.qcow2');
    await runCommand('qemu-img', ['create', '-f', 'qcow2', '-F', 'raw', '-b', '/etc/passwd', file]);
    await assert.rejects(muster(`image import --vm ${file}`), /refers to a backing or data file/);
  });

  it('shuts down by its agent, and leaves nothing', async () => {
    await sh('kill $(cat /run/acpid.pid)');
    await patch({ running: false, boot: { stopSeconds: 3_600 } });
    await until('has stopped', ({ state }) => state === 'Stopped');
    assert.match(await muster('log vm'), /Power down/);
    await muster('delete vm');
    const [member] = await cluster().lab.listMembers();
    assert(member !== undefined);
    assert.deepEqual(await readdir(path.join(member.dataDirectory, 'machines')), []);
    assert.doesNotMatch((await cluster().onHost(member, ['ip', 'link'])).stdout, /: mv/);
    assert(!existsSync(`/proc/${pid}`));
  });
});
