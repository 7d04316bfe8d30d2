import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readdir, readFile, writeFile } from 'node:fs/promises';
import type { ClientRequest, IncomingMessage } from 'node:http';
import path from 'node:path';
import { Readable } from 'node:stream';
import { buffer, text } from 'node:stream/consumers';
import { isTrue } from '../../src/api/conditions.ts';
import { parseIndex, type ImportStatus } from '../../src/api/formats/export-index.ts';
import { images, instances, snapshots, storageVolumes } from '../../src/api/generated/resources.ts';
import { formatTarEntry, tarEnd } from '../../src/base/tar/header.ts';
import { parseTar } from '../../src/base/tar/plain-files.ts';
import { exportArchive } from '../../src/export/export-archive.ts';
import { importArchive } from '../../src/restore/run-import.ts';
import { readKubeconfig } from '../../src/membership/client/read-kubeconfig.ts';
import { openApiConnection } from '../../src/runtime/api-connection.ts';
import { runMuster } from '../support/clients/run-muster.ts';
import { clusterTimeoutMs, useTestCluster } from '../support/cluster.ts';
import { eventually } from '../support/eventually.ts';
import { findLeader, waitForRoles } from '../support/observers/member-roles.ts';
import { applyImage, buildInstance, waitUntilReady } from '../support/workloads/instances.ts';
import { runInside } from '../support/workloads/moves.ts';

const root = '/apis/muster.dev/v1alpha1/namespaces/default';
const { signal } = new AbortController();

describe('cluster: the subresources export and import', function () {
  this.timeout(clusterTimeoutMs);
  this.bail(true); // each goes on where the one before it ended
  const cluster = useTestCluster({ name: 'export', members: 3, prepare: applyImage });
  const muster = (words: string) => runMuster(cluster(), words.split(' '));
  const endpointOf = (member: number) => ({
    ...readKubeconfig(path.join(cluster().directory, 'kubeconfig')),
    server: `https://${cluster().lab.member(member).address}`,
  });
  const begin = (method: string, route: string, member = 1, headers = {}): ClientRequest =>
    openApiConnection(endpointOf(member))
      .begin({ method, path: `${root}/${route}`, headers: { connection: 'close', ...headers } }, signal)
      .on('error', () => undefined);
  const responseOf = async (request: ClientRequest): Promise<IncomingMessage> =>
    ((await once(request, 'response')) as [IncomingMessage])[0].on('error', () => undefined);
  /** Returns the status code and the last line. */
  const put = async (route: string, body: Buffer, headers = {}): Promise<string> => {
    const response = await responseOf(begin('PUT', route, 1, headers).end(body));
    return `${response.statusCode ?? 0} ${(await text(response)).trim().split('\n').at(-1) ?? ''}`;
  };
  const rewrite = (archive: Buffer, change: (files: Map<string, Buffer>) => unknown): Buffer => {
    const files = new Map(parseTar(archive));
    change(files);
    return Buffer.concat([...[...files].map(([name, content]) => formatTarEntry({ name }, content)), tarEnd]);
  };
  const listNames = async (member = 1): Promise<readonly string[]> => {
    const lists = [images, instances, snapshots, storageVolumes].map((kind) =>
      cluster().list(kind as typeof images, { member }),
    );
    return (await Promise.all(lists)).flat().map(({ metadata }) => metadata.name);
  };
  const onlyOriginal = (member = 1) =>
    eventually('cleanup', 90_000, async () => {
      assert.deepEqual(await listNames(member), ['busybox', 'web', 'web.first', 'web.older']);
    });
  /** It is ready with both snapshots in their order, and its one Image is not being deleted. */
  const finished = (name: string, member = 1) =>
    eventually(`the import of ${name}`, 120_000, async () => {
      assert(isTrue((await cluster().get(instances, name, { member })).status, 'Ready'));
      const own = (await cluster().list(snapshots, { member })).filter(({ spec }) => spec.of.name === name);
      const [first = '', older = ''] = own.map(({ metadata }) => metadata.creationTimestamp);
      assert.deepEqual(
        own.map(({ status }) => isTrue(status, 'Ready')),
        [true, true],
      );
      assert(older < first);
    });
  const remove = async (name: string): Promise<void> => {
    await muster(`delete --force ${name}`);
    await onlyOriginal();
  };
  const leaderNumber = async (): Promise<number> =>
    Number((await findLeader(cluster())).leader.name.slice(1));
  const restart = async (member: number): Promise<void> => {
    await cluster().lab.start(cluster().lab.member(member));
    await waitForRoles(cluster(), { 'database-leader': 1, 'database-voter': 2 }, { member });
  };
  let file: Buffer;

  before(async () => {
    await cluster().apply(buildInstance('web', { placement: { member: 'n2' } }));
    await waitUntilReady(cluster(), ['web']);
    await runInside(cluster(), 'web', 'echo older >/note');
    await muster('snapshot web older');
    await runInside(cluster(), 'web', 'sleep 1; echo first >/note');
    await muster('snapshot web first');
    // More than the socket buffers hold, so that an export that is not read stands still.
    await runInside(cluster(), 'web', 'echo now >/note; head -c 24000000 /dev/urandom >/large');
    await muster('stop --force web');
  });

  it('exports with one GET and imports with one PUT, through a member that does not have the disk', async () => {
    file = await buffer(await responseOf(begin('GET', 'instances/web/export').end()));
    const entries = ['backup/snapshots/older', 'backup/snapshots/first', 'backup/disk', 'backup/index.json'];
    assert.deepEqual([...parseTar(file).keys()], entries);
    await writeFile(path.join(cluster().directory, 'web.tar'), file);
    const put = [
      'replace',
      '--raw',
      `${root}/instances/back/import?target=n3`,
      '-f',
      path.join(cluster().directory, 'web.tar'),
    ];
    assert.match(await cluster().kubectl(put), /"phase":"Succeeded".*"member":"n3"/);
    await finished('back');
    await eventually('one Image that is not being deleted', 30_000, async () => {
      const own = (await cluster().list(images)).filter(({ metadata }) => metadata.name !== 'busybox');
      assert.deepEqual(
        own.map(({ metadata }) => metadata.deletionTimestamp),
        [undefined],
      );
    });
    assert.equal(await muster('file pull back/note -'), 'now\n');
    await muster('restore back older');
    assert.equal(await muster('file pull back/note -'), 'older\n');
    await remove('back');
  });

  it('refuses bad requests and damaged files, and leaves nothing', async () => {
    const torn = Buffer.from(file).fill('x', 10_000_000, 10_000_100);
    const withIndexFirst = rewrite(torn, (files) => {
      const disks = [...files].filter(([name]) => name !== 'backup/index.json');
      for (const [name] of disks) files.delete(name);
      for (const [name, content] of disks) files.set(name, content);
    });
    const change = (name: string, content?: string) =>
      rewrite(file, (files) =>
        content === undefined ? files.delete(name) : files.set(name, Buffer.from(content)),
      );
    for (const [route, body, want] of [
      ['instances/web/import', file, /^409 .*already exists/],
      ['instances/bad/import?dryRun=All', file, /^400 .*invalid parameter dryRun/],
      ['instances/bad/import?target=n9', file, /^400 .*member n9/],
      ['instances/bad/import', file.subarray(0, 9_000), /^400 .*it is truncated; everything .* removed/],
      ['instances/bad/import', torn, /^400 .*the digest of backup\/disk is/],
      [
        'instances/bad/import',
        change('backup/index.json', '{"format":"muster-export/1"}'),
        /^400 .*index is incomplete/,
      ],
      ['instances/bad/import', withIndexFirst, /^400 .*it is damaged: the digest of backup\/disk differs/],
      ['instances/bad/import', change('backup/disk'), /^400 .*backup\/disk is missing/],
      ['instances/bad/import', Buffer.alloc(2_000, 'x'), /^400 .*wrong checksum/],
      ['storagevolumes/bad/import?type=iso&pool=local', Buffer.alloc(40_000), /^400 .*not an ISO image/],
    ] as const)
      assert.match(await put(route, body), want);
    await assert.rejects(cluster().kubectl(['get', '--raw', `${root}/instances/none/export`]), /NotFound/);
    assert.doesNotMatch(JSON.stringify(await cluster().kubectl(['get', 'events'])), /FileNotFound/);
    await onlyOriginal();
  });

  it('takes an ISO image, and a VM whose type only the index at the end reveals', async () => {
    const iso = Buffer.alloc(1024 ** 2).fill('CD001', 0x8001, 0x8006);
    assert.match(await put('storagevolumes/cd/import?type=iso&pool=local', iso), /^200 .*Succeeded/);
    const exported = await buffer(await responseOf(begin('GET', 'storagevolumes/cd/export', 3).end()));
    await muster('volume delete local cd');
    assert.match(await put('instances/-/import', exported), /^400 .*contains a volume/);
    assert.match(await put('storagevolumes/-/import', exported), /^200 .*Succeeded.*"name":"cd"/);
    const { status } = await cluster().get(storageVolumes, 'cd');
    assert.deepEqual(await readFile(path.join(status?.path ?? '', 'root.img')), iso);
    await muster('volume delete local cd');
    const ofVm = rewrite(exported, (files) => {
      const { volume: _volume, ...index } = parseIndex(String(files.get('backup/index.json')));
      const instance = { name: 'vm', spec: { type: 'virtual-machine' } };
      files.set('backup/index.json', Buffer.from(JSON.stringify({ ...index, instance })));
    });
    assert.match(await put('instances/-/import', ofVm), /^200 .*Succeeded/);
    await remove('vm');
  });

  it("works with the caller's rights, and is audited under the caller's name", async () => {
    const grant = async (name: string, ...rules: readonly (readonly [string[], string[]])[]) => {
      const head = { apiVersion: 'rbac.authorization.k8s.io/v1', metadata: { name } };
      const all = rules.map(([verbs, resources]) => ({ apiGroups: ['muster.dev'], verbs, resources }));
      await cluster().apply({ ...head, kind: 'Role', rules: all });
      const roleRef = { apiGroup: 'rbac.authorization.k8s.io', kind: 'Role', name };
      await cluster().apply({ ...head, kind: 'RoleBinding', roleRef, subjects: [{ kind: 'User', name }] });
    };
    const exportAs = async (user: string): Promise<string> => {
      const response = await responseOf(
        begin('GET', 'instances/web/export?snapshots=false', 1, { 'impersonate-user': user }).end(),
      );
      const body = await buffer(response);
      return response.statusCode === 200 ? [...parseTar(body).keys()].join() : String(body);
    };
    await grant('looker', [['get'], ['instances']]);
    await grant('reader', [['get'], ['instances', 'snapshots', 'snapshots/content']]);
    await grant(
      'taker',
      [['get'], ['instances', 'snapshots/content']],
      [['create', 'delete', 'get'], ['snapshots']],
    );
    await grant(
      'filler',
      [
        ['create', 'delete', 'get', 'update'],
        ['images', 'images/content'],
      ],
      [['get'], ['instances']],
    );
    assert.match(await exportAs('looker'), /cannot get resource ..instances\/export/);
    assert.match(await exportAs('reader'), /reader.. cannot create resource ..snapshots/);
    assert.equal(await exportAs('taker'), 'backup/disk,backup/index.json');
    const as = (user: string) => ({ 'impersonate-user': user });
    assert.match(await put('instances/bad/import', file, as('taker')), /^403 .*instances\/import/);
    assert.match(
      await put('instances/bad/import', file, as('filler')),
      /^403 .*cannot create resource ..instances/,
    );
    const head = { apiVersion: 'muster.dev/v1alpha1', kind: 'Restriction', metadata: { name: 'default' } };
    await cluster().apply({ ...head, spec: { snapshots: true } });
    assert.match(await exportAs('taker'), /does not allow the content of a snapshot/);
    await cluster().kubectl(['delete', 'restriction', 'default']);
    await onlyOriginal();
    const audit = path.join(cluster().lab.member(1).dataDirectory, 'audit');
    const logs = await Promise.all(
      (await readdir(audit)).map((name) => readFile(path.join(audit, name), 'utf8')),
    );
    assert.match(logs.join(''), /"verb":"create".*"user":{"username":"taker".*"resource":"snapshots"/);
  });

  it('runs in a client too, and packs a disk twice if it cannot be spooled', async () => {
    await using clusterApi = cluster().openApi(1);
    const client = { clusterApi, endpoint: endpointOf(1), namespace: 'default', signal, lasting: signal };
    const order = { of: { kind: 'Instance', name: 'web' }, withSnapshots: true } as const;
    const padded = await buffer(
      exportArchive(client, { ...order, spoolDirectory: path.join(cluster().directory, 'none') }),
    );
    assert(padded.length > file.length + 3 * 1024 ** 2);
    const indexFirst = rewrite(padded, (files) => {
      for (const [name, content] of [...files].slice(0, -1)) if (files.delete(name)) files.set(name, content);
    });
    const statuses: ImportStatus[] = [];
    const content = Readable.from([indexFirst]);
    await importArchive(client, { kind: 'Instance', name: 'padded' }, { content }, (status) =>
      statuses.push(status),
    );
    assert.equal(statuses.at(-1)?.phase, 'Succeeded');
    assert.equal(await muster('file pull padded/note -'), 'now\n');
    await remove('padded');
  });

  it('leaves nothing when the client disconnects during an export or an upload', async () => {
    const exporting = begin('GET', 'instances/web/export').end();
    await responseOf(exporting);
    assert((await listNames()).some((name) => name.startsWith('web.export-')));
    exporting.destroy();
    await onlyOriginal();

    const importing = begin('PUT', 'instances/cut/import');
    importing.write(file.subarray(0, file.length / 2));
    await eventually('an Image for each disk', 60_000, async () =>
      assert.equal((await cluster().list(images)).length, 4),
    );
    importing.destroy();
    await onlyOriginal();
    await eventually('no stored content', 30_000, async () => {
      for (const { dataDirectory } of await cluster().lab.listMembers())
        assert.equal((await readdir(path.join(dataDirectory, 'images'))).length, 1);
    });
  });

  it('finishes an import whose client disconnects right after its last byte', async () => {
    const importing = begin('PUT', 'instances/gone/import').end(file);
    await once(importing, 'finish');
    importing.destroy();
    await finished('gone');
    await remove('gone');
  });

  it('finishes an export although the leader dies in the middle', async () => {
    const leader = await leaderNumber();
    const other = leader === 1 ? 3 : 1;
    await muster(`move web --target n${other}`);
    const response = await responseOf(begin('GET', 'instances/web/export', other).end());
    await cluster().kill(cluster().lab.member(leader));
    assert.equal(parseTar(await buffer(response)).size, 4);
    await onlyOriginal(other);
    await restart(leader);
  });

  for (const [name, when] of [
    ['early', 'right after the last byte'],
    ['late', 'while the objects are created'],
  ] as const) {
    it(`finishes an import once, although the client leaves and the leader dies ${when}`, async () => {
      const leader = await leaderNumber();
      const member = leader === 1 ? 3 : 1;
      const importing = begin('PUT', `instances/${name}/import?target=n${member}`, member).end(file);
      await once(importing, 'finish');
      if (name === 'late')
        await eventually('a snapshot', 60_000, () => cluster().get(snapshots, 'late.older', { member }));
      importing.destroy();
      await cluster().kill(cluster().lab.member(leader));
      await finished(name, member);
      await restart(leader);
      await remove(name);
    });
  }

  it('finishes an accepted import although the leader that served it dies, and its Images expire', async () => {
    const leader = await leaderNumber();
    const other = leader === 1 ? 3 : 1;
    await responseOf(begin('PUT', `instances/orphan/import?target=n${other}`, leader).end(file));
    await cluster().kill(cluster().lab.member(leader));
    await finished('orphan', other);
    const left = (await cluster().list(images, { member: other })).filter(
      ({ metadata }) => metadata.name !== 'busybox',
    );
    // Eight days, and the margin for the members' clocks.
    const latestMs = Date.now() + 8 * 86_400_000 + 3_600_000;
    for (const { spec } of left) assert(Date.parse(spec.expiresAt ?? '') <= latestMs, spec.expiresAt);
    await restart(leader);
  });
});
