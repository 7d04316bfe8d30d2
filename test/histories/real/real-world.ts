import { setMaxListeners } from 'node:events';
import { appendFile, readFile, rename } from 'node:fs/promises';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

import { musterProgram } from '../../../scripts/lab/musterd-program.ts';
import type { Instance } from '../../../src/api/generated/instance.ts';
import * as kinds from '../../../src/api/generated/resources.ts';
import type { ClusterApi } from '../../../src/runtime/cluster-api.ts';
import type { TestCluster } from '../../support/cluster.ts';
import { restoreOnNewHosts } from '../../support/clusters/restore-cluster.ts';
import type { TestRepository } from '../../support/servers/git-server.ts';
import { observed, Observer } from '../record/observer.ts';
import { members, type CommandResult, type Guest, type Mount, type World } from '../world.ts';
import * as containers from './containers.ts';
import { findDamage } from './find-violations.ts';
import { Hosts } from './hosts.ts';
import { KindFollower } from './kind-follower.ts';
import { setPoolsFull } from './pool-disks.ts';
import * as probes from './probes.ts';
import { runAbortable } from './run-abortable.ts';

const lookEveryMs = 1_000;
/** What outlives the hosts, although the lab's directory holds it. */
const outside = ['backups', 'granted'];

/** Real members in network namespaces, with real containers. */
export class RealWorld implements World, AsyncDisposable {
  readonly observer = new Observer();
  readonly directory: string;
  readonly sharedPool = 'local';
  readonly levels: World['levels'];
  readonly gitUrl: string;
  readonly bounds = { convergeMs: 4 * 60_000, quietMs: 20_000 };
  readonly #cluster: TestCluster;
  readonly #repository: TestRepository;
  readonly #logDirectory: string;
  readonly #muster = musterProgram();
  readonly #writeCounters = new Set<() => void>();
  readonly #harms = new Set<string>();
  #hosts: Hosts;
  /** Ends all that belongs to the present hosts. */
  #present = new AsyncDisposableStack();
  #signal = AbortSignal.abort();
  #report: (guarantee: number, message: string) => void = () => undefined;
  #lastCommit: Promise<unknown> = Promise.resolve();
  #requests = 0;

  constructor(
    cluster: TestCluster,
    repository: TestRepository,
    logDirectory: string,
    levels: World['levels'],
  ) {
    this.levels = levels;
    this.directory = cluster.lab.spec.directory;
    this.gitUrl = repository.url;
    this.#cluster = cluster;
    this.#repository = repository;
    this.#logDirectory = logDirectory;
    this.#hosts = new Hosts(cluster);
  }

  /** Begins to follow the hosts that are there. */
  async open(): Promise<void> {
    const stack = (this.#present = new AsyncDisposableStack());
    const apis = members.map((_name, index) => stack.use(this.#cluster.openApi(index + 1)));
    const ending = new AbortController();
    const signal = (this.#signal = ending.signal);
    setMaxListeners(0, signal);
    const looking = this.#lookForHarm(signal);
    stack.defer(() => {
      ending.abort();
      return looking;
    });
    await probes.addClients(this.#cluster);
    const onChange = (): void => this.#writeCounters.forEach((count) => count());
    await Promise.all(
      observed.map((one) => new KindFollower(one, this.observer, onChange).start(apis, signal)),
    );
  }

  /** Stops following the hosts, kills the commands, and keeps the members' logs. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.#present.disposeAsync();
    for (const { name, logFile } of await this.#cluster.lab.listMembers())
      await appendFile(path.join(this.#logDirectory, `${name}.log`), await readFile(logFile).catch(() => ''));
  }

  onHarm(report: (guarantee: number, message: string) => void): void {
    this.#report = report;
  }

  muster(words: readonly string[], signal: AbortSignal): Promise<CommandResult> {
    const either = AbortSignal.any([signal, this.#signal]);
    return runAbortable([...this.#muster, ...words], this.#cluster.kubectlEnv, either);
  }

  async withApi<T>(work: (api: ClusterApi) => Promise<T>): Promise<T> {
    const well = members.filter((member) => this.#hosts.isWell(member));
    const member = well[(this.#requests += 1) % well.length] ?? members[0];
    await using api = this.#cluster.openApi(members.indexOf(member) + 1);
    return await work(api);
  }

  /** Git allows one commit at a time. */
  async commit(objects: readonly object[]): Promise<void> {
    const files = { 'all.json': { apiVersion: 'v1', kind: 'List', items: objects } };
    await (this.#lastCommit = this.#lastCommit.then(() => this.#repository.commit(files)));
  }

  append(mount: Mount, line: string): Promise<string | undefined> {
    return containers.append(this.#cluster, mount, line);
  }

  askForward(member: string): Promise<boolean> {
    return probes.askForward(this.#cluster, member);
  }

  isExposed(instance: Instance): Promise<boolean | undefined> {
    return probes.isExposed(this.#cluster, instance);
  }

  listGuests(): Promise<readonly Guest[]> {
    return containers.listGuests(this.#cluster);
  }

  listDefined(): Promise<readonly string[]> {
    return Promise.resolve(containers.listDefined(this.#cluster, this.observer.list(kinds.instances)));
  }

  /** A status names the former leader until its successor has written it. */
  findLeader(): string | undefined {
    return this.observer
      .list(kinds.members)
      .filter(({ status }) => status?.roles?.includes('database-leader'))
      .map(({ metadata }) => metadata.name)
      .find((member) => this.#hosts.isWell(member));
  }

  killDaemon(member: string): Promise<void> {
    return this.#hosts.kill(member);
  }

  powerOff(member: string): Promise<void> {
    return this.#hosts.powerOff(member);
  }

  start(member: string): Promise<void> {
    return this.#hosts.start(member);
  }

  setCutOff(member: string, isCutOff: boolean): Promise<void> {
    return this.#hosts.setCutOff(member, isCutOff);
  }

  setPoolFull(member: string, isFull: boolean): Promise<void> {
    return setPoolsFull(containers.findHost(this.#cluster, member), isFull);
  }

  /** No command moves the leadership, so this restarts the leader, which hands it over when it stops. */
  async changeLeader(): Promise<void> {
    const leader = this.findLeader();
    if (leader === undefined) return;
    await this.#hosts.stop(leader);
    await this.#hosts.start(leader);
  }

  /** A watch does not tell who wrote, so this counts the observed writes of all members, who may have heard of the last one. */
  awaitWrites(_member: string, count: number, signal: AbortSignal): Promise<void> {
    let left = count;
    return new Promise((resolve) => {
      signal.addEventListener('abort', () => resolve());
      this.#writeCounters.add(() => (left -= 1) === 0 && resolve());
    });
  }

  /** The watches are inside musterd, so this pauses all of it. It then goes on with caches that are that old. */
  delayWatches(member: string, _plural: string, forMs: number): Promise<void> {
    return this.#hosts.pause(member, forMs);
  }

  async replaceCluster(id: string): Promise<void> {
    const inLab = this.directory;
    const aside = this.#cluster.directory;
    const move = async (from: string, to: string): Promise<void> => {
      for (const name of outside) await rename(path.join(from, name), path.join(to, name));
    };
    await Promise.all(members.map((member) => this.powerOff(member)));
    await this[Symbol.asyncDispose]();
    await move(inLab, aside);
    const words = [path.join(inLab, 'backups'), '--id', id];
    // The commands that restore and join inherit it.
    process.env['MUSTER_ARTIFICIAL_FEATURE_LEVEL'] = `${this.levels.get('n1') ?? ''}`;
    await restoreOnNewHosts(this.#cluster, words, members.length, () => move(aside, inLab));
    delete process.env['MUSTER_ARTIFICIAL_FEATURE_LEVEL'];
    this.#hosts = new Hosts(this.#cluster);
    await this.open();
  }

  async #lookForHarm(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      for (const message of await findDamage(this.#cluster)) this.#harm(2, message);
      for (const member of await this.#hosts.listCrashed())
        this.#harm(3, `musterd of ${member} has ended by itself`);
      await sleep(lookEveryMs, undefined, { signal }).catch(() => undefined);
    }
  }

  #harm(guarantee: number, message: string): void {
    if (!this.#harms.has(message)) this.#report(guarantee, message);
    this.#harms.add(message);
  }
}
