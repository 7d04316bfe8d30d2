import assert from 'node:assert/strict';
import { globSync, mkdirSync, readFileSync, statSync } from 'node:fs';
import type { RequestListener } from 'node:http';
import path from 'node:path';
import { gunzipSync } from 'node:zlib';
import { musterProgram } from '../../scripts/lab/musterd-program.ts';
import { runCommand, tryCommand } from '../../scripts/lab/run-command.ts';
import { readCrds } from '../../src/manifests/sync-definitions.ts';
import { root } from '../../scripts/root.ts';
import { runMuster } from '../support/clients/run-muster.ts';
import { clusterTimeoutMs, useTestCluster } from '../support/cluster.ts';
import { eventually } from '../support/eventually.ts';
import { openWorld, serverAddressOf } from '../support/fields/world.ts';
import { inputCases, lastInputCases, type InputCase, type Scene } from '../support/secrets/input-cases.ts';
import { listSecretInputs } from '../support/secrets/list-inputs.ts';
import { watchMarkers } from '../support/secrets/markers.ts';
import { startWebServer } from '../support/servers/web-server.ts';
import { applyImage } from '../support/workloads/instances.ts';

describe('smoke: a marker in every input that can carry a secret', function () {
  this.timeout(clusterTimeoutMs);
  const cleanUp = new AsyncDisposableStack();
  after(() => cleanUp.disposeAsync());
  const cluster = useTestCluster({ name: 'secrets', members: 1, prepare: applyImage });
  let scene: Scene;
  const use = (one: InputCase) => one.use(scene, (input) => scene.markers.create(input));
  const findInFiles = (pattern: string) => {
    const files = globSync(path.join(cluster().directory, pattern)).filter((file) => statSync(file).isFile());
    assert.notDeepEqual(files, []);
    return files.flatMap((file) => {
      const bytes = readFileSync(file);
      const text = (file.endsWith('.gz') ? gunzipSync(bytes) : bytes).toString('latin1');
      return scene.markers.findIn(text).map((input) => `${input} in ${file}`);
    });
  };

  before(async () => {
    const world = openWorld(cluster(), cleanUp);
    const markers = cleanUp.use(watchMarkers());
    const sent = new Set<string>();
    const refuse: RequestListener = ({ url, headers }, response) => {
      // The program that sent it is still running.
      markers.scanProcesses();
      const request = JSON.stringify({ url, headers });
      for (const input of markers.findIn(request)) sent.add(input);
      response.writeHead(401, { 'www-authenticate': 'Basic realm="test"' }).end(request);
    };
    const { url } = cleanUp.use(await startWebServer(refuse, undefined, serverAddressOf(world)));
    const untilSent = (input: string) =>
      eventually(`the use of ${input}`, 60_000, () => assert(sent.has(input)));
    scene = { ...world, markers, url, untilSent };
  });

  it('has a case for each such input', async () => {
    const covered = [...inputCases, ...lastInputCases].flatMap(({ inputs }) => inputs);
    assert.deepEqual(
      (await listSecretInputs()).filter((input) => !covered.includes(input)),
      [],
    );
  });

  it('uses each marker', async () => {
    // All must end before the cluster is removed.
    const results = await Promise.allSettled(inputCases.map(use));
    const errors = results.flatMap((one) => (one.status === 'rejected' ? [one.reason as Error] : []));
    if (errors.length > 0) assert.fail(errors.map(({ stack }) => stack).join('\n'));
    for (const one of lastInputCases) await use(one);
  });

  it('finds none in a backup without its key', async () => {
    const { directory, kubectlEnv: env } = cluster();
    const backups = path.join(directory, 'backups');
    mkdirSync(backups);
    for (const line of [`create nightly ${backups} --member n1`, 'run nightly', `store ${backups}/store.tar`])
      await runCommand('env', ['-C', directory, ...musterProgram(), 'backup', ...line.split(' ')], {
        env,
        timeoutMs: clusterTimeoutMs,
      });
    for (const file of ['backup-nightly.key', 'store-backup.key'])
      scene.markers.add(
        file,
        /AGE-SECRET-KEY-\w+/.exec(readFileSync(path.join(directory, file), 'utf8'))?.[0] ?? assert.fail(),
      );
    assert.deepEqual(findInFiles('backups/**'), []);
    assert.match(readFileSync(`${backups}/store.tar`, 'latin1'), /^age-encryption/);
    const [repository = ''] = globSync(`${backups}/*.restic`);
    const { stderr } = await tryCommand(
      'restic',
      ['snapshots', '--no-cache', '--no-lock', `--repo=${repository}`],
      { env: { ...env, RESTIC_PASSWORD: 'muster' } },
    );
    assert.match(stderr, /wrong password/);
  });

  it('finds none in a log or an audit entry', async () => {
    assert.deepEqual(findInFiles('members/**/*.log'), []);
    const audit = await runMuster(cluster(), ['audit', '-o', 'json']);
    assert.match(audit, /env=A/);
    assert.deepEqual(scene.markers.findIn(audit), []);
  });

  it('finds none in an Event or a status', async () => {
    const plurals = (await readCrds(path.join(root, 'crds'))).map(({ metadata }) => metadata.name);
    const texts = [
      await cluster().kubectl(['get', 'events', '-A', '-o=json']),
      await cluster().kubectl(['get', plurals.join(), '-A', '-o=jsonpath={.items[*].status}']),
    ];
    const lines = texts.flatMap((text) => text.split(/\n|","/));
    assert.deepEqual(
      lines.filter((line) => scene.markers.findIn(line).length > 0),
      [],
    );
  });

  it('has found none in the arguments of a process', () => {
    assert.deepEqual([...scene.markers.exposed], []);
  });
});
