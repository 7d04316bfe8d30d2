import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';

import { runCommand } from '../../../scripts/lab/run-command.ts';
import { root } from '../../../scripts/root.ts';
import { findCondaTool } from '../../support/clients/conda-tools.ts';
import { runMuster } from '../../support/clients/run-muster.ts';
import { useTestCluster } from '../../support/cluster.ts';
import { eventually } from '../../support/eventually.ts';
import {
  applyImage,
  applyInstances,
  buildInstance,
  waitUntilReady,
} from '../../support/workloads/instances.ts';

/** Runs a program until it is disposed of, and collects what it prints. */
function start(program: string, args: readonly string[], env: NodeJS.ProcessEnv) {
  const child = spawn(program, args, { env, stdio: ['ignore', 'pipe', 'pipe'] });
  const exited = once(child, 'exit');
  const printed = { stdout: '', stderr: '' };
  child.stdout.on('data', (chunk: Buffer) => (printed.stdout += String(chunk)));
  child.stderr.on('data', (chunk: Buffer) => (printed.stderr += String(chunk)));
  return {
    printed,
    async [Symbol.asyncDispose]() {
      child.kill('SIGKILL');
      await exited;
    },
  };
}

describe('long: stern and Prometheus', function () {
  this.timeout(240_000);
  const cluster = useTestCluster({ name: 'stern', members: 2, prepare: applyImage });
  const say = (name: string, line: string) =>
    cluster().kubectl(['exec', name, '--', 'sh', '-c', `echo ${line} >/dev/console`]);

  describe('stern', () => {
    const stern = (...args: readonly string[]) =>
      runCommand(findCondaTool('bin/stern'), ['--no-follow', ...args], { env: cluster().kubectlEnv });
    before(async () => {
      await cluster().apply(buildInstance('log-2', { placement: { member: 'n2' } }));
      await applyInstances(cluster(), ['log-1']);
      await waitUntilReady(cluster(), ['log-2']);
    });

    it('prints each line with the time when it was written, and selects by it', async () => {
      const beforeMs = Date.now();
      await say('log-2', 'early');
      const afterMs = Date.now();
      // No client reads the log meanwhile, so the member has to record the time on its own.
      await cluster().kubectl(['exec', 'log-2', '--', 'sh', '-c', 'sleep 20; echo late >/dev/console']);
      const recent = await stern('log-2', '--since=15s');
      assert.match(recent, /late/);
      assert.doesNotMatch(recent, /early/);
      const all = await stern('log-2', '--timestamps', '--timezone=UTC');
      const atMs = Date.parse(/^log-2 instance (\S+) .*early/m.exec(all)?.[1] ?? '');
      assert.ok(atMs >= beforeMs && atMs <= afterMs + 5_000, all);
    });

    it('follows instances on two members through a restart, and prints a new line once', async () => {
      await using following = start(findCondaTool('bin/stern'), ['log-'], cluster().kubectlEnv);
      const sayAndSee = async (name: string, line: string): Promise<void> => {
        await say(name, line);
        await eventually(line, 30_000, () => {
          assert.match(following.printed.stdout, new RegExp(`^${name} instance .*${line}`, 'm'));
          return Promise.resolve();
        });
      };
      await sayAndSee('log-1', 'first');
      await sayAndSee('log-2', 'second');
      await runMuster(cluster(), ['restart', '--force', 'log-1']);
      await waitUntilReady(cluster(), ['log-1']);
      await sayAndSee('log-1', 'restarted');
      await sayAndSee('log-1', 'last');
      assert.equal(following.printed.stdout.match(/restarted/g)?.length, 1, following.printed.stdout);
    });

    it('prints the log of a stopped instance', async () => {
      await say('log-2', 'farewell');
      await runMuster(cluster(), ['stop', '--force', 'log-2']);
      assert.match(await stern('log-2'), /farewell/);
    });
  });

  it('Prometheus discovers members and annotated instances, set up as the how-to says', async () => {
    const { directory, kubectlEnv: env, lab } = cluster();
    const page = await readFile(path.join(root, 'docs/how-to/monitoring.md'), 'utf8');
    const section = /^## Prometheus and Grafana$[^]*?^## /m.exec(page)?.[0] ?? '';
    const blocks = (type: string) =>
      Array.from(
        section.matchAll(new RegExp(`^\`\`\`${type}\n([^]*?)^\`\`\``, 'gm')),
        ([, block = '']) => block,
      );
    const { address: server, ipAddress, namespace } = lab.member(1);
    await cluster().apply(buildInstance('web', { placement: { member: 'n1' } }));
    await applyInstances(cluster(), ['unmarked']);
    await waitUntilReady(cluster(), ['web']);
    const exporter =
      'echo "shop_orders 7" >/tmp/metrics; setsid httpd -p 9100 -h /tmp </dev/null >/dev/null 2>&1';
    await cluster().kubectl(['exec', 'web', '--', 'sh', '-c', exporter]);
    await runCommand('bash', ['-ec', `cd "$0"\n${blocks('sh').join('')}`, directory], { env });
    const jobs = blocks('yaml').at(-1)?.replaceAll('10.0.0.1:8443', server);
    const config = path.join(directory, 'prometheus.yml');
    await writeFile(config, `global: { scrape_interval: 2s }\n${jobs}`);
    const address = `${ipAddress}:9090`;
    // On the host of n1, which has a route to its instances.
    await using prometheus = start(
      'nsenter',
      [
        `--net=/run/netns/${namespace}`,
        findCondaTool('bin/prometheus'),
        `--config.file=${config}`,
        `--storage.tsdb.path=${directory}/tsdb`,
        `--web.listen-address=${address}`,
      ],
      env,
    );
    const expectSeries = (query: string, label: string, want: readonly string[]) =>
      eventually(query, 60_000, async () => {
        const response = await fetch(`http://${address}/api/v1/query?query=${encodeURIComponent(query)}`);
        const { data } = (await response.json()) as {
          data: { result: { metric: Record<string, string> }[] };
        };
        assert.deepEqual(
          data.result.map(({ metric }) => metric[label]).toSorted(),
          want,
          prometheus.printed.stderr,
        );
      });
    await expectSeries('up{job="muster"} == 1', 'instance', ['n1', 'n2']);
    await expectSeries('lxd_procs_total{name="web"}', 'name', ['web']);
    await expectSeries('up{job="instances"}', 'name', ['web']);
    await expectSeries('shop_orders == 7', 'name', ['web']);
    assert.doesNotMatch(prometheus.printed.stderr, /forbidden|level=error/i);
  });
});
