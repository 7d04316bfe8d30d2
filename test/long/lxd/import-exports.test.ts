import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { musterProgram } from '../../../scripts/lab/musterd-program.ts';
import { instances, snapshots, storageVolumes } from '../../../src/api/generated/resources.ts';
import { useTestCluster } from '../../support/cluster.ts';
import { describeOddFiles, writeOddFiles } from '../../support/disks/odd-files.ts';
import { eventually } from '../../support/eventually.ts';
import { furnish, mountBtrfs } from '../../support/old-hosts/furnish.ts';
import { startOldDaemon, type OldDaemon } from '../../support/old-hosts/old-daemon.ts';
import { useImports } from '../../support/workloads/imports.ts';
import { waitUntilReady } from '../../support/workloads/instances.ts';
import { prepareMoves } from '../../support/workloads/moves.ts';

const compressions = ['none', 'gzip', 'bzip2', 'xz', 'lzma', 'zstd', 'squashfs'];

describe('long: importing LXD and Incus export files', function () {
  this.timeout(400_000);
  const cluster = useTestCluster({ name: 'exports', members: 1, prepare: prepareMoves });
  const { muster, attempt, refused, inside, at, sh, findRoot, leavesNothing } = useImports(cluster);
  const listSnapshots = async (name: string) =>
    (await cluster().list(snapshots)).filter(({ spec }) => spec.of.name === name);
  const findVolume = async (name: string): Promise<string> =>
    (await cluster().get(storageVolumes, name)).status?.path ?? assert.fail();

  for (const kind of ['lxd', 'incus'] as const) {
    describe(kind, () => {
      let daemon: OldDaemon;
      let odd = '';
      const old = (line: string): Promise<string> => daemon.client(...line.replaceAll('~', at()).split(' '));
      const onDisk = (...names: readonly string[]): string =>
        path.join(cluster().lab.spec.directory, kind, ...names);
      const snapshot = kind === 'lxd' ? 'snapshot' : 'snapshot create';
      const write = (note: string) =>
        daemon.client('exec', 'Web', '--', 'sh', '-c', `echo ${note} | tee /note >/srv/note`);

      before(async () => {
        await mountBtrfs(onDisk());
        daemon = await startOldDaemon(kind, cluster().lab.member(1));
        await furnish([daemon], kind === 'lxd' ? '10.200.0.1/24' : '10.201.0.1/24');
        await old(`storage create tree btrfs source=${onDisk('pool')}`);
        await old('storage volume create tree data');
        await old(
          'init busybox Web --storage tree -c limits.memory=200MiB -c user.team=blue -c limits.kernel.nofile=4096',
        );
        await old('storage volume attach tree data Web /srv');
        const volume = onDisk('pool/custom/default_data');
        for (const directory of [onDisk('pool/containers/Web/rootfs'), volume])
          await writeOddFiles(directory);
        odd = await describeOddFiles(volume);
        await old('start Web');
        await write('first');
        await old(`${snapshot} Web Before_It`);
        await old(`storage volume ${snapshot} tree data early`);
        await write('second');
        await old('stop Web --force');
        await old('storage volume detach tree data Web');
        await old('export Web ~/web.tar --compression none');
      });
      after(() => daemon.stop());

      const assertWhole = async (name: string): Promise<void> => {
        assert.equal(await describeOddFiles(await findRoot(name)), odd);
        assert.deepEqual(
          (await listSnapshots(name)).map(({ metadata }) => metadata.name),
          [`${name}.before-it`],
        );
        await muster(`start ${name}`);
        assert.equal(await inside(name, 'cat /note'), 'second');
        await muster(`stop ${name} --force`);
        await muster(`restore ${name} before-it`);
        assert.equal(await readFile(path.join(await findRoot(name), 'note'), 'utf8'), 'first\n');
      };

      it('prints what it would create, and the settings that have no counterpart', () =>
        leavesNothing(async (env) => {
          const { stdout, stderr } = await attempt('import ~/web.tar --dry-run', '', env);
          assert.match(stdout, /kind: Instance\nmetadata:\n {2}name: web\n.*memory: 200Mi.*pool: local/s);
          assert.match(stderr, /Not supported: limits.kernel.nofile\n/);
          assert.match(stderr, /NIC eth0 was on \w+br0, and is now on musterbr0/);
          await refused(
            'import ~/web.tar --no-profiles',
            /"(tree|\w+br0)" does not exist here.*--(storage|network)/,
          );
          await refused('volume import fast ~/web.tar', /contains an instance/);
        }));

      it('imports a container with its files, settings, MAC address and snapshot', async () => {
        await muster('import ~/web.tar --storage fast');
        await assertWhole('web');
        await muster('start web');
        const mac = await old('config get Web volatile.eth0.hwaddr');
        assert.equal(await inside('web', 'cat /sys/class/net/eth0/address'), mac.trim());
        const { spec } = await cluster().get(instances, 'web');
        assert.deepEqual([spec.resources, spec.config], [{ memory: '200Mi' }, { 'user.team': 'blue' }]);
        await refused('import ~/web.tar', /already exists/);
        await muster('delete web --force');
      });

      it('imports a container exported with --optimized-storage, including a nested subvolume', async () => {
        const nested = onDisk('pool/containers/Web/rootfs/tmp/in-ner');
        await sh(`btrfs subvolume create ${nested}; echo nested >${nested}/note`);
        await old('export Web ~/streams --optimized-storage');
        await sh(`btrfs subvolume delete ${nested}`);
        await leavesNothing(async (env) => {
          await muster('import ~/streams web --storage fast', '', env);
          assert.equal(
            await readFile(path.join(await findRoot('web'), 'tmp/in-ner/note'), 'utf8'),
            'nested\n',
          );
          await assertWhole('web');
          await muster('delete web --force');
          await sh(`mkdir parts; tar -xf streams -C parts; truncate -s 9000 parts/backup/container.bin
            tar -cf streams -C parts --transform=s,^./,, backup/index.yaml $(cd parts; find backup -type f ! -name index.yaml); rm -r parts`);
          assert.match((await attempt('import ~/streams', '', env)).stderr, /cannot import .*ERROR/);
        });
      });

      for (const [flag, name] of [
        ['', `${kind}-plain`],
        [' --optimized-storage', `${kind}-streams`],
      ]) {
        it(`imports a volume with shifted file owners, and a block volume${flag}`, async () => {
          await old(`storage volume export tree data ~/data${flag}`);
          await muster(`volume import fast ~/data ${name}`);
          assert.equal(await describeOddFiles(await findVolume(`${name}`)), odd);
          await muster(`volume restore fast ${name} early`);
          assert.equal(await readFile(path.join(await findVolume(`${name}`), 'note'), 'utf8'), 'first\n');

          await old(`storage volume create tree ${name}-raw size=16MiB --type=block`);
          const disk = onDisk(`pool/custom/default_${name}-raw/root.img`);
          await sh(`echo data | dd of=${disk} bs=1M seek=9 conv=notrunc status=none`);
          await old(`storage volume ${snapshot} tree ${name}-raw early`);
          await old(`storage volume export tree ${name}-raw ~/raw${flag}`);
          assert.match(await muster('volume import local ~/raw'), /with 1 snapshots/);
          await sh(`cmp ${disk} ${await findVolume(`${name}-raw`)}/root.img`);
          await refused('import ~/raw', /contains a volume/);
        });
      }

      describe('compressed export files', () => {
        // A squashfs holds no ACLs, and neither program writes one of files that have them.
        before(async () => {
          await old('delete Web');
          await old('init busybox small');
          await old('file push /etc/debian_version small/note');
          await old(`${snapshot} small once`);
        });
        for (const compression of kind === 'incus' ? [...compressions, 'lz4'] : compressions) {
          it(`imports a file compressed with ${compression}, and imports nothing if the file is corrupt`, async () => {
            // Later releases of Incus than Debian's pipe the archive through lz4 themselves.
            await old(`export small ~/small --compression ${compression === 'lz4' ? 'none' : compression}`);
            if (compression === 'lz4') await sh('lz4 <small >packed; mv packed small');
            await leavesNothing(async (env) => {
              await sh(`size=$(stat -c %s small); head -c $((size * 9 / 10)) small >cut
                cp small torn; head -c 2000 /dev/zero | tr '\\0' x | dd of=torn bs=1 seek=$((size / 2)) conv=notrunc status=none`);
              // A plain tar has no checksum of its files.
              for (const file of compression === 'none' ? ['cut'] : ['cut', 'torn']) {
                const { code, stderr } = await attempt(`import ~/${file}`, '', env);
                assert.match(stderr, /muster: cannot import /);
                assert.notEqual(code, 0);
              }
            });
            assert.match(await muster('import ~/small'), /small imported with 1 snapshots/);
            const root = await findRoot('small', 'local');
            await sh(`cmp /etc/debian_version ${root}/note; cmp /bin/busybox ${root}/bin/busybox`);
            await muster('delete small');
          });
        }
      });

      it('finishes with its snapshots after Ctrl-C, once the upload is complete', async () => {
        const [program, ...words] = musterProgram();
        const child = spawn(program, [...words, 'import', at('web.tar'), 'halted'], {
          env: cluster().kubectlEnv,
        });
        const ended = once(child, 'close');
        await eventually('the instance', 60_000, () => cluster().get(instances, 'halted'));
        child.kill('SIGINT');
        await ended;
        await waitUntilReady(cluster(), ['halted']);
        await cluster().kubectl([
          'wait',
          '--for=condition=Ready',
          '--timeout=60s',
          'snapshots',
          '--field-selector=spec.of.name=halted',
        ]);
        await muster('delete halted');
      });
    });
  }
});
