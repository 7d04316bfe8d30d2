import assert from 'node:assert/strict';
import { readOsdLabel, wipeDisk } from '../../src/hostagent/storage/block-devices.ts';
import { listDisks } from '../../src/hostagent/host/read-resources.ts';
import type { PoolRef, StorageDriver } from '../../src/hostagent/storage/driver.ts';
import { refuseLockedPool } from '../../src/hostagent/storage/locked-pool.ts';
import { received, runInVolume, sent, transferOnce } from '../support/contracts/transfer-contract.ts';
import { blankDisks, uidOf, useGuestHost } from '../support/guest/guest-host.ts';
import { installZfs, zfsOf } from '../support/guest/zfs-host.ts';

const { signal } = new AbortController();
const guest = useGuestHost();
const { run } = guest;
const [first, second] = blankDisks;
const mapped = '/dev/mapper/vault';
const encryption = () => guest.host.encryption ?? assert.fail();

async function createPool(
  driver: StorageDriver,
  name: string,
  source: string,
  settings: PoolRef['settings'] = {},
) {
  const pool = { name, uid: uidOf(name), source, settings };
  await driver.apply(pool, { action: 'createPool' }, signal);
  const read = async () => encryption().read((await driver.measure(pool, signal)).storedOn ?? [], signal);
  return { driver, pool, read, remove: () => driver.apply(pool, { action: 'deletePool' }, signal) };
}

before(() => {
  installZfs(guest);
  run(`modprobe -a loop btrfs dm-crypt xts; head -c 32 /dev/urandom >/tmp/key
    cryptsetup luksFormat -q --pbkdf pbkdf2 --pbkdf-force-iterations 1000 ${first} /tmp/key
    echo 'vault ${first} none noauto' >/etc/crypttab; echo '${mapped} /srv/vault ext4 noauto' >/etc/fstab`);
});

describe('LUKS', () => {
  it('reports a pool as locked until its device is opened or its directory is mounted', async () => {
    const check = (source: string) => refuseLockedPool(encryption(), { name: 'p', uid: '', source }, signal);
    for (const source of [mapped, '/srv/vault/pool'])
      await assert.rejects(check(source), /pool p is locked: the encrypted volume vault is not open/);
    await check('/srv/vault-2');
    run(
      `cryptsetup open --key-file /tmp/key ${first} vault; dd if=/dev/zero of=${mapped} bs=4M count=1 conv=fsync status=none`,
    );
    await check(mapped);
    await assert.rejects(check('/srv/vault/pool'), /not yet mounted/);
  });

  for (const name of ['btrfs', 'lvm', 'zfs'])
    it(`encrypts a ${name} pool, unlike a plain disk`, async () => {
      const driver = Object.values(guest.host.storage).find((one) => one.name === name) ?? assert.fail();
      for (const [source, expected] of [
        [mapped, 'Encrypted'],
        // Without udev, ZFS cannot partition a whole disk.
        [name === 'zfs' ? '/tmp/plain.img' : second, 'Plain'],
      ] as const) {
        const { read, remove } = await createPool(driver, name, source);
        assert.equal(await read(), expected);
        await remove();
      }
    });

  it('does not report a btrfs pool as encrypted if it also has an unencrypted disk', async () => {
    run(`mkfs.btrfs -q -f ${mapped} ${second}; mkdir /tmp/both; mount ${mapped} /tmp/both`);
    assert.equal(await encryption().read(['/tmp/both'], signal), 'Plain');
    run('umount /tmp/both');
    for (const disk of [mapped, second]) await wipeDisk(guest.host.commands, disk, signal);
  });

  it('offers an open LUKS device as an empty disk, which can hold a Ceph OSD', async () => {
    const offered = (await listDisks(guest.host, signal)).find(({ names }) => names.includes(mapped));
    assert.deepEqual([offered?.type, offered?.inUse, offered?.content], ['crypt', undefined, undefined]);
    const uid = uidOf('osd');
    const data = `${guest.host.places.ceph}/osd/${uid}`;
    run(`mkdir -p ${data}; ln -s ${mapped} ${data}/block
      ceph-osd --mkfs --no-mon-config --conf /dev/null --fsid ${uidOf('ceph')} --id 0 --osd-uuid ${uid} --osd-data ${data} 2>&1`);
    assert.equal(await readOsdLabel(guest.host.commands, mapped, signal), uid);
    assert.deepEqual(await encryption().readMember(signal), {
      dataDirectory: 'Plain',
      cephDisks: 'Encrypted',
    });
  });
});

describe('ZFS encryption', () => {
  it('encrypts what a pool receives, and locks the pool without its key', async () => {
    run(`truncate -s 256M /tmp/tank; zpool create -m none tank /tmp/tank; zfs create tank/open
      zfs create -o encryption=on -o keyformat=raw -o keylocation=file:///tmp/key tank/secret`);
    const plain = await createPool(zfsOf(guest.host), 'open', 'tank/open', { takeOver: true });
    const secret = await createPool(zfsOf(guest.host), 'secret', 'tank/secret', { takeOver: true });
    const { driver, pool } = secret;
    assert.deepEqual([await plain.read(), await secret.read()], ['Plain', 'Encrypted']);
    await driver.apply(
      plain.pool,
      { action: 'createVolume', volume: { name: sent, from: { kind: 'nothing' } } },
      signal,
    );
    await driver.apply(plain.pool, { action: 'createSnapshot', volume: sent, snapshot: 'empty' }, signal);
    await runInVolume(plain, sent, 'echo kept >letter');
    await transferOnce(plain, secret, false);
    assert.doesNotMatch(run('zfs get -rHo value encryption tank/secret'), /off/);

    await driver.apply(pool, { action: 'detachVolume', name: received }, signal);
    run('zfs unload-key tank/secret');
    await assert.rejects(secret.read(), /key of tank\/secret is not loaded/);
    await assert.rejects(
      refuseLockedPool(encryption(), pool, signal),
      /is locked: .*zfs load-key tank\/secret/,
    );
    run('zfs load-key tank/secret');
    assert.equal((await runInVolume(secret, received, 'cat letter')).trim(), 'kept');
  });
});
