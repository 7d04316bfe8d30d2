import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';

import { musterProgram } from '../../../scripts/lab/musterd-program.ts';
import { runCommand, tryCommand } from '../../../scripts/lab/run-command.ts';
import { images, instances, storageVolumes } from '../../../src/api/generated/resources.ts';
import type { Finding } from '../../../src/cli/doctor/finding.ts';
import { buildTestDisk } from '../../../src/cli/doctor/test-guest.ts';
import { runMuster } from '../../support/clients/run-muster.ts';
import { useTestCluster } from '../../support/cluster.ts';
import { eventually } from '../../support/eventually.ts';
import { describeOvf } from '../../support/images/describe-ovf.ts';
import { bootMs } from '../../support/workloads/machines.ts';

describe('long: a minimal test VM', function () {
  this.timeout(2 * bootMs);
  const cluster = useTestCluster({ name: 'tiny', members: 2 });
  const muster = (line: string) => runMuster(cluster(), line.split(' '));
  const file = (name: string) => path.join(cluster().directory, name);
  const sh = (script: string) => runCommand('sh', ['-ec', `cd "$0"; ${script}`, cluster().directory]);

  for (const [flag, firmware] of [
    ['--vm', 'UEFI'],
    ['--bios', 'BIOS'],
  ] as const)
    it(`is booted, moved live and deleted by muster doctor ${flag}`, async () => {
      const [program, ...first] = musterProgram();
      const words = ['doctor', flag, '-o', 'json', '--data-dir', cluster().lab.member(2).dataDirectory];
      const { stdout } = await tryCommand(program, [...first, ...words], {
        env: cluster().kubectlEnv,
        timeoutMs: bootMs,
      });
      const { findings } = JSON.parse(stdout) as { findings: Finding[] };
      const [boot, move, ...others] = findings.filter(({ subject }) => subject.startsWith('VM '));
      assert.match(boot?.message ?? '', new RegExp(`^a ${firmware} guest booted on n2 and used its disk`));
      assert.match(`${move?.state}: ${move?.message}`, /^good: the guest moved to n1/);
      assert.deepEqual([others, await cluster().list(instances)], [[], []]);
      await eventually('no image is left', 30_000, async () =>
        assert.deepEqual(await cluster().list(images), []),
      );
    });

  it('boots from an OVA with a compressed disk, unless that does not match its manifest', async () => {
    await writeFile(file('disk.raw'), buildTestDisk());
    const hardware = '<vmw:Config vmw:key="firmware" vmw:value="efi"/>';
    const parts = {
      file: 'ovf:href="disk.vmdk.gz" ovf:compression="gzip"',
      capacity: 'ovf:capacity="11" ovf:capacityAllocationUnits="byte * 2^30"',
    };
    await writeFile(file('app.ovf'), describeOvf({ ...parts, hardware }));
    await sh(`qemu-img convert -f raw -O vmdk -o subformat=streamOptimized disk.raw disk.vmdk; gzip -k disk.vmdk
      echo "SHA1(disk.vmdk.gz)= $(sha1sum <app.ovf | cut -c 1-40)" >app.mf; tar -cf bad.ova app.ovf disk.vmdk.gz app.mf
      echo "SHA256(disk.vmdk.gz)= $(sha256sum <disk.vmdk.gz | cut -c 1-64)" >app.mf
      iconv -t UTF-16 app.ovf >wide.ovf; echo attributes >._wide.ovf
      tar -cf app.ova ._wide.ovf app.mf disk.vmdk.gz wide.ovf`);
    await assert.rejects(muster(`import ${file('bad.ova')}`), /does not match the checksum/);
    await muster(`import ${file('app.ova')} app`);
    const { spec } = await cluster().get(instances, 'app');
    assert.deepEqual([spec.resources?.cpus, spec.devices?.['root']?.disk?.size], [2, '11264MiB']);
    await muster('start app --no-wait');
    await eventually('the guest counts', bootMs, async () => assert.match(await muster('log app'), /~~~/));
    await muster('delete --force app');
  });

  it('gets the further disks of an OVA as volumes, or is not imported at all', async () => {
    const dataDisks = [{ mib: 4 }, { file: 'ovf:href="data.vmdk"', mib: 3 }];
    await writeFile(file('more.ovf'), describeOvf({ dataDisks }));
    await sh(`head -c 3M /dev/urandom >data.raw; tar -cf short.ova more.ovf disk.vmdk
      qemu-img create -q -f vmdk -o subformat=streamOptimized data.vmdk 2T; tar -cf huge.ova more.ovf disk.vmdk data.vmdk
      qemu-img convert -f raw -O vmdk -o subformat=streamOptimized data.raw data.vmdk
      tar -cf more.ova more.ovf data.vmdk disk.vmdk`);
    await assert.rejects(muster(`import ${file('short.ova')} more`), /lacks its disk data.vmdk/);
    await assert.rejects(muster(`import ${file('huge.ova')} more`), /deleted again.*larger than 1 TiB/s);
    const untilEmpty = () =>
      eventually('nothing is left', 60_000, async () =>
        assert.deepEqual([await cluster().list(instances), await cluster().list(storageVolumes)], [[], []]),
      );
    await untilEmpty();
    const [program, ...first] = musterProgram();
    const interrupted = spawn(program, [...first, 'import', file('more.ova'), 'more'], {
      env: cluster().kubectlEnv,
      stdio: 'ignore',
    });
    const ended = once(interrupted, 'exit');
    await eventually('the VM', 60_000, () => cluster().get(instances, 'more'));
    interrupted.kill('SIGTERM');
    assert.deepEqual(await ended, [1, null]);
    await untilEmpty();
    await muster(`import ${file('more.ova')} more`);
    const { spec } = await cluster().get(instances, 'more');
    assert.deepEqual(
      ['disk2', 'disk3'].map((name) => spec.devices?.[name]?.disk?.volume),
      ['more-disk2', 'more-disk3'],
    );
    await sh(`cmp data.raw ${(await cluster().get(storageVolumes, 'more-disk3')).status?.path}/root.img`);
    await muster('start more --no-wait');
    await eventually('the guest counts', bootMs, async () => assert.match(await muster('log more'), /~~~/));
    await muster('delete --force more');
    await assert.rejects(muster(`import ${file('more.ova')} more`), /volume "more-disk2" already exists/);
  });

  it('accepts an additional raw disk without a partition table, unless its size differs from the declared size', async () => {
    await writeFile(file('raw.ovf'), describeOvf({ dataDisks: [{ file: 'ovf:href="data.raw"', mib: 3 }] }));
    await sh('tar -cf raw.ova raw.ovf disk.vmdk data.raw');
    await muster(`import ${file('raw.ova')} raw`);
    await sh(`cmp data.raw ${(await cluster().get(storageVolumes, 'raw-disk2')).status?.path}/root.img`);
    await sh('truncate -s 2M data.raw; tar -cf raw.ova raw.ovf disk.vmdk data.raw');
    await assert.rejects(muster(`import ${file('raw.ova')} odd`), /data.raw is neither vmdk/);
  });

  it('becomes a block volume from its raw disk', async () => {
    await assert.rejects(muster(`volume import local ${file('disk.vmdk')}`), /qemu-img convert -O raw/);
    await muster(`volume import local ${file('disk.raw')} data`);
    const { spec, status } = await cluster().get(storageVolumes, 'data');
    assert.deepEqual([spec.contentType, spec.size], ['block', '2MiB']);
    await sh(`cmp disk.raw ${status?.path}/root.img`);
  });
});
