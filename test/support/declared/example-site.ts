// Hosts and servers for docs/how-to/site.md, whose commands run as the page has them.
import assert from 'node:assert/strict';
import { cp, glob, mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';

import { ensureHub, ensureMemberNetwork } from '../../../scripts/lab/host-network.ts';
import { createLab } from '../../../scripts/lab/lab.ts';
import { onHostOf } from '../../../scripts/lab/member-process.ts';
import { musterdProgram, musterProgram } from '../../../scripts/lab/musterd-program.ts';
import { identifyProcess } from '../../../scripts/lab/processes.ts';
import { runCommand, tryCommand } from '../../../scripts/lab/run-command.ts';
import { describeNetwork } from '../../../scripts/lab/spec.ts';
import { root } from '../../../scripts/root.ts';
import { claimDirectory } from '../claim-directory.ts';
import { buildTestCluster, type TestCluster } from '../cluster.ts';
import { wireClusters } from '../clusters/linked-clusters.ts';
import type { Step } from '../docs/parse-commands.ts';
import { buildPostgresApplication } from '../images/postgres-application.ts';
import { startGitServer } from '../servers/git-server.ts';
import { startRegistry } from '../servers/registry.ts';

export type City = 'paris' | 'rome';

interface CityOptions {
  /** Of its lab, as for a test cluster. */
  readonly name: string;
  /** The example's further hosts are left out. */
  readonly hosts: number;
}

interface CityStage extends CityOptions {
  readonly cluster: TestCluster;
  /** The example's placeholders, with their values as this city reaches them. */
  readonly values: Map<string, string>;
}

const cities = ['paris', 'rome'] as const;
const exampleNetworks = { paris: '192.0.2.', rome: '198.51.100.' };

export class ExampleSite implements AsyncDisposable {
  /** What the commands have printed. */
  readonly outputs: string[] = [];
  readonly #started = new AsyncDisposableStack();
  readonly #stages = new Map<City, CityStage>();
  #desk = '';

  /** Leaves a checkout of the example, with the placeholders replaced, and hosts on which nothing runs. */
  async prepare(options: Readonly<Record<City, CityOptions>>): Promise<void> {
    const desk = await claimDirectory(`${options.paris.name}-desk`);
    this.#desk = desk.directory;
    this.#started.defer(() =>
      rm(desk.directory, { recursive: true, force: true }).then(() => desk.release()),
    );
    await rm(this.#desk, { recursive: true, force: true });
    for (const city of cities) await this.#addCity(city, options[city]);
    await wireClusters(this.cluster('paris'), this.cluster('rome'));
    const image = await buildPostgresApplication();
    const origin = path.join(this.#desk, 'origin.git');
    await runCommand('git', ['init', '--bare', '--initial-branch=main', origin]);
    await runCommand('git', ['clone', origin, this.checkout]);
    await cp(path.join(root, 'examples/site'), this.checkout, { recursive: true });
    for (const city of cities) {
      const { cluster, values } = this.#stage(city);
      // Each city reaches the servers on its own wire.
      const host = `${describeNetwork(cluster.lab.spec)}.1`;
      const git = this.#started.use(await startGitServer({ host }));
      await runCommand('ln', ['-s', origin, path.join(git.root, 'site.git')]);
      const registry = this.#started.adopt(await startRegistry(host), (one) => one.close());
      registry.push('postgres:17', image);
      await mkdir(path.join(this.#desk, 'backups', city), { recursive: true });
      values.set('https://git.example.org/', git.url).set('https://registry.example.org', registry.url);
      values.set('/mnt/backups', path.join(this.#desk, 'backups'));
      for (const one of cities)
        values.set(exampleNetworks[one], `${describeNetwork(this.cluster(one).lab.spec)}.`);
      await this.#adaptFiles(city);
    }
  }

  get checkout(): string {
    return path.join(this.#desk, 'site');
  }

  get keys(): string {
    return path.join(this.#desk, 'keys');
  }

  cluster(city: City): TestCluster {
    return this.#stage(city).cluster;
  }

  /** Runs a command on the host that its comment names, unless that host is left out. Returns its output. */
  async run({ command, place = '' }: Pick<Step, 'command' | 'place'>): Promise<string> {
    const city = cities.find((one) => place.startsWith(one));
    if (city === undefined) {
      assert.equal(place, 'workstation', command);
      const git = 'git() { command git -c user.name=Ann -c user.email=ann@example.com "$@"; }';
      return this.#runShell(['env'], [git, `cd ${this.checkout}`, command]);
    }
    const { cluster, hosts, values } = this.#stage(city);
    const index = Number(place.slice(city.length));
    if (index > hosts) return '';
    const member = cluster.lab.member(index);
    const dataDir = `--data-dir ${member.dataDirectory}`;
    const muster = musterProgram().join(' ');
    const output = await this.#runShell(
      onHostOf(member, []),
      [
        `export KUBECONFIG=${member.dataDirectory}/admin.kubeconfig`,
        `muster() { case $1 in init | join) ${muster} "$@" ${dataDir} ;; *) ${muster} "$@" ;; esac; }`,
        `musterd() { ${musterdProgram().join(' ')} "$@" ${dataDir}; }`,
        `cd ${this.keys}`,
        replaceAll(command, values),
      ],
      member.pidFile,
    );
    if (command.startsWith('muster init')) await this.#writeKubeconfig(city);
    return output;
  }

  /** Replaces every host of the city by an empty one. */
  async destroy(city: City): Promise<void> {
    await this.cluster(city).lab.purge();
    await this.#createHosts(city);
    await wireClusters(this.cluster('paris'), this.cluster('rome'));
  }

  /** Returns the files into which the members log and audit. */
  async listLogs(): Promise<readonly string[]> {
    const patterns = cities.map((city) => `${this.cluster(city).lab.spec.directory}/*/{,audit/}*.log`);
    return Array.fromAsync(glob(patterns));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#started.disposeAsync();
  }

  #stage(city: City): CityStage {
    return this.#stages.get(city) ?? assert.fail(`${city} is not prepared`);
  }

  async #addCity(city: City, options: CityOptions): Promise<void> {
    const claim = await claimDirectory(options.name);
    const lab = createLab({ ...options, directory: path.join(claim.directory, 'members') });
    const cluster = buildTestCluster(lab, claim);
    this.#started.defer(() => cluster.remove());
    this.#stages.set(city, { ...options, cluster, values: new Map() });
    await lab.purge();
    await mkdir(claim.directory, { recursive: true, mode: 0o711 });
    await this.#createHosts(city);
  }

  async #createHosts(city: City): Promise<void> {
    const {
      cluster: { lab },
      hosts,
    } = this.#stage(city);
    await ensureHub(lab.spec);
    for (let index = 1; index <= hosts; index += 1) {
      await ensureMemberNetwork(lab.spec, lab.member(index));
      await mkdir(lab.member(index).dataDirectory, { recursive: true, mode: 0o711 });
    }
  }

  async #writeKubeconfig(city: City): Promise<void> {
    const { lab, kubectlEnv } = this.cluster(city);
    await cp(path.join(lab.member(1).dataDirectory, 'admin.kubeconfig'), kubectlEnv['KUBECONFIG'] ?? '');
  }

  async #adaptFiles(city: City): Promise<void> {
    const { hosts, values } = this.#stage(city);
    for await (const file of glob(path.join(this.checkout, 'clusters', city, '**/*.yaml'))) {
      const [, index = 0] = /members\/[a-z]+(\d+)\.yaml$/.exec(file) ?? [];
      if (Number(index) > hosts) await rm(file);
      else await writeFile(file, replaceAll(await readFile(file, 'utf8'), values));
    }
  }

  async #runShell(
    prefix: readonly [string, ...string[]],
    lines: readonly string[],
    pidFile?: string,
  ): Promise<string> {
    const [program, ...words] = prefix;
    const env = { HOME: this.#desk, PATH: `${path.join(root, 'build/bin')}:${process.env['PATH'] ?? ''}` };
    const { code, stdout, stderr } = await tryCommand(program, [...words, 'bash', '-ec', lines.join('\n')], {
      env,
      timeoutMs: 660_000,
    });
    this.outputs.push(stdout, stderr);
    // The member outlives the command, and the lab has to know it to end it.
    const pid = /started as process (\d+)/.exec(stdout + stderr)?.[1];
    if (pid !== undefined && pidFile !== undefined)
      await writeFile(pidFile, JSON.stringify(await identifyProcess(Number(pid))));
    assert.equal(code, 0, `${lines.at(-1) ?? ''}\n${stdout}${stderr}`);
    return stdout;
  }
}

function replaceAll(text: string, values: ReadonlyMap<string, string>): string {
  return [...values].reduce((rest, [placeholder, value]) => rest.replaceAll(placeholder, value), text);
}
