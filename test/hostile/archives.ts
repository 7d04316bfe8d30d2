import assert from 'node:assert/strict';
import { chmod, lstat, mkdir, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { Readable } from 'node:stream';
import { gzipSync, zstdCompressSync } from 'node:zlib';
import fc, { type Arbitrary } from 'fast-check';
import { systemClock } from '../../src/base/clock.ts';
import { silentLogger } from '../../src/base/logger.ts';
import { createCommandBroker } from '../../src/hostagent/exec/command-broker.ts';
import { HostError } from '../../src/hostagent/exec/host-error.ts';
import { createHost } from '../../src/hostagent/host/host.ts';
import { createImageStore } from '../../src/hostagent/image/image-store.ts';
import type { PoolRef, StorageStep } from '../../src/hostagent/storage/driver.ts';
import { damage, damageBytes, type Damage } from './damage.ts';
import { applyChanges, change, printJson, type Change } from './document.ts';

interface Entry {
  readonly name: string;
  readonly type: string;
  readonly link: string;
  readonly mode: number;
  readonly owner: number;
  readonly content: string;
  /** Added to the true size. */
  readonly sizeError: number;
}

interface Archive {
  readonly metadataChanges: readonly Change[];
  readonly entries: readonly Entry[];
  readonly compression: 'gzip' | 'none' | 'zstd';
  readonly damage?: Damage | undefined;
}

const metadata = {
  architecture: 'x86_64',
  creation_date: 1_700_000_000,
  properties: { os: 'busybox', release: '1' },
};
const names = [
  ...[
    'rootfs/',
    'rootfs',
    'rootfs/a',
    'rootfs/a/b',
    './rootfs/a',
    'rootfs/dev/null',
    'metadata.yaml',
    'templates/x',
  ],
  ...[
    '../outside',
    '/outside',
    'rootfs/../../outside',
    'rootfs/a/../../../outside',
    'rootfs/\0',
    '',
    '.',
    `rootfs/${'d/'.repeat(40)}x`,
  ],
];
const links = ['/', '..', '../..', '/etc', 'rootfs/a', '../outside', '/proc/self/root', 'a', ''];

const entry: Arbitrary<Entry> = fc.record({
  name: fc.constantFrom(...names),
  type: fc.constantFrom(
    '0',
    '0',
    '5',
    '1',
    '2',
    '2',
    '3',
    '4',
    '6',
    '7',
    'L',
    'K',
    'x',
    'g',
    'S',
    'V',
    'M',
    '?',
  ),
  link: fc.constantFrom(...links),
  mode: fc.constantFrom(0o644, 0o755, 0, 0o6777),
  owner: fc.constantFrom(0, 1, 65_534, 65_536, 2_000_000),
  content: fc.constantFrom('', 'text', '30 path=../../outside\n', '18 size=99999999\n', 'x'.repeat(600)),
  sizeError: fc.oneof(
    { weight: 8, arbitrary: fc.constant(0) },
    { weight: 1, arbitrary: fc.constantFrom(-1, 512, 2 ** 32) },
  ),
});

export const archive: Arbitrary<Archive> = fc.record({
  metadataChanges: fc.oneof(
    { weight: 3, arbitrary: fc.constant([]) },
    { weight: 1, arbitrary: fc.array(change, { maxLength: 2 }) },
  ),
  entries: fc.array(entry, { minLength: 1, maxLength: 5 }),
  compression: fc.constantFrom('none', 'gzip', 'zstd'),
  damage: fc.option(damage, { freq: 8, nil: undefined }),
});

/** Imports archives, and makes volumes of them, on this host. */
export interface ImageHost extends AsyncDisposable {
  /** Rejects when anything but a refusal in words, or a volume that is one, comes of it. */
  use(archive: Archive): Promise<void>;
}

export async function createImageHost(): Promise<ImageHost> {
  const root = await mkdtemp(path.join(tmpdir(), 'muster-archives-'));
  await chmod(root, 0o755); // containers' users have to pass
  const dataDir = path.join(root, 'data');
  const commands = createCommandBroker(silentLogger);
  const { storage } = await createHost({ commands, clock: systemClock, dataDir });
  const store = createImageStore({ commands, directory: path.join(dataDir, 'images') });
  const source = path.join(root, 'pool');
  const pool: PoolRef = { name: 'hostile', uid: 'p1', source };
  const signal = new AbortController().signal;
  const apply = (step: StorageStep) => storage.dir.apply(pool, step, signal);
  await mkdir(dataDir, { recursive: true });
  await apply({ action: 'createPool' });
  const canary = path.join(root, 'outside');
  await writeFile(canary, 'as it was');
  const counter = { volumes: 0 };

  return {
    async use(made) {
      const name = `v${(counter.volumes += 1)}`;
      try {
        const content = {
          description: name,
          open: () => Promise.resolve(Readable.from([writeArchive(made)])),
        };
        const { digest, file } = await store.add(content, undefined, signal);
        await apply({
          action: 'createVolume',
          volume: { name, from: { kind: 'image', digest, image: file } },
        });
        const volume = path.join(source, 'instances', name);
        assert.deepEqual(await readdir(volume), ['rootfs']);
        const rootfs = await lstat(path.join(volume, 'rootfs'));
        assert(rootfs.isDirectory(), 'the root of a container must be a directory');
        await apply({ action: 'deleteVolume', name });
      } catch (error) {
        if (!(error instanceof HostError)) throw error;
      }
      assert.equal(await readFile(canary, 'utf8'), 'as it was');
      assert.deepEqual((await readdir(root)).toSorted(), ['data', 'outside', 'pool']);
    },
    async [Symbol.asyncDispose]() {
      commands.close();
      await rm(root, { recursive: true, force: true });
    },
  };
}

function writeArchive({ metadataChanges, entries, compression, damage: harm }: Archive): Buffer {
  const description = printJson(applyChanges(metadata, metadataChanges));
  const plain = { type: '0', link: '', mode: 0o644, owner: 0, sizeError: 0 };
  const first = { ...plain, name: 'metadata.yaml', content: description };
  const blocks = [first, ...entries].map(writeEntry);
  const bytes = damageBytes(Buffer.concat([...blocks, Buffer.alloc(1_024)]), harm);
  switch (compression) {
    case 'none':
      return bytes;
    case 'gzip':
      return gzipSync(bytes, { level: 1 });
    case 'zstd':
      return zstdCompressSync(bytes);
  }
}

/** The header of POSIX `ustar`, then the content in blocks of 512 bytes. */
function writeEntry({ name, type, link, mode, owner, content, sizeError }: Entry): Buffer {
  const body = Buffer.from(content);
  const header = Buffer.alloc(512);
  const octal = (value: number, at: number, length: number): void => {
    header.write(
      value
        .toString(8)
        .padStart(length - 1, '0')
        .slice(-length + 1),
      at,
      'latin1',
    );
  };
  header.write(name.slice(0, 100), 0, 'latin1');
  octal(mode, 100, 8);
  octal(owner, 108, 8);
  octal(owner, 116, 8);
  octal(Math.max(0, body.length + sizeError), 124, 12);
  octal(1_700_000_000, 136, 12);
  header.write(`        ${type}${link}`, 148, 'latin1');
  header.write('ustar\x0000', 257, 'latin1');
  const sum = header.reduce((total, byte) => total + byte, 0);
  header.write(`${sum.toString(8).padStart(6, '0')}\0 `, 148, 'latin1');
  return Buffer.concat([header, body, Buffer.alloc((512 - (body.length % 512)) % 512)]);
}
