import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import type { StorageStep, VolumeOrigin, VolumeSpec } from '../../../src/hostagent/storage/driver.ts';
import {
  toSnapshotCall,
  type VolumeSource,
} from '../../../src/hostagent/storage/transfer/volume-transfer.ts';
import {
  received,
  runInVolume,
  sent,
  sourceOf,
  transferOnce,
  type TransferEnd,
} from './transfer-contract.ts';

const signal = new AbortController().signal;
const copied = 'default_copied_1';
const keepAs = 'default_kept_1';
const digest = `sha256:${'0'.repeat(64)}`;
const snapshot = { volume: sent, snapshot: 's' };

/** An ACL that names one user, given in little-endian hexadecimal. */
const acl = (user: string): string =>
  `0x0200000001000600ffffffff02000400${user}04000400ffffffff10000400ffffffff20000400ffffffff`;

const ordinary = String.raw`
echo plain >plain; echo odd >"$(printf 'latin\351')"; echo odd >"$(printf 'new\nline')"; echo odd >'-a\b *?'
echo long >$(printf %0255d 1); echo twin >first; ln first second; ln -s /no/where link; chown -h 33:34 link
echo mine >setuid; chown 1000:1001 setuid; chmod 6755 setuid; echo closed >closed; chown 65534 closed; chmod 0 closed
mkfifo fifo; mknod whiteout c 0 0; truncate -s 9M sparse; echo end >>sparse; truncate -s 20M sparse
perl -MSocket -e 'socket(S, AF_UNIX, SOCK_STREAM, 0); bind(S, pack_sockaddr_un("socket")) or die'
touch capable marked acl; chown 5 capable; setcap cap_net_raw=ep capable
setfattr -n user.binary -v 0x000aff marked; setfattr -n user.a=b marked; setfattr -n user.rsync.%stat -v '100600 0,0 7:7' marked
setfattr -n system.posix_acl_access -v ${acl('d2040000')} acl
mkdir -m 3775 inherits; touch inherits/before; setfattr -n system.posix_acl_default -v ${acl('d2040000')} inherits; touch inherits/after
[ "$(basename "$PWD")" = top ] && btrfs -q subvolume create nested 2>/dev/null || mkdir nested
echo inner >nested/file
touch -d @-86400.5 old; touch -d @9000000000.123456789 future; touch -d @0 epoch
`;
const highIds = `
mkdir -m 700 home; echo private >home/file; chown -R 200000:200001 home
touch shared; setfattr -n system.posix_acl_access -v ${acl('400d0300')} shared
`;
const privileged = `
touch samba; setfattr -n security.NTACL -v hi samba; ln -s /etc noted; setfattr -h -n trusted.note -v hi noted
mknod null c 1 3; mknod loop b 7 0; touch highest; chown 2000000000:4000000000 highest
`;
const flagged = 'mkdir fixed; echo log >fixed/log; chattr +a fixed/log; chattr +i fixed';
/** Moves the working directory's `deep` below 7,500 bytes of directories. One file keeps a second name above. */
const bury = `
ln deep/plain surface; n=$(printf %0250d 0); p=$n/$n/$n/$n/$n/$n/$n/$n/$n/$n
for i in 1 2 3; do mkdir -p up/$p; mv deep up/$p; mv up deep; done
`;

// Tools that take a path cannot reach a deep file, so each directory is described from within. tar has no type for sockets.
export const describeTree = String.raw`
export LC_ALL=C
find . -type s -o -type d -printf '%p %m %U:%G %T@\n' -o -printf '%p %y %m %U:%G %n %s %T@ %l\n' | sort
find . \( -name top -o -name deep \) -execdir env -C {} sh -c '[ -e plain ] || [ -e fixed ] || exit 0
  stat -c "%n %t:%T" ./*; getfattr -h -d -m "^(user|trusted.note|security.NT|system.posix)" -e hex ./* inherits/*
  getcap ./*; cksum plain ./lat* ./new* ./-a* 0*1 second sparse closed nested/file home/file
  [ $(stat -c %b sparse) -lt 4096 ] && echo sparse is sparse
  lsattr -d fixed fixed/log sub/fixed sub/fixed/log | cut -c 5,6' ';' 2>/dev/null | grep -av socket | sort
`;

interface Case {
  readonly name: string;
  readonly shape: Pick<VolumeSpec, 'idCount' | 'isShared'>;
  readonly script: string;
  readonly isPrivileged?: true;
}

const within = (directory: string, script: string): string =>
  `mkdir ${directory}; (cd ${directory}\n${script}\n)\n`;
export const cases: readonly Case[] = [
  { name: 'an unprivileged container', shape: {}, script: within('top', ordinary) },
  { name: 'an unprivileged container with long paths', shape: {}, script: within('deep', ordinary) + bury },
  {
    name: 'a container with 300,000 IDs',
    shape: { idCount: 300_000 },
    script: within('top', ordinary + highIds),
  },
  {
    name: 'a shared volume with high IDs',
    shape: { isShared: true },
    script: within('top', ordinary + highIds),
  },
  {
    name: 'a privileged container',
    shape: { isShared: true },
    isPrivileged: true,
    script: within('top', ordinary + highIds + privileged),
  },
  {
    name: 'a privileged container with long paths and flags',
    shape: { isShared: true },
    isPrivileged: true,
    script:
      within('deep', ordinary + highIds + privileged + within('sub', flagged)) +
      bury +
      within('top', flagged),
  },
];

const apply = ({ driver, pool }: TransferEnd, step: StorageStep) => driver.apply(pool, step, signal);
const create = (end: TransferEnd, volume: VolumeSpec) => apply(end, { action: 'createVolume', volume });

/** As the container would: only a shared volume can be that of a privileged one. */
async function run(end: TransferEnd, volume: string, { shape }: Case, script: string): Promise<string> {
  if (shape.isShared !== true) return runInVolume(end, volume, script);
  const cwd = (await runInVolume(end, volume, 'pwd')).trim();
  return execFileSync('sh', ['-ec', script], { cwd, encoding: 'utf8' });
}

/** What every storage driver keeps of a disk, in every operation. Both pools exist, and are empty before and afterwards. */
export function describeWholeDisk(
  driver: string,
  from: () => TransferEnd,
  to: () => TransferEnd,
  { mapsAcls = true, isTrashOnly = false } = {},
): void {
  for (const one of cases) {
    const script = mapsAcls || one.isPrivileged ? one.script : withoutAcls(one.script);
    describe(`${driver} preserves all disk content of ${one.name}`, () =>
      describeCase({ ...one, script }, from, to, { isTrashOnly }));
  }
}

const withoutAcls = (script: string): string =>
  script.replaceAll(/setfattr -n system\.posix_acl_\w+ -v \w+ \w+/g, 'true');

function describeCase(
  one: Case,
  from: () => TransferEnd,
  to: () => TransferEnd,
  { isTrashOnly }: { readonly isTrashOnly: boolean },
): void {
  const { shape, isPrivileged = false } = one;
  const held = { expected: '', directory: '' };
  const read = async (end: TransferEnd, volume: string) =>
    (await run(end, volume, one, describeTree)).replaceAll(/(0{250}\/?)+/g, (path) => `(${path.length})`);
  const assertWhole = async (end: TransferEnd, volume: string) =>
    assert.equal(await read(end, volume), held.expected);
  const imageOf = (isTrusted: boolean): Extract<VolumeOrigin, { kind: 'image' }> => ({
    kind: 'image',
    digest,
    image: { path: join(held.directory, 'packed'), compression: 'gzip', isBare: true, isTrusted },
  });

  before(async () => {
    held.directory = mkdtempSync(join(tmpdir(), 'whole-disk-'));
    await create(from(), { name: sent, from: { kind: 'nothing' }, ...shape });
    await run(from(), sent, one, one.script);
    held.expected = await read(from(), sent);
    for (const line of ['user.binary=0x000aff', 'sparse is sparse', 'cap_net_raw', ' 6 plain'])
      assert(held.expected.includes(line), line);
    await apply(from(), { action: 'createSnapshot', ...snapshot });
    const { driver, pool } = from();
    const packed = await (driver.pack ?? assert.fail())(pool, snapshot, signal);
    writeFileSync(join(held.directory, 'packed'), await buffer(packed));
  });
  afterEach(async () => {
    await apply(from(), { action: 'deleteVolume', name: copied });
    await apply(to(), { action: 'deleteVolume', name: received });
    await apply(to(), { action: 'deleteImage', digest });
  });
  after(async () => {
    rmSync(held.directory, { recursive: true });
    await apply(from(), { action: 'deleteVolume', name: sent });
  });

  it('in a snapshot and its restore', async () => {
    await run(from(), sent, one, 'touch later');
    await apply(from(), { action: 'restoreSnapshot', ...snapshot });
    await assertWhole(from(), sent);
  });

  it('in the trash after a restore has replaced the disk, and after its recovery from the trash', async () => {
    await apply(from(), { action: 'restoreSnapshot', ...snapshot, keepAs });
    await apply(from(), { action: 'renameVolume', volume: keepAs, to: copied });
    await assertWhole(from(), copied);
    await assertWhole(from(), sent);
  });

  it('in the trash, after a rebuild has replaced it', async () => {
    await apply(from(), { action: 'rebuildVolume', volume: sent, from: imageOf(isPrivileged), keepAs });
    await apply(from(), { action: 'renameVolume', volume: keepAs, to: copied });
    await apply(from(), { action: 'deleteImage', digest });
    await assertWhole(from(), copied);
  });

  it('in the trash, after a deletion, when a restore renames it with its snapshot', async () => {
    await apply(from(), { action: 'detachVolume', name: sent });
    await apply(from(), { action: 'renameVolume', volume: sent, to: copied });
    await assertWhole(from(), copied);
    await apply(from(), { action: 'restoreSnapshot', ...snapshot, volume: copied });
    await assertWhole(from(), copied);
    await apply(from(), { action: 'renameVolume', volume: copied, to: sent });
  });

  if (isTrashOnly) return;

  it('in a copy, which inherits the size of the UID/GID range', async () => {
    const isShared = shape.isShared === true ? { isShared: shape.isShared } : {};
    await create(from(), { name: copied, from: { kind: 'snapshot', ...snapshot }, ...isShared });
    await assertWhole(from(), copied);
  });

  it('in a move, with its snapshot', async () => {
    await transferOnce(from(), to(), true);
    await transferOnce(from(), to(), false);
    await assertWhole(to(), received);
    await apply(to(), { action: 'restoreSnapshot', ...snapshot, volume: received });
    await assertWhole(to(), received);
  });

  it('in the archive of an export, a backup or a published image', async () => {
    await create(to(), { name: received, from: imageOf(isPrivileged), ...shape });
    await assertWhole(to(), received);
  });

  if (shape.isShared === true || shape.idCount !== undefined) {
    it("and refuses to unpack the disk's archive into a less privileged container or volume", async () => {
      const fewer = isPrivileged ? [{}, shape] : [{}];
      for (const other of fewer) {
        const creation = create(to(), { name: received, from: imageOf(false), ...other });
        await assert.rejects(creation, { code: 'NotSupported', message: /cannot unpack the archive/ });
      }
      assert.deepEqual((await to().driver.observe(to().pool, signal)).volumes, []);
    });
  }

  it(`${isPrivileged ? 'and refuses it to' : 'in a snapshot of'} a linked cluster`, async () => {
    await create(to(), { name: received, from: { kind: 'nothing' }, ...shape });
    const source: VolumeSource = (call, ...rest) => sourceOf(from())(toSnapshotCall(call, 's'), ...rest);
    const there = { ...snapshot, volume: received };
    const taking = apply(to(), {
      action: 'createSnapshot',
      ...there,
      from: { kind: 'foreign', source, isDisk: false },
    });
    if (isPrivileged)
      return assert.rejects(taking, { code: 'NotSupported', message: /only for a privileged/ });
    await taking;
    await apply(to(), { action: 'restoreSnapshot', ...there });
    await assertWhole(to(), received);
  });

  if (isPrivileged) {
    it('in a snapshot of another namespace that may have privileged containers', async () => {
      await create(to(), { name: received, from: { kind: 'nothing' }, ...shape });
      const source: VolumeSource = (call, ...rest) => sourceOf(from())(toSnapshotCall(call, 's'), ...rest);
      const there = { ...snapshot, volume: received };
      const origin = { kind: 'foreign', source, isDisk: false, isTrusted: true } as const;
      await apply(to(), { action: 'createSnapshot', ...there, from: origin });
      await apply(to(), { action: 'restoreSnapshot', ...there });
      await assertWhole(to(), received);
    });
  }

  it('until it is deleted', async () => {
    await apply(from(), { action: 'deleteVolume', name: sent });
    const { volumes, snapshots, hasLeftovers } = await from().driver.observe(from().pool, signal);
    assert.deepEqual(
      { volumes, snapshots, hasLeftovers },
      { volumes: [], snapshots: [], hasLeftovers: false },
    );
  });
}
