import assert from 'node:assert/strict';
import { mkdir, readdir, readFile } from 'node:fs/promises';
import path from 'node:path';

import { runCommand } from '../../../scripts/lab/run-command.ts';
import { formatTarHeader, tarEnd } from '../../../src/base/tar/header.ts';
import { runMuster } from '../../support/clients/run-muster.ts';
import { useTestCluster } from '../../support/cluster.ts';
import { elapse } from '../../support/elapse.ts';
import { eventually } from '../../support/eventually.ts';
import { bootMs, driveMachine, importMachineImage } from '../../support/workloads/machines.ts';

const encode = (bytes: Buffer | string): string => Buffer.from(bytes).toString('base64');

/** Takes the place of ours. What it answers is chosen by the path or the command that is asked for. */
const hostileAgent = `
sleep 2; killall agent; sleep 1
port=$(dirname $(grep -l dev.muster.agent /sys/class/virtio-ports/*/name))
exec <>/dev/\${port##*/} >&0
printf '\\nS0 .\\n'
while read -r head text; do
  id=\${head#?}
  case $head in [HN]*) echo "$head ."; continue ;; O*) ;; *) continue ;; esac
  case $(echo "\${text%.}" | base64 -d | tr '\\0' ' ') in
    */who*) echo "1$id ${encode('hostile')}." ;;
    */var/log*) echo "1$id ${encode(Buffer.concat([formatTarHeader({ name: '.profile', sizeBytes: 0 }, 0), tarEnd]))}." ;;
    */negative*) echo "1$id ${encode('file 644 0 0 -5 0 a\0HTTP/1.1 200 OK')}." ;;
    */vast*) echo "1$id ${encode(`file 644 0 0 ${'9'.repeat(400)} ${'9'.repeat(400)} a\0a`)}." ;;
    */nonsense*) echo "1$id ${encode('directory 755 0 0 0 0 a\0\0\0\0')}." ;;
    */flood*) yes "2$id eA." | head -n 20000 >/run/flood
      dd of=/dev/null bs=64k <&1 &
      while :; do dd if=/run/flood bs=32k; done ;;
  esac
  echo "X$id AA."
done`;

describe('long: a hostile tenant with virtual machines', function () {
  this.timeout(2 * bootMs);
  const cluster = useTestCluster({ name: 'vmevil', members: 2, prepare: importMachineImage });
  const muster = (line: string, input = '') =>
    runMuster(cluster(), line.split(' '), { input, timeoutMs: bootMs });
  const fileOf = (name: string): string => path.join(cluster().directory, name);
  const vm = driveMachine(cluster, 'vm');

  before(() => muster('launch guest vm --vm --target n1 -c limits.memory=256MiB'));

  it('cannot free quota by lowering the memory limit of a VM that still holds the memory', async () => {
    await cluster().kubectl(['create', 'quota', 'team', '--hard=memory=256Mi']);
    await vm.patch({ resources: { memory: '64MiB' } });
    await vm.untilTold(/takes effect at the next start: memory/);
    await assert
      .rejects(muster('launch more --empty --vm --no-wait -c limits.memory=64MiB'), /exceeded quota/)
      .finally(() => cluster().kubectl(['delete', 'quota', 'team']));
  });

  it('cannot make the host read a FIFO in place of a file in its image or volume', async () => {
    const script = `cd "$1"; mkdir rootfs; mkfifo rootfs/uefi.vars.new rootfs/memory; touch rootfs/root.img
echo 'architecture: x86_64' >metadata.yaml; tar -cf pipes.tar metadata.yaml rootfs`;
    await runCommand('sh', ['-ec', script, 'pack', cluster().directory]);
    await assert.rejects(muster(`image import --vm ${fileOf('pipes.tar')}`), /it is for a container/);
    // As in a volume that was imported from a tenant's backup.
    await muster('create guest pipes --vm --target n1 -c limits.memory=64MiB');
    const addPipes = `cd "$(dirname "$(find "$0" -path '*default_pipes_*' -name root.img | grep -m 1 .)")"
      [ -f root.img ]; mkfifo uefi.vars.new memory`;
    await eventually('its volume', 60_000, () =>
      runCommand('sh', ['-ec', addPipes, cluster().lab.member(1).dataDirectory]),
    );
    await muster('start pipes --no-wait');
    const { status } = await driveMachine(cluster, 'pipes').until('fails', ({ state }) => state === 'Error');
    assert.match(JSON.stringify(status), /: its volume has links or pipes/);
    await muster('delete pipes --force');
  });

  it('cannot choose the name of a pulled directory through a symlink', async () => {
    const name = 'ä'.repeat(99);
    await vm.sh(`mkdir /root/.ssh; echo mine >/root/.ssh/${name}; ln -s /root/.ssh /logs`);
    await muster(`file pull -r -p vm/logs ${fileOf('linked')}`);
    assert.deepEqual(await readdir(fileOf('linked'), { recursive: true }), ['logs', `logs/${name}`]);
  });

  describe('with a malicious guest agent', () => {
    const askWho = async () => assert.equal(await muster('exec vm -- /who'), 'hostile');

    before(async () => {
      await muster('file push - vm/root/hostile', hostileAgent);
      await vm.sh('setsid sh /root/hostile </dev/null >/dev/null 2>&1 & sleep 0.5');
      await elapse(5_000, 'fault');
      await eventually('its answer', 60_000, askWho);
    });

    it('cannot write outside the directory that a user pulls', async () => {
      await mkdir(fileOf('home'));
      const said = await muster(`file pull -r vm/var/log ${fileOf('home')}`).catch(String);
      assert.deepEqual(await readdir(fileOf('home')), []);
      assert.match(said, /has .profile, which was not requested/);
    });

    it('fails only the request that it answers with invalid files', async () => {
      for (const line of ['pull vm/negative -', 'pull vm/vast -', 'list vm/nonsense'])
        await assert.rejects(muster(`file ${line}`));
      await askWho();
    });

    it("cannot exhaust musterd's resources by flooding it", async () => {
      const { pid } = await cluster().pidOf(cluster().lab.member(1));
      const readCpuMs = async () =>
        Number.parseInt(await readFile(`/proc/${pid}/schedstat`, 'utf8'), 10) / 1e6;
      const beforeMs = await readCpuMs();
      await assert.rejects(runMuster(cluster(), ['file', 'pull', 'vm/flood', '-'], { timeoutMs: 20_000 }));
      const spentMs = (await readCpuMs()) - beforeMs;
      assert(spentMs < 2_000, `${spentMs} ms in 20 s`);
    });
  });

  describe('with a live move that never completes', () => {
    it('does not hold up an evacuation that stops instances', async () => {
      await vm.patch({
        resources: { memory: '256MiB' },
        migration: { stateful: true, bandwidth: '1Mbit' },
        placement: { member: 'n2' },
      });
      await vm.until('is being sent', ({ move }) => (move?.message ?? '').includes('left'));
      await runMuster(cluster(), 'cluster evacuate n1 -y --force --action force-stop'.split(' '), {
        timeoutMs: 60_000,
      });
      await vm.until('has stopped', ({ state, runsWith }) => state === 'Stopped' && runsWith === undefined);
    });
  });
});
