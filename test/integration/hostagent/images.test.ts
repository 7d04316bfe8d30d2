import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { execFileSync } from 'node:child_process';
import {
  cpSync,
  createReadStream,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PassThrough, Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { gzipSync } from 'node:zlib';
import { apiError } from '../../../src/api/api-error.ts';
import { resourceQuotas } from '../../../src/api/builtin.ts';
import type { Image } from '../../../src/api/generated/image.ts';
import type { ImageRemote } from '../../../src/api/generated/image-remote.ts';
import { images } from '../../../src/api/generated/resources.ts';
import { formatKey } from '../../../src/api/resource.ts';
import { systemClock } from '../../../src/base/clock.ts';
import { silentLogger } from '../../../src/base/logger.ts';
import { createCommandBroker, type CommandBroker } from '../../../src/hostagent/exec/command-broker.ts';
import { createImageAgent } from '../../../src/hostagent/image/image-agent.ts';
import type { FetchContent } from '../../../src/hostagent/image/peer-source.ts';
import { createSourceOpener } from '../../../src/hostagent/image/open-source.ts';
import { createUploads } from '../../../src/hostagent/image/uploads.ts';
import { createJobs } from '../../../src/hostagent/shared/jobs.ts';
import { createImageStore, type ImageStore } from '../../../src/hostagent/image/image-store.ts';
import { MemoryClusterApi } from '../../support/controllers/memory-cluster-api.ts';
import { elapse } from '../../support/elapse.ts';
import { FakeClock } from '../../support/fake-clock.ts';

const signal = new AbortController().signal;
const name = { namespace: 'default', name: 'small' };

function buildTarHeader(name: string, type: string, sizeBytes: number): Buffer {
  const header = Buffer.alloc(512);
  header.write(name, 0);
  header.write(sizeBytes.toString(8).padStart(11, '0'), 124);
  header.write(`        ${type}`, 148);
  header.write('ustar  ', 257);
  const sum = header.reduce((total, byte) => total + byte, 0);
  header.write(`${sum.toString(8).padStart(6, '0')}\0`, 148);
  return header;
}

describe('hostagent/image', () => {
  let directory: string;
  let broker: CommandBroker;
  let tarball: string;
  let digest: string;

  before(() => {
    directory = mkdtempSync(join(tmpdir(), 'muster-images-'));
    broker = createCommandBroker(silentLogger);
    const content = join(directory, 'content');
    mkdirSync(join(content, 'rootfs', 'bin'), { recursive: true });
    writeFileSync(join(content, 'metadata.yaml'), 'architecture: x86_64\nproperties: {os: Small}\n');
    tarball = join(directory, 'small.tar.gz');
    execFileSync('tar', ['-C', content, '-czf', tarball, './metadata.yaml', './rootfs']);
    digest = `sha256:${createHash('sha256').update(readFileSync(tarball)).digest('hex')}`;
  });
  after(() => {
    broker.close();
    rmSync(directory, { recursive: true, force: true });
  });

  function openStore(member: string): ImageStore {
    mkdirSync(join(directory, member, 'import', 'default'), { recursive: true });
    return createImageStore({ commands: broker, directory: join(directory, member, 'images') });
  }
  const fromFile = (path = tarball) => ({
    description: path,
    open: () => Promise.resolve(Readable.from([readFileSync(path)])),
  });
  const entriesOf = (member: string): readonly string[] => readdirSync(join(directory, member, 'images'));

  it('keeps an image under its digest, with what its metadata says', async () => {
    const store = openStore('a');
    const image = await store.add(fromFile(), digest, signal);
    assert.deepEqual([image.digest, image.architecture, image.file.compression], [digest, 'x86_64', 'gzip']);
    assert.deepEqual(await openStore('a').find(digest), image);
    const content = await store.open(digest);
    assert(content !== undefined);
    assert.deepEqual(await buffer(content.stream), readFileSync(tarball));
  });

  it('refuses a file with another digest, and stores none of it', async () => {
    const store = openStore('b');
    await assert.rejects(store.add(fromFile(), `sha256:${'0'.repeat(64)}`, signal), /its digest is/);
    assert.deepEqual(entriesOf('b'), []);
  });

  it('refuses a file that is not an image, and stores none of it', async () => {
    const noImage = join(directory, 'letter.txt');
    writeFileSync(noImage, 'not a tarball');
    await assert.rejects(openStore('b').add(fromFile(noImage), undefined, signal));
    assert.deepEqual(entriesOf('b'), []);
  });

  it("refuses an archive that would exhaust the host's memory when read", async () => {
    // A name of 200 MB, for which tar takes three times as much. Packed, it is small.
    const sizeBytes = 200 * 1024 * 1024;
    const text = 'architecture: x86_64\n';
    const archive = Buffer.concat([
      buildTarHeader('././@LongLink', 'L', sizeBytes),
      Buffer.alloc(sizeBytes, 'a'),
      buildTarHeader('a', '0', 0),
      buildTarHeader('metadata.yaml', '0', text.length),
      Buffer.alloc(1_536, text.padEnd(1_536, '\0')),
    ]);
    const path = join(directory, 'greedy.tar.gz');
    writeFileSync(path, gzipSync(archive, { level: 1 }));
    await assert.rejects(openStore('b').add(fromFile(path), undefined, signal), /memory exhausted/);
    assert.deepEqual(entriesOf('b'), []);
  }).timeout(90_000); // some seconds of work, of which a busy machine makes many

  it('refuses a template that is a link, and reads one that is a file', async () => {
    const tree = join(directory, 'linked');
    for (const name of ['rootfs', 'templates']) mkdirSync(join(tree, name), { recursive: true });
    symlinkSync('/etc/passwd', join(tree, 'templates', 'link.tpl'));
    writeFileSync(join(tree, 'templates', 'file.tpl'), 'text');
    const add = (template: string) => {
      writeFileSync(
        join(tree, 'metadata.yaml'),
        `architecture: amd64\ntemplates: {/a: {template: ${template}}}`,
      );
      execFileSync('tar', ['-C', tree, '-cf', `${tree}.tar`, '.']);
      return openStore('t').add(fromFile(`${tree}.tar`), undefined, signal);
    };
    await assert.rejects(add('link.tpl'), /must be a regular file/);
    await assert.rejects(add('../metadata.yaml'), /must name a file in templates/);
    const { architecture, templates } = await add('file.tpl');
    assert.deepEqual([architecture, templates?.[0]?.text], ['x86_64', 'text']);
  });

  for (const packing of ['--xz', '--gzip', '--bzip2', '--zstd', '--no-auto-compress']) {
    it(`lets no user corrupt a shared image by declaring another split point, ${packing}`, async () => {
      const pack = (dir: string, entry: string) =>
        execFileSync('tar', ['-C', join(directory, dir), packing, '-cf', '-', entry]);
      const metadata = pack('content', 'metadata.yaml');
      const split = Buffer.concat([metadata, pack('content/rootfs', '.')]);
      const unified = pack('content', '.');
      const add = (bytes: Buffer, metadataBytes?: number) =>
        openStore('split').add(
          { description: 'it', metadataBytes, open: () => Promise.resolve(Readable.from([bytes])) },
          undefined,
          signal,
        );
      const near = [1_024, 1_536, ...[-512, -4, -1, 1, 4, 512].map((step) => metadata.length + step)];
      for (const lie of [undefined, split.length, ...near.filter((at) => at > 0 && at < split.length)])
        await assert.rejects(add(split, lie), `at ${lie ?? 0}`);
      for (const lie of [512, 1_024, 1_536, unified.length]) await assert.rejects(add(unified, lie));
      const added = await add(split, metadata.length);
      assert.equal(added.metadataBytes, metadata.length);
      // For who goes on after a cut, in either file.
      for (const from of [1, metadata.length, metadata.length + 1]) {
        const { stream } = (await openStore('split').open(added.digest, from)) ?? assert.fail();
        assert.deepEqual(await buffer(stream), split.subarray(from));
      }
    });
  }

  it('refuses a unified image that is cut after its metadata, and replaces one that was stored so', async () => {
    const bytes = execFileSync('tar', [
      '-C',
      join(directory, 'content'),
      '-cf',
      '-',
      'metadata.yaml',
      'rootfs',
    ]);
    const add = (metadataBytes?: number) =>
      openStore('cut').add(
        { description: 'it', metadataBytes, open: () => Promise.resolve(Readable.from([bytes])) },
        undefined,
        signal,
      );
    await assert.rejects(add(1_024), /must be a complete archive/);
    const { file, ...whole } = await add();
    const spoiled = { ...whole, compression: 'none', metadataBytes: 1_024 };
    writeFileSync(join(file.path, '..', 'manifest.json'), JSON.stringify(spoiled));
    writeFileSync(join(file.path, '..', 'metadata'), bytes.subarray(0, 1_024));
    writeFileSync(file.path, bytes.subarray(1_024));
    assert.equal((await add()).metadataBytes, undefined);
    assert.deepEqual(readFileSync(file.path), bytes);
  });

  it('keeps nothing of a stream that breaks', async () => {
    const open = (): Promise<Readable> => {
      const broken = new PassThrough();
      broken.write(readFileSync(tarball).subarray(0, 100));
      setTimeout(() => broken.destroy(new Error('connection reset')), 20);
      return Promise.resolve(broken);
    };
    const adding = openStore('b').add({ description: 'm', open }, digest, signal);
    await assert.rejects(adding, /connection reset/);
    assert.deepEqual(entriesOf('b'), []);
  });

  it('reads only one stream when two callers request the same image', async () => {
    const store = openStore('c');
    let opened = 0;
    const source = { description: 'm', open: () => ((opened += 1), fromFile().open()) };
    const both = await Promise.all([
      store.fetch(source, digest, signal),
      store.fetch(source, digest, signal),
    ]);
    assert.deepEqual([opened, both.map((image) => image.digest)], [1, [digest, digest]]);
  });

  it('gives no image to a caller who has only its digest', async () => {
    const store = openStore('stranger');
    await store.add(fromFile(), digest, signal);
    const other = join(directory, 'other.txt');
    writeFileSync(other, 'anything');
    await assert.rejects(store.add(fromFile(other), digest, signal), /its digest is/);
  });

  it('lists nothing but images, also where a disk is mounted', async () => {
    const store = openStore('mounted');
    await store.add(fromFile(), digest, signal);
    mkdirSync(join(directory, 'mounted', 'images', 'lost+found'));
    assert.deepEqual(await store.list(), [digest]);
  });

  it('removes an image and partial files, and never another path', async () => {
    const store = openStore('c');
    mkdirSync(join(directory, 'c', 'images', '.new-1'));
    await store.removeLeftovers();
    await store.remove(digest);
    await store.remove(digest);
    assert.deepEqual([entriesOf('c'), await store.open('../../secret')], [[], undefined]);
    await assert.rejects(store.remove('../../secret'));
  });

  describe('image-agent', () => {
    function build(
      member: string,
      fetchContent: FetchContent,
      status: Image['status'] = {},
      spec: Image['spec'] = { source: { file: 'small.tar.gz', member: 'm1' } },
      place = name,
      remotes: readonly ImageRemote[] = [],
    ) {
      const image: Image = {
        apiVersion: 'muster.dev/v1alpha1',
        kind: 'Image',
        metadata: { ...place, uid: 'i1', resourceVersion: '1' },
        spec,
        status,
      };
      const clusterApi = new MemoryClusterApi([image]);
      const cached: { image: Image } = { image };
      const store = openStore(member);
      const told: string[] = [];
      const jobs = createJobs({ maxAtOnce: 2, signal });
      const uploadClock = new FakeClock();
      const uploads = createUploads(uploadClock);
      const others: Image[] = [];
      const hooks = { keepTemplates: () => Promise.resolve() };
      const reconcile = createImageAgent({
        memberName: member,
        clusterApi,
        events: { record: (_about, type, reason) => void told.push(`${type} ${reason}`) },
        clock: systemClock,
        random: () => 0,
        logger: silentLogger,
        images: {
          start: () => undefined,
          synced: Promise.resolve(),
          get: (key) => (key === formatKey(place) ? cached.image : undefined),
          list: () => [cached.image, ...others],
          subscribe: () => () => undefined,
        },
        store,
        keepTemplates: () => hooks.keepTemplates(),
        fetchContent,
        updateIntervalMs: () => 0,
        jobs,
        wake: () => undefined,
        takeUpload: uploads.take,
        hasUpload: uploads.has,
        keepUpload: uploads.keep,
        openSource: createSourceOpener({
          web: { clock: systemClock, listRemotes: () => remotes },
          importDirectory: join(directory, member, 'import'),
          architecture: 'amd64',
          takeUpload: () => undefined,
          publish: () => Promise.reject(new Error('no snapshots')),
        }),
      });
      return {
        store,
        clusterApi,
        told,
        jobs,
        uploads,
        uploadClock,
        reconcile: async (): Promise<void> => {
          await reconcile(formatKey(place), signal);
          cached.image = (await clusterApi.get(images, place)) ?? cached.image;
        },
        others,
        hooks,
        sweep: () => reconcile('default/deleted', signal),
        /** Twice: what it begins has an end, which the second look finds. */
        async run(): Promise<Image['status']> {
          for (let looks = 0; looks < 2; looks += 1) {
            await reconcile(formatKey(place), signal);
            await jobs.ended();
            cached.image = (await clusterApi.get(images, place)) ?? cached.image;
          }
          return cached.image.status;
        },
        status: async () => (await clusterApi.get(images, place))?.status,
      };
    }
    const noPeer: FetchContent = () => Promise.reject(new Error('unreachable'));
    const known = {
      digest,
      wantedMembers: ['m1', 'm2'],
      members: [{ name: 'm1', state: 'Ready' as const }],
    };
    const contentOf = (bytes: Uint8Array) => ({
      stream: Readable.from([bytes]),
      fromBytes: 0,
      close: () => Promise.resolve(),
    });

    it("keeps an upload for as long as its job waits behind the namespace's other imports", async () => {
      const { jobs, reconcile, uploadClock, uploads } = build('m1', noPeer);
      const others = Promise.withResolvers<undefined>();
      for (const other of ['a', 'b'])
        jobs.ensure(
          { on: `${name.namespace}/${other}`, doing: 'importing', wake: () => undefined },
          () => others.promise,
        );
      const offered = uploads.offer(formatKey(name), {} as never).catch((error: unknown) => error);
      for (let round = 0; round < 10; round += 1) {
        await reconcile();
        await uploadClock.advance(10_000);
      }
      assert(uploads.has(formatKey(name)));
      await jobs.cancel(formatKey(name));
      others.resolve(undefined);
      await uploadClock.advance(30_000);
      assert.match(String(await offered), /not expecting an upload/);
    });

    it('reports no missing file while the upload for a new image may still come', async () => {
      const agent = build('m1', noPeer);
      const metadata = {
        creationTimestamp: new Date(systemClock.now()).toISOString(),
        annotations: { 'muster.dev/exported': 'true' },
      };
      await agent.clusterApi.mergePatch(
        images,
        { namespace: 'default', name: 'small' },
        { metadata },
        {},
        signal,
      );
      assert.deepEqual([(await agent.run())?.conditions, agent.told], [undefined, []]);
    });

    it('reports that the file is missing, and imports it when it is there', async () => {
      const agent = build('m1', noPeer);
      const missing = await agent.run();
      assert.deepEqual(
        missing?.conditions?.map(({ status, reason }) => [status, reason]),
        [['False', 'FileNotFound']],
      );
      cpSync(tarball, join(directory, 'm1', 'import', 'default', 'small.tar.gz'));
      const status = await agent.run();
      assert.deepEqual([status?.digest, status?.members], [digest, [{ name: 'm1', state: 'Ready' }]]);
      assert.equal(status?.properties?.['os'], 'Small');
    });

    it('stores no image that exceeds the quota of its namespace, and names the quota', async () => {
      const agent = build('quota', noPeer, {}, { source: { file: 'small.tar.gz', member: 'quota' } });
      const [hard, used] = ['1Ki', '1000'].map((bytes) => ({ 'muster.dev/image-bytes': bytes }));
      const metadata = { name: 'team', namespace: 'default' };
      const quota = { apiVersion: 'v1', kind: 'ResourceQuota', metadata, status: { hard, used } };
      await agent.clusterApi.create(resourceQuotas, quota);
      cpSync(tarball, join(directory, 'quota', 'import', 'default', 'small.tar.gz'));
      const status = await agent.run();
      assert.match(
        status?.members?.[0]?.message ?? '',
        /exceeded quota: team: 24 ?B\w* of muster.dev\/image-bytes=1Ki/i,
      );
      assert.deepEqual([status?.digest, entriesOf('quota')], [undefined, []]);
    });

    it('tells a client at once that its second copy of an image exceeds the quota', async () => {
      const agent = build('twin', noPeer, {}, { source: { file: 'none', member: 'twin' }, digest });
      const source = { description: 'an upload', open: () => Promise.resolve(createReadStream(tarball)) };
      await agent.store.add(source, digest, signal);
      const twin = { namespace: 'default', name: 'twin', uid: 'i2' };
      agent.others.push({ metadata: twin, spec: { source: {} }, status: { digest } } as Image);
      const [hard, used] = ['1Ki', '1000'].map((bytes) => ({ 'muster.dev/image-bytes': bytes }));
      const metadata = { name: 'team', namespace: 'default' };
      const quota = { apiVersion: 'v1', kind: 'ResourceQuota', metadata, status: { hard, used } };
      await agent.clusterApi.create(resourceQuotas, quota);
      await agent.run();
      const refused = assert.rejects(agent.uploads.offer(formatKey(name), source), /exceeded quota: team/);
      await agent.run();
      await refused;
    });

    const contents = [
      { make: 'qemu-img create -f qcow2 it 1M', right: 'virtual-machine', wrong: 'container' },
      {
        make: 'touch rootfs.img; tar cf it metadata.yaml rootfs.img',
        right: 'virtual-machine',
        wrong: 'container',
      },
      {
        make: 'mkdir rootfs; tar cf it ./metadata.yaml ./rootfs',
        right: 'container',
        wrong: 'virtual-machine',
      },
    ] as const;
    for (const [index, { make, right, wrong }] of contents.entries()) {
      it(`accepts an image only for a ${right} if it was built with: ${make}`, async () => {
        const member = `typed${index}`;
        const buildFor = (type: typeof right) =>
          build(member, noPeer, {}, { type, source: { file: 'it', member } });
        const mistaken = buildFor(wrong);
        const cwd = join(directory, member, 'import', 'default');
        execFileSync('sh', ['-ec', `echo architecture: x86_64 >metadata.yaml; ${make}`], { cwd });
        const refused = await mistaken.run();
        assert.equal(refused?.digest, undefined);
        assert.match(refused?.conditions?.[0]?.message ?? '', new RegExp(`it is for a ${right}; `));
        assert.equal((await buildFor(right).run())?.members?.[0]?.state, 'Ready');
      });
    }

    it('keeps an unused image that is imported again while its removal is being prepared', async () => {
      const agent = build('again', noPeer, {}, { source: { file: 'small.tar.gz', member: 'again' } });
      cpSync(tarball, join(directory, 'again', 'import', 'default', 'small.tar.gz'));
      await agent.store.add(fromFile(), digest, signal);
      agent.hooks.keepTemplates = async () => assert.equal((await agent.run())?.digest, digest);
      await agent.sweep();
      assert.equal((await agent.status())?.digest, digest);
      assert.deepEqual(await agent.store.list(), [digest]);
    });

    it('imports once, whatever others write into the object meanwhile', async () => {
      const agent = build('m1', noPeer);
      const { clusterApi } = agent;
      const write = (wantedMembers: string[]) =>
        clusterApi.mergePatch(images, name, { status: { wantedMembers } }, {});
      await write(['m1', 'm2']);
      const status = await agent.run();
      assert.deepEqual([status?.digest, status?.wantedMembers], [digest, ['m1', 'm2']]);
      assert.deepEqual(agent.told, ['Normal Imported']);
    });

    it('reports the end of an import whose file is already present', async () => {
      const agent = build('m1', noPeer, { digest, members: [{ name: 'm1', state: 'Ready' }] });
      await agent.store.add(fromFile(), digest, signal);
      const ended = Promise.withResolvers<boolean>();
      const request = { on: formatKey(name), doing: 'importing', wake: () => undefined };
      agent.jobs.ensure(request, async (_report, until) => {
        await systemClock.sleep(100);
        ended.resolve(until.aborted);
      });
      await agent.run();
      assert.equal(await ended.promise, false);
    });

    it('does not mark an import as failed because its status write was late', async () => {
      const agent = build('m1', noPeer);
      agent.clusterApi.mergePatch = () =>
        Promise.reject(apiError('Conflict', 'the object has been modified'));
      await assert.rejects(agent.run(), /has been modified/);
      assert.deepEqual(agent.told, []);
    });

    it('imports nothing of another namespace, by file name or by digest', async () => {
      const source = { file: 'small.tar.gz', member: 'm1' };
      const theirs = { namespace: 'mallory', name: 'stolen' };
      const byName = await build('m1', noPeer, {}, { source, digest }, theirs).run();
      assert.deepEqual([byName?.digest, byName?.conditions?.[0]?.reason], [undefined, 'FileNotFound']);

      mkdirSync(join(directory, 'm1', 'import', 'mallory'));
      writeFileSync(join(directory, 'm1', 'import', 'mallory', 'any'), 'anything');
      symlinkSync('../default/small.tar.gz', join(directory, 'm1', 'import', 'mallory', 'link'));
      for (const file of ['any', 'link', '..']) {
        const agent = build('m1', noPeer, {}, { source: { ...source, file }, digest }, theirs);
        const status = await agent.run();
        assert.match(
          status?.members?.[0]?.message ?? '',
          /its digest is|it is a symbolic link|not a plain name/,
        );
        assert.deepEqual([status?.digest, status?.members?.[0]?.state], [undefined, 'Failed']);
      }
    });

    it('fetches an image from another member', async () => {
      const agent = build('m2', () => Promise.resolve(contentOf(readFileSync(tarball))), {
        ...known,
        digest,
      });
      const status = await agent.run();
      assert.deepEqual(status?.members, [...known.members, { name: 'm2', state: 'Ready' }]);
      assert((await agent.store.find(digest)) !== undefined);
    });

    for (const [peer, knowsRanges] of [
      ['goes on from there', true],
      ['begins anew, as an earlier release does', false],
    ] as const) {
      it(`keeps the part received before an interruption, from a member that ${peer}`, async () => {
        const bytes = readFileSync(tarball);
        const asked: number[] = [];
        async function* breakOff(): AsyncGenerator<Buffer> {
          yield bytes.subarray(0, 100);
          await elapse(20, 'fault');
          throw new Error('ECONNRESET');
        }
        const fetch: FetchContent = (_member, _name, wanted) => {
          const fromBytes = knowsRanges ? wanted : 0;
          const stream = Readable.from(asked.push(wanted) === 1 ? breakOff() : [bytes.subarray(fromBytes)]);
          return Promise.resolve({ ...contentOf(bytes), fromBytes, stream });
        };
        const member = `cut-${knowsRanges}`;
        const agent = build(member, fetch, { ...known, digest, wantedMembers: [member] });
        await agent.run();
        assert.deepEqual([asked, agent.told], [[0, 100], ['Normal Fetched']]);
      }).timeout(20_000);
    }

    it('discards an image that another member has tampered with', async () => {
      const agent = build('m3', () => Promise.resolve(contentOf(Buffer.from('something else'))), {
        ...known,
        digest,
        wantedMembers: ['m3'],
      });
      await assert.rejects(agent.run(), /its digest is/);
      const own = (await agent.status())?.members?.find((part) => part.name === 'm3');
      assert.equal(own?.state, 'Failed');
      assert.deepEqual(entriesOf('m3'), []);
    });
  });
});
