import assert from 'node:assert/strict';

import { buildPackages } from '../../../scripts/package/build-packages.ts';
import type { Instance } from '../../../src/api/generated/instance.ts';
import type { Member } from '../../../src/api/generated/member.ts';
import type { Finding } from '../../../src/cli/doctor/finding.ts';
import { eventually } from '../../support/eventually.ts';
import { buildBiosGuestWithLoader } from '../../support/images/loader-images.ts';
import { hostAddress, suite } from '../../support/stock-host/build-disk.ts';
import { stepMs, StockHost } from '../../support/stock-host/stock-host.ts';

// The guests use a BIOS, because OVMF under KVM makes the outer QEMU fail an assertion.
describe(`long: VMs under KVM on an emulated Debian host (${suite})`, function () {
  this.timeout(4 * stepMs);
  const host = new StockHost('kvm');
  const muster = (line: string) => host.muster(line.split(' '));
  const inside = async (script: string) =>
    (await host.muster(['exec', 'vm', '--', 'sh', '-ec', script])).trim();
  const untilInside = (script: string) => eventually(script, stepMs, () => inside(script));
  const read = async () => JSON.parse(await muster('info vm -o json')) as Instance;
  const patch = (target: string, spec: object) =>
    host.kubectl(['patch', target, '--type=merge', '-p', JSON.stringify({ spec })]);
  const readBootId = () => untilInside('cat /proc/sys/kernel/random/boot_id');
  const untilState = (state: string) =>
    eventually(`the VM is ${state}`, stepMs, async () => assert.equal((await read()).status?.state, state));

  before(async () => {
    const { muster: deb } = await buildPackages({ suite, architecture: 'amd64' });
    await host.create('kvm');
    await host.install(deb);
    const preseed = {
      config: { 'core.https_address': `${hostAddress}:8443` },
      cluster: { enabled: true, server_name: 'host1' },
      storage_pools: [{ name: 'local', driver: 'dir' }],
    };
    await host.run('mkdir /srv/granted; muster init --preseed -', JSON.stringify(preseed));
    await host.fetchKubeconfig();
    await patch('cluster/cluster', {
      hostAccess: [{ instances: ['default/*'], paths: ['/srv/granted'] }],
    });
    await eventually('the member reports KVM', stepMs, async () => {
      const member = JSON.parse(await host.kubectl(['get', 'member', 'host1', '-o', 'json'])) as Member;
      assert.equal(member.status?.virtualMachines, 'kvm');
    });
    await muster(`image import --vm ${await buildBiosGuestWithLoader(host.directory)} --alias bios`);
    await muster(
      'launch bios vm --no-wait -c limits.memory=256MiB -c limits.cpu=1 -c security.csm=true -c migration.stateful=true -d root,size=128MiB -d trust,type=tpm',
    );
    await host.kubectl(['wait', '--for=condition=Ready', 'instance/vm', '--timeout=14m']);
  });
  afterEach(async function () {
    if (this.currentTest?.state !== 'failed') return;
    console.log(this.currentTest.err, (await host.readConsole()).slice(-500));
    console.log(await host.run('journalctl -u "muster*" -n 20 -o cat'));
  });
  after(() => host.remove());

  it('boots a guest with an agent, a TPM and 39 of the 48 address bits of the host', async () => {
    assert.match(await host.run('grep "address sizes" /proc/cpuinfo'), /48 bits physical/);
    assert.match(
      await untilInside('dmesg | grep Hypervisor; grep "address sizes" /proc/cpuinfo; ls /dev/tpm0'),
      /Hypervisor detected: KVM\n.*39 bits physical.*\n\/dev\/tpm0/,
    );
  });

  it('passes traffic through vhost-net', async () => {
    const { addresses, pid } = (await read()).status ?? {};
    const address = addresses?.find(({ family }) => family === 'inet')?.address;
    await host.run(`ping -c 1 -W 60 ${address}; ls -l /proc/${pid}/fd | grep /dev/vhost-net`);
  });

  it('resumes after a stateful stop', async () => {
    const bootId = await readBootId();
    await muster('stop vm --stateful --no-wait');
    await untilState('Stopped');
    await muster('start vm --no-wait');
    assert.equal(await readBootId(), bootId);
  });

  it('keeps the guest running while musterd restarts', async () => {
    const bootId = await readBootId();
    await host.run('systemctl restart muster');
    assert.equal(await readBootId(), bootId);
  });

  it('hotplugs a disk, a NIC, a CPU and memory', async () => {
    const bootId = await readBootId();
    await muster('volume create local data size=8MiB --type block');
    await patch('instance/vm', {
      resources: { cpus: 2, memory: '384MiB' },
      devices: {
        data: { type: 'disk', disk: { volume: 'data' } },
        eth1: { type: 'nic', nic: { network: 'musterbr0' } },
      },
    });
    await untilInside('ls /dev/sdb /sys/class/net/eth1 /sys/devices/system/cpu/cpu1');
    await untilInside('[ "$(ls -d /sys/devices/system/memory/memory* | wc -l)" -ge 3 ]');
    assert.equal(await readBootId(), bootId);
  });

  it('shares a directory of the host', async () => {
    await host.run('echo shared >/srv/granted/word');
    await patch('instance/vm', {
      devices: { files: { type: 'disk', disk: { source: '/srv/granted', path: '/files' } } },
    });
    assert.equal(await untilInside('cat /files/word'), 'shared');
  });

  it('passes "muster doctor --bios"', async () => {
    const { findings } = JSON.parse(await host.run('muster doctor --bios -o json || :')) as {
      findings: Finding[];
    };
    assert.match(
      findings.find(({ subject }) => subject === 'VM boot')?.message ?? '',
      /^a BIOS guest booted .* under KVM$/,
    );
  });

  it('causes no AppArmor denial', async () => {
    assert.equal(await host.run(`journalctl -b -k -o cat | grep 'apparmor="DENIED"' || :`), '');
  });

  it('starts the guest with its data after a reboot of the host', async () => {
    await patch('instance/vm', { resources: { cpus: 1 } });
    await inside('echo kept >/word; sync');
    await host.reboot();
    assert.equal(await untilInside('cat /word'), 'kept');
  });
});
