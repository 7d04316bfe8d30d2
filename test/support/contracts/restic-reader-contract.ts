import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { cpSync, globSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { runCommand } from '../../../scripts/lab/run-command.ts';
import type { KnownRange } from '../../../src/api/storage/known-range.ts';
import type { BackupStore } from '../../../src/backup/backup-store.ts';
import { openDirectoryStore } from '../../../src/backup/directory-store.ts';
import type { BackupKey } from '../../../src/backup/encryption.ts';
import { Repository } from '../../../src/backup/restic/repository.ts';

const { signal } = new AbortController();

/** Muster's reader, on repositories that this restic has written by itself. */
export function describeResticReader(findProgram: () => string): void {
  const large = randomBytes(40_000_000);
  // In the order of their names. "A" precedes "a", and a directory's files precede those of a longer name.
  const files: readonly (readonly [string, Buffer])[] = [
    ['0-empty', Buffer.alloc(0)],
    ['1-large', large],
    ['2-zeros', Buffer.alloc(9_000_000)],
    ['A', Buffer.from('upper')],
    ['a/b/c', Buffer.from('text '.repeat(50_000))],
    ['a/d "é\\\n', Buffer.from('quoted')],
    ['a.b', Buffer.from('x')],
    ...Array.from({ length: 200 }, (_, index) => [`many/${1_000 + index}`, randomBytes(9_000)] as const),
  ];
  const whole = Buffer.concat(files.map(([, content]) => content));
  let directory = '';
  let snapshot = '';
  let fetchedBytes = 0;
  const restic = (...words: readonly string[]) =>
    runCommand('env', ['RESTIC_PASSWORD=muster', findProgram(), '--no-cache', '--quiet', ...words], {
      timeoutMs: 120_000,
    });

  function read(name: string, more: { known?: KnownRange; key?: BackupKey; file?: string } = {}) {
    const store = openDirectoryStore(directory);
    const open: BackupStore['open'] = (dir, file, until, range) => {
      fetchedBytes += (range?.end ?? 0) - (range?.start ?? 0);
      return store.open(dir, file, until, range);
    };
    fetchedBytes = 0;
    const repository = new Repository({ backupStore: { ...store, open }, key: more.key }, name);
    return buffer(repository.read({ snapshot, file: 'disk', ...more }, signal));
  }

  before(async () => {
    directory = mkdtempSync(path.join(tmpdir(), 'muster-reader-'));
    mkdirSync(`${directory}/disk/empty`, { recursive: true });
    for (const [name, content] of files) {
      mkdirSync(path.dirname(`${directory}/disk/${name}`), { recursive: true });
      writeFileSync(`${directory}/disk/${name}`, content);
    }
    await restic(`--repo=${directory}/sound.restic`, 'init', '--repository-version=2');
    const backUp =
      'cd "$0" && exec env RESTIC_PASSWORD=muster "$1" --no-cache -q -r sound.restic backup disk';
    await runCommand('sh', ['-c', backUp, directory, findProgram()], { timeoutMs: 120_000 });
    snapshot = path.basename(globSync(`${directory}/sound.restic/snapshots/*`)[0] ?? '');
  });
  after(() => rmSync(directory, { recursive: true }));

  it('joins the files of a directory in the order of their names', async () =>
    assert((await read('sound.restic')).equals(whole)));

  it('fetches only the blobs that differ from a known copy, and all if that cannot be read', async () => {
    const outdated = Buffer.from(large).fill(1, 20_000_000, 20_000_100);
    const range = { startBytes: 0, lengthBytes: large.length };
    const known = { ...range, open: () => Readable.from([outdated]) };
    assert((await read('sound.restic', { known })).equals(whole));
    // A blob has at most 8 MiB.
    assert(fetchedBytes < large.length / 2, `${fetchedBytes}`);
    const broken = { ...range, open: () => assert.fail('an I/O error') };
    assert((await read('sound.restic', { known: broken })).equals(whole));
    assert(fetchedBytes > large.length);
  });

  it('refuses another key, and a file that the snapshot lacks', async () => {
    await assert.rejects(read('sound.restic', { key: { identity: 'other' } as BackupKey }), /with this key/);
    await assert.rejects(read('sound.restic', { file: 'other' }), /has no other/);
  });

  const harms: Readonly<Record<string, (file: string) => void>> = {
    'a flipped bit': (file) => {
      const bytes = readFileSync(file);
      for (let at = 20; at < bytes.length; at += 4_000) bytes[at] = (bytes[at] ?? 0) ^ 1;
      writeFileSync(file, bytes);
    },
    'a truncated file': (file) => writeFileSync(file, readFileSync(file).subarray(0, 50)),
    'no file': (file) => rmSync(file),
  };
  for (const type of ['data', 'index', 'snapshots'])
    for (const [what, harm] of Object.entries(harms))
      it(`fails on ${what} in ${type}/, and names the place`, async () => {
        const name = `${type}-${what.replaceAll(' ', '-')}.restic`;
        cpSync(`${directory}/sound.restic`, `${directory}/${name}`, { recursive: true });
        harm(globSync(`${directory}/${name}/${type}/**/${'?'.repeat(64)}`)[0] ?? assert.fail());
        await assert.rejects(read(name), new RegExp(`${name}/${type}.* (is damaged|is missing|lacks)`));
        rmSync(`${directory}/${name}`, { recursive: true });
      });
}
