import assert from 'node:assert/strict';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { gunzipSync } from 'node:zlib';
import { runCommand } from '../../scripts/lab/run-command.ts';
import { waitUntilServing } from '../../scripts/lab/wait-until-serving.ts';
import { indexEntry, listDisks, type ExportIndex } from '../../src/api/formats/export-index.ts';
import { operations } from '../../src/api/generated/resources.ts';
import { runMuster } from '../support/clients/run-muster.ts';
import { clusterTimeoutMs, useTestCluster } from '../support/cluster.ts';
import { compose } from '../support/compose.ts';
import { eventually } from '../support/eventually.ts';
import { assertNoLeak, buildSecret, createCanary } from '../support/workloads/inputs.ts';
import { applyImage, buildInstance, buildList } from '../support/workloads/instances.ts';
import { driveMachine } from '../support/workloads/machines.ts';

/** Leaves the uncompressed disks beside the file. */
async function unpackExport(file: string): Promise<void> {
  const directory = `${file}.d`;
  await mkdir(directory);
  await runCommand('tar', ['-xf', file, '-C', directory]);
  const index = JSON.parse(await readFile(path.join(directory, indexEntry), 'utf8')) as ExportIndex;
  for (const [entry, { metadataBytes }] of listDisks(index)) {
    const disk = gunzipSync((await readFile(path.join(directory, entry))).subarray(metadataBytes));
    assert(disk.includes('BusyBox v'), `a search finds nothing in ${entry}`);
    await writeFile(path.join(directory, `${entry}.raw`), disk);
  }
}

// VMs and the real cloud-init are in test/long/instances/secrets.test.ts.
describe('cluster: Secrets and ConfigMaps in containers', function () {
  this.timeout(clusterTimeoutMs);
  const cluster = useTestCluster({ name: 'secrets', members: 2, prepare: applyImage });
  const muster = (line: string) => runMuster(cluster(), line.split(' '));
  const system = driveMachine(cluster, 'system');
  const app = driveMachine(cluster, 'app');
  const both = (check: (one: typeof app) => Promise<unknown>) => Promise.all([system, app].map(check));
  const canary = createCanary();
  const passwordOf = (version: number) => `${canary}-${version}\n"two" `;
  const setSecret = (version: number, more = {}) =>
    cluster().apply(
      buildSecret('db', { password: passwordOf(version), blob: Buffer.from([0, 255, 10]), ...more }),
    );
  const readFirstProcess = async (one: typeof app) => {
    const { status } = await one.untilReady();
    const variables = (await readFile(`/proc/${status?.pid ?? 0}/environ`, 'utf8')).split('\0');
    return variables.filter((variable) => /^(PASSWORD|APP_)/.test(variable)).toSorted();
  };
  const variablesOf = (version: number) => [
    'APP_MODE=fast',
    'APP_URL=fast://db',
    `PASSWORD=${passwordOf(version)}`,
  ];
  const untilFile = (one: typeof app, version: number) =>
    eventually('the file has changed', 20_000, async () =>
      assert.equal(await one.sh('cat /run/secrets/password; echo .'), `${passwordOf(version)}.`),
    );
  const countMounts = async (member: string) =>
    (await readFile('/proc/self/mounts', 'utf8'))
      .split('\n')
      .filter((line) =>
        line.startsWith(`muster-inputs ${cluster().lab.member(Number(member)).dataDirectory}/`),
      ).length;

  before(async () => {
    const common = {
      placement: { member: 'n1' },
      config: { 'environment.APP_MODE': 'slow' },
      envFrom: [{ prefix: 'APP_', configMapRef: { name: 'settings' } }],
      env: [
        { name: 'PASSWORD', valueFrom: { secretKeyRef: { name: 'db', key: 'password' } } },
        { name: 'APP_URL', value: '$(APP_MODE)://db' },
      ],
      files: [{ path: '/run/secrets', secretRef: { name: 'db' }, mode: '0440', uid: 7, gid: 8 }],
    };
    await cluster().apply(
      buildList([
        { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'settings' }, data: { MODE: 'fast' } },
        buildInstance('system', { ...common, security: { guestSocket: true } }),
        buildInstance('app', {
          ...common,
          application: { command: ['sleep', '1000'], stopSignal: 'SIGKILL' },
        }),
      ]),
    );
  });

  it('holds the start while a Secret or its key is missing', async () => {
    await both((one) => one.untilTold(/"SecretNotFound"/));
    await cluster().apply(buildSecret('db', { other: '' }));
    const { status } = await system.untilTold(/has no key \\"password/);
    const ready = status?.conditions?.find(({ type }) => type === 'Ready');
    assert.deepEqual([status?.pid, ready?.status, ready?.reason], [undefined, 'False', 'KeyNotFound']);
    await setSecret(1, { old: '' });
  });

  it('gives the variables to the first process and to exec', async () => {
    await both(async (one) => {
      assert.deepEqual(await readFirstProcess(one), variablesOf(1));
      assert.equal(await one.sh('echo "$PASSWORD."'), `${passwordOf(1)}.`);
    });
    assert.equal(await muster('exec app --env APP_MODE=own -- sh -c echo$IFS$APP_MODE'), 'own\n');
  });

  it('gives files with their owner and mode, on a read-only tmpfs', async () => {
    const script = `cd /run/secrets; stat -Lc '%a %u %g' password; stat -fc %T .; od -An -tx1 blob; touch new 2>&1 || :`;
    await both(async (one) => assert.match(await one.sh(script), /^440 7 8\ntmpfs\n 00 ff 0a\n.*Read-only/));
  });

  it('applies a changed value to files and exec immediately, and to PID 1 at the next start', async () => {
    await setSecret(2);
    await both(async (one) => {
      await untilFile(one, 2);
      assert.equal(await one.sh('ls /run/secrets; echo "$PASSWORD."'), `blob\npassword\n${passwordOf(2)}.`);
      assert.deepEqual(await readFirstProcess(one), variablesOf(1));
    });
    await muster('restart app system --force');
    await both(async (one) => assert.deepEqual(await readFirstProcess(one), variablesOf(2)));
  });

  it('keeps the injected values when the container reboots itself', async () => {
    const before = (await system.untilReady()).status?.pid;
    await cluster().tryKubectl(['exec', 'system', '--', 'reboot', '-f']);
    await system.until('has rebooted', ({ pid }) => pid !== undefined && pid !== before);
    assert.deepEqual(await readFirstProcess(system), variablesOf(2));
    await untilFile(system, 2);
  });

  it('keeps running with its values when the Secret is deleted, also over a restart of musterd', async () => {
    const before = (await app.untilReady()).status?.pid;
    await cluster().kubectl(['delete', 'secret', 'db']);
    await app.untilTold(/running with its previous values/);
    await cluster().kill(cluster().lab.member(1));
    await cluster().lab.start(cluster().lab.member(1));
    await waitUntilServing(cluster().lab.member(1));
    await untilFile(app, 2);
    assert.equal(await app.sh('echo "$PASSWORD."'), `${passwordOf(2)}.`);
    await assert.rejects(muster('move app --target n2'), /Secret "db" does not exist/);
    await app.patch({ placement: { member: 'n1' } });
    await setSecret(3);
    await both((one) => untilFile(one, 3));
    assert.equal((await app.untilReady()).status?.pid, before);
  });

  it('refuses a copy to a user who may not read the Secret', async () => {
    await cluster().kubectl(
      'create role copier --verb=* --resource=instances.muster.dev,operations.muster.dev,snapshots.muster.dev,snapshots.muster.dev/content,images.muster.dev/content,configmaps'.split(
        ' ',
      ),
    );
    await cluster().kubectl('create rolebinding copier --role=copier --user=ann'.split(' '));
    const spec = { action: 'Copy', of: { kind: 'Instance', name: 'app' }, to: { name: 'twin' } };
    const operation = {
      apiVersion: operations.apiVersion,
      kind: operations.kind,
      metadata: { name: 'copy' },
      spec,
    };
    await cluster().kubectl(['create', '--as=ann', '-f', '-'], { input: JSON.stringify(operation) });
    await eventually('the copy has failed', 20_000, async () =>
      assert.match(
        JSON.stringify(await cluster().get(operations, 'copy')),
        /references Secret .*ann.* may not get/,
      ),
    );
  });

  it('provides the injected values after the container is moved', async () => {
    await muster('move system --target n2');
    assert.deepEqual(await readFirstProcess(system), variablesOf(3));
    await untilFile(system, 3);
  });

  it('leaves no value in objects, logs, arguments, snapshots, exports or host files', async () => {
    await system.patch({ cloudInit: { userDataFrom: { secretKeyRef: { name: 'db', key: 'password' } } } });
    await muster('restart system --force --no-wait');
    await system.untilTold(/CloudInitMissing/);
    assert.match(await system.sh('cat /var/lib/cloud/seed/nocloud-net/user-data'), new RegExp(canary));
    await muster('snapshot system first');
    for (const name of ['system', 'app']) {
      const file = path.join(cluster().directory, `${name}.tar`);
      await muster(`export ${name} ${file}`);
      await unpackExport(file);
    }
    const session = app.sh('touch /tmp/open; until [ -e /tmp/close ]; do sleep 0.1; done');
    await app.untilTrue('[ -e /tmp/open ]');
    await assertNoLeak(cluster(), canary).finally(() => app.sh('touch /tmp/close'));
    await session;
  });

  it('leaves no tmpfs on the host of an instance that has stopped, moved or been deleted', async () => {
    assert.deepEqual([await countMounts('1'), await countMounts('2')], [1, 1]);
    await muster('stop app --force');
    await muster('delete system --force');
    assert.deepEqual([await countMounts('1'), await countMounts('2')], [0, 0]);
  });

  it('reports that the path of files must be a directory, and starts once it is', async () => {
    const filesAt = (where: string) => ({ files: [{ path: where, secretRef: { name: 'db' } }] });
    await cluster().apply(buildInstance('wrong', filesAt('/etc/passwd')));
    const wrong = driveMachine(cluster, 'wrong');
    await wrong.untilTold(/\/etc\/passwd is a file in the container, and the path must be a directory/);
    await wrong.patch(filesAt('/etc/shop'));
    await wrong.untilReady();
  });

  it('gives a Compose service its secrets and its env_file', async () => {
    const service =
      '{ image: x, command: sleep 1000, stop_signal: SIGKILL, read_only: true, env_file: a.env, secrets: [a_key] }';
    const { objects } = await compose(`services: { shop: ${service} }\nsecrets: { a_key: { file: key } }`, {
      'a.env': 'A="b\\nc"',
      key: 'd',
    });
    const local = objects
      .filter(({ kind }) => kind !== 'Image')
      .map((object) =>
        'spec' in object ? { ...object, spec: { ...object.spec, image: 'busybox' } } : object,
      );
    await cluster().apply(buildList(local));
    const shop = driveMachine(cluster, 'shop');
    await shop.untilReady();
    assert.equal(await shop.sh('echo "$A"; cat /run/secrets/a_key'), 'b\nc\nd');
  });
});
