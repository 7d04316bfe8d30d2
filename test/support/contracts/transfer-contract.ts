import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { statSync } from 'node:fs';
import { dirname } from 'node:path';
import { isHostError } from '../../../src/hostagent/exec/host-error.ts';
import { idCountFromOwnerGid } from '../../../src/hostagent/exec/id-map.ts';
import { asContainerRoot } from '../../../src/hostagent/storage/content/as-container-root.ts';
import type { StorageStep } from '../../../src/hostagent/storage/driver.ts';
import {
  toSnapshotCall,
  endTransfer,
  readOffer,
  type VolumeSource,
} from '../../../src/hostagent/storage/transfer/volume-transfer.ts';
import type { StorageWorld } from './storage-driver-contract.ts';

export type TransferEnd = Omit<StorageWorld, 'image'>;

const signal = new AbortController().signal;
const mib = 1024 * 1024;
// Two names, so that the two have other ids on the host.
export const sent = 'default_sent_1';
export const received = 'default_received_1';

const furnish = `
mkdir -p dev 'odd name' empty; echo data >dev/kept; echo one >'odd name/new
line'
head -c ${2 * mib} /dev/urandom >large; truncate -s 8M holes
echo old >sly; echo twin >first; ln first second; ln -s /etc/shadow link; mkfifo pipe
echo mine >owned; chown 33:44 owned; chmod 4750 owned; echo soon >doomed
cp owned capable; setcap cap_net_raw=ep capable
`;
const describeFiles = `
find . ! -type d -printf '%p %y %m %U:%G %n %s %T@ %l\\n' -o -printf '%p %m %U:%G\\n' | sort
find . -type f -exec cksum {} + | sort; getcap capable
`;

/** Runs a script in a volume as root of its container, and answers its output; nothing where volumes are simulated. */
export async function runInVolume(
  { driver, pool, isSimulated }: TransferEnd,
  volume: string,
  script: string,
): Promise<string> {
  const { rootfs, isDetached } =
    (await driver.observe(pool, signal)).volumes.find(({ name }) => name === volume) ?? {};
  assert(rootfs !== undefined, `there is no volume ${volume}`);
  if (isSimulated === true) return '';
  if (isDetached === true) await driver.apply(pool, { action: 'attachVolume', name: volume }, signal);
  const directory = dirname(rootfs);
  const owner = statSync(directory).uid;
  const tree = {
    directory,
    owner,
    storedAs: statSync(rootfs).uid,
    ids: { base: owner || 1_000_000, count: idCountFromOwnerGid(owner, statSync(directory).gid) },
  };
  const { program, args } = asContainerRoot(tree, ['sh', '-ec', `cd "$0"; ${script}`, rootfs]);
  return execFileSync(program, args, { encoding: 'utf8' });
}

export function sourceOf({ driver, pool }: TransferEnd): VolumeSource {
  return (call, until, input) => driver.send(pool, { volume: sent, call, input }, until);
}

/** A tarball of what the script makes in an empty directory. */
function packLitter(script: string): Buffer {
  return execFileSync('sh', ['-ec', `cd "$(mktemp -d)"; trap 'rm -r "$PWD"' EXIT; ${script}; tar -c .`]);
}

/** One pass; answers how many bytes travelled. `meddle` is the network. */
export async function transferOnce(
  from: TransferEnd,
  to: TransferEnd,
  isChanging: boolean,
  meddle = (chunk: Buffer, _bytes: number) => chunk,
): Promise<number> {
  let bytes = 0;
  const source: VolumeSource = async function* (...asked) {
    for await (const chunk of sourceOf(from)(...asked)) yield meddle(chunk, (bytes += chunk.length));
  };
  const reception = {
    volume: received,
    source,
    offer: await readOffer(source, signal),
    tag: 'test',
    isChanging,
  };
  await to.driver.receive(to.pool, reception, signal, () => undefined);
  return bytes;
}

/** What every pair of storage backends has to hold. Both pools exist, and are empty before and afterwards. */
export function describeTransfer(name: string, from: () => TransferEnd, to: () => TransferEnd): void {
  describe(`a transfer from ${name}`, () => {
    const apply = ({ driver, pool }: TransferEnd, step: StorageStep) => driver.apply(pool, step, signal);
    const observe = ({ driver, pool }: TransferEnd) => driver.observe(pool, signal);
    const held = { first: '' };

    const pass = (isChanging: boolean) => transferOnce(from(), to(), isChanging);

    async function assertSame(): Promise<void> {
      assert.equal(
        await runInVolume(to(), received, describeFiles),
        await runInVolume(from(), sent, describeFiles),
      );
    }

    it('offers nothing of a volume that is not there', async () => {
      await assert.rejects(readOffer(sourceOf(from()), signal), (error) => isHostError(error, 'NotFound'));
    });

    it('transfers the snapshots, but does not publish a volume that is still being written', async () => {
      await apply(from(), { action: 'createVolume', volume: { name: sent, from: { kind: 'nothing' } } });
      await apply(from(), { action: 'createSnapshot', volume: sent, snapshot: 'passing' });
      held.first = await runInVolume(from(), sent, furnish + describeFiles);
      await apply(from(), { action: 'createSnapshot', volume: sent, snapshot: 'first' });
      const bytes = await pass(true);
      assert(bytes < 5 * mib, `${bytes} bytes: holes have travelled`);
      const { snapshots, volumes } = await observe(to());
      assert.deepEqual([snapshots.length, volumes], [2, []]);
    });

    it('sends only changed files in the next pass, including those with unchanged size and mtime', async () => {
      await apply(to(), { action: 'removeLeftovers' });
      await apply(from(), { action: 'deleteSnapshot', volume: sent, snapshot: 'passing' });
      await runInVolume(
        from(),
        sent,
        'cp -p sly was; echo new >sly; touch -r was sly; rm doomed second; echo lone >second; echo key >../tpm-1',
      );
      const bytes = await pass(false);
      assert(bytes < mib / 4, `${bytes} bytes`);
      await assertSame();
      await runInVolume(
        to(),
        received,
        '[ $(du -k holes | cut -f 1) -lt 100 ]; grep -q key ../tpm-1; [ $(ls .. | wc -l) = 2 ]',
      );
      const { snapshots, inTransfer } = await observe(to());
      assert.deepEqual([snapshots, inTransfer], [[{ volume: received, snapshot: 'first' }], undefined]);
    });

    it('transfers a restorable snapshot, and replaces an existing volume', async () => {
      await apply(to(), { action: 'restoreSnapshot', volume: received, snapshot: 'first' });
      assert.equal(await runInVolume(to(), received, describeFiles), held.first);
      await pass(false);
      await assertSame();
    });

    /** As from another cluster. `state` stands in the place of what lies beside the files. */
    async function fetchForeign(snapshot: string, state?: () => Buffer): Promise<number> {
      let bytes = 0;
      const source: VolumeSource = async function* (call, until, input) {
        assert(
          ['files', 'state', 'subvolumes', 'survey'].includes(call.kind),
          `a stranger is asked for ${call.kind}`,
        );
        if (state !== undefined && call.kind === 'state') {
          yield state();
          return;
        }
        for await (const chunk of sourceOf(from())(toSnapshotCall(call, snapshot), until, input)) {
          bytes += chunk.length;
          yield chunk;
        }
      };
      const origin = { kind: 'foreign', source, isDisk: false } as const;
      await apply(to(), { action: 'createSnapshot', volume: received, snapshot, from: origin });
      return bytes;
    }

    it("receives another cluster's snapshot beside the volume, sending only the differences", async () => {
      const before = await runInVolume(to(), received, describeFiles);
      await runInVolume(
        from(),
        sent,
        'cp -p sly was; echo far >sly; touch -r was sly; rm first; echo other >../tpm-1',
      );
      await apply(from(), { action: 'createSnapshot', volume: sent, snapshot: 'far' });
      const bytes = await fetchForeign('far');
      assert(bytes < mib / 4, `${bytes} bytes`);
      assert.equal(await runInVolume(to(), received, describeFiles), before);
      await apply(to(), { action: 'restoreSnapshot', volume: received, snapshot: 'far' });
      await assertSame();
      await runInVolume(to(), received, 'grep -q other ../tpm-1');
    });

    it('keeps only regular files among those that another cluster sends outside the root file system', async () => {
      await apply(from(), { action: 'createSnapshot', volume: sent, snapshot: 'odd' });
      const litter =
        'echo key >tpm-1; ln -s /etc/shadow tpm-2; mkfifo tpm-3; mkdir -p sub/deep; echo {} >memory.json';
      await fetchForeign('odd', () => packLitter(litter));
      await apply(to(), { action: 'restoreSnapshot', volume: received, snapshot: 'odd' });
      await runInVolume(to(), received, '[ "$(echo ../*)" = "../rootfs ../tpm-1" ]');
    });

    it('refuses a symlink in place of the root file system', async () => {
      await runInVolume(from(), sent, 'find . -mindepth 1 -delete');
      await apply(from(), { action: 'createSnapshot', volume: sent, snapshot: 'empty' });
      if (to().isSimulated === true) return;
      await assert.rejects(
        fetchForeign('empty', () => packLitter('ln -s / rootfs')),
        /no root file system|rootfs: Cannot/,
      );
      assert((await observe(to())).snapshots.every(({ snapshot }) => snapshot !== 'empty'));
      await runInVolume(to(), received, 'grep -q far sly');
    });

    it('leaves nothing on either side when the transfer is aborted', async () => {
      await pass(true);
      await endTransfer(sourceOf(from()), 'test');
      assert.equal((await observe(from())).inTransfer, undefined);
      await apply(to(), { action: 'deleteVolume', name: received });
      await apply(from(), { action: 'deleteVolume', name: sent });
      const empty = { exists: true, volumes: [], snapshots: [], images: [], hasLeftovers: false };
      assert.deepEqual([await observe(from()), await observe(to())], [empty, empty]);
    });
  });
}
