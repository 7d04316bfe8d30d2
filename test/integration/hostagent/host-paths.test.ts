import assert from 'node:assert/strict';
import {
  chmodSync,
  lchownSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  realpathSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { openDirectoryStore } from '../../../src/backup/directory-store.ts';
import { describeError } from '../../../src/base/describe-error.ts';
import { silentLogger } from '../../../src/base/logger.ts';
import { createCommandBroker } from '../../../src/hostagent/exec/command-broker.ts';
import {
  createHostPathSymlinkGuard,
  type HostPathSymlinkGuard,
} from '../../../src/hostagent/shared/host-paths.ts';
import { openImportFile } from '../../../src/hostagent/image/import-file.ts';
import { createPoolFiles } from '../../../src/hostagent/storage/pool-files.ts';
import { neverAborted as signal } from '../../support/build-objects.ts';

const refusal = /it leads through a link that an instance may have made/;

describe('hostagent/shared/host-paths', () => {
  let commands: ReturnType<typeof createCommandBroker>;
  let root = '';
  let paths: HostPathSymlinkGuard;
  const at = (path: string): string => join(root, path);
  const link = (path: string, target = at('outside')): void => {
    mkdirSync(dirname(at(path)), { recursive: true });
    symlinkSync(target, at(path));
  };
  const grant = (path: string): Promise<void> => paths.recordGrant(at(path), signal);
  const resolve = (path: string): Promise<string> => paths.resolve(at(path), signal);

  before(() => void (commands = createCommandBroker(silentLogger)));
  after(() => commands.close());
  beforeEach(() => {
    root = realpathSync(mkdtempSync(join(tmpdir(), 'host-paths-')));
    for (const name of ['data/grants', 'data/import', 'outside', 'share'])
      mkdirSync(at(name), { recursive: true });
    paths = createHostPathSymlinkGuard(commands, at('data/grants'));
  });
  afterEach(() => rmSync(root, { recursive: true }));

  it("follows an administrator's links, also to a granted directory and to what is missing", async () => {
    await grant('share');
    await paths.recordGrant('/', signal);
    link('var/run', '../share');
    link('shared', 'var/run');
    link('share-2/link');
    chmodSync(at('share-2'), 0o777);
    assert.deepEqual(
      await Promise.all(['var/run', 'shared/a/b', 'shared/../outside', 'share-2/link'].map(resolve)),
      ['share', 'share/a/b', 'outside', 'outside'].map(at),
    );
  });

  const planted: Record<string, () => Promise<string> | string> = {
    'below a directory that was granted, with any owner': async () => {
      await grant('share');
      link('share/deep/sub');
      return 'share/deep/sub/file';
    },
    "behind an administrator's link": async () => {
      await grant('share');
      link('share/sub');
      link('own', 'share/sub');
      return 'own';
    },
    'in a directory that was granted by another name': async () => {
      link('alias', 'share');
      await grant('alias');
      link('share/sub');
      return 'share/sub';
    },
    'in a directory that was granted before it existed': async () => {
      await grant('later');
      link('later/sub');
      return 'later/sub';
    },
    'in a granted directory that was renamed': async () => {
      await grant('share');
      link('share/deep/sub');
      renameSync(at('share'), at('former'));
      return 'former/deep/sub';
    },
    "that has a guest's owner, without any record": () => {
      link('share/sub');
      lchownSync(at('share/sub'), 1_000_000, 1_000_000);
      return 'share/sub';
    },
    'in a volume or a root disk': () => {
      link('pool/instances/blue_web/rootfs/srv');
      return 'pool/instances/blue_web/rootfs/srv';
    },
    "in a namespace's import directory": () => {
      link('data/import/blue/sub');
      return 'data/import/blue/sub';
    },
  };
  for (const [name, plant] of Object.entries(planted)) {
    it(`refuses a link ${name}`, async () => {
      await assert.rejects(resolve(await plant()), refusal);
    });
  }

  it('stops resolving at a symlink loop', async () => {
    link('loop', 'loop');
    await assert.rejects(resolve('loop'), refusal);
  });

  it('still trusts symlinks in the target of a symlink that replaces a nested granted directory', async () => {
    await grant('share');
    link('share/sub');
    await grant('share/sub');
    link('outside/own', '../share');
    assert.equal(await resolve('outside/own'), at('share'));
  });

  it("refuses a pool behind a planted link, but not behind an administrator's", async () => {
    const guard = (path: string) => paths.guardPool({ name: 'a', path: at(path), isNew: true }, signal);
    await grant('share');
    link('share/pool');
    link('disk');
    await assert.rejects(guard('share/pool/instances'), refusal);
    await guard('disk/instances');
    const files = createPoolFiles(commands, at('data/grants'));
    const look = (path: string) => files.look({ name: 'a', uid: 'a', source: at(path) }, signal);
    await assert.rejects(look('share/pool'), refusal);
    assert.deepEqual(await look('disk'), { entries: [] });
  });

  it('imports through a linked directory only if no instance can have made the link', async () => {
    const read = async () =>
      text(
        await openImportFile(at('data/import'), { namespace: 'blue', file: 'a' }, (path) =>
          paths.resolve(path, signal),
        ),
      );
    writeFileSync(at('outside/a'), 'content');
    link('data/import/blue');
    assert.equal(await read(), 'content');
    await grant('data/import');
    assert.match(await read().catch(describeError), refusal);
  });

  it('writes no backup through a link that replaces the destination after it was resolved', async () => {
    mkdirSync(at('share/a/backups'), { recursive: true });
    mkdirSync(at('outside/backups'));
    const store = openDirectoryStore(at('share/a/backups'), await resolve('share/a/backups'));
    const write = () => store.write('one', 'file', Readable.from([Buffer.from('secret')]), signal);
    await write();
    assert.deepEqual(await store.listDirectories(signal), ['one']);
    renameSync(at('share/a'), at('share/old'));
    link('share/a');
    await assert.rejects(write(), /ENOTDIR/);
    assert.deepEqual(readdirSync(at('outside/backups')), []);
  });
});
