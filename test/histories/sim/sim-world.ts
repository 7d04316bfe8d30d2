import { createHash } from 'node:crypto';
import { rmSync } from 'node:fs';
import path from 'node:path';
import { buffer } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';

import type { GitContent } from '../../../src/api/cluster/git.ts';
import type { Instance } from '../../../src/api/generated/instance.ts';
import type { KubernetesObject } from '../../../src/api/meta.ts';
import { eventPrefix, prefixOf } from '../../../src/apiserver/registry/storage-key.ts';
import { openBackup } from '../../../src/backup/open-backup.ts';
import type { Logger } from '../../../src/base/logger.ts';
import { readBackup } from '../../../src/consensus/backup/read-backup.ts';
import { encodePeer, peersPrefix } from '../../../src/consensus/membership/peer-entry.ts';
import { planRecoveryEpoch } from '../../../src/consensus/recovery/recovery-epoch.ts';
import type { Peer } from '../../../src/consensus/membership/membership.ts';
import type { StoredEntry, WriteOperation } from '../../../src/consensus/store/store.ts';
import { authorityFiles } from '../../../src/daemon/backup/backup-route.ts';
import { recordOfflineDecisions } from '../../../src/daemon/commands/cluster/record-offline-decisions.ts';
import { rewriteRestoredMembers } from '../../../src/daemon/commands/cluster/rewrite-restored-members.ts';
import { resetRestoredObjects } from '../../../src/daemon/commands/cluster/reset-restored-objects.ts';
import { revokeRestoredAccess } from '../../../src/daemon/commands/cluster/revoke-restored-access.ts';
import { readKubeconfig } from '../../../src/membership/client/read-kubeconfig.ts';
import type { ClusterApi } from '../../../src/runtime/cluster-api.ts';
import { createClusterApi } from '../../../src/runtime/create-cluster-api.ts';
import type { Random } from '../../proof/random.ts';
import { observed, Observer } from '../record/observer.ts';
import { readLogs } from '../record/read-pools.ts';
import { members, type CommandResult, type Guest, type Mount, type World } from '../world.ts';
import { createMembers } from './create-members.ts';
import * as guests from './guests.ts';
import { Machine } from './machine.ts';
import { attachMachines } from './network.ts';
import { Raft } from './raft.ts';
import { runCli } from './run-cli.ts';

export function putPeer(peer: Peer): WriteOperation {
  return { kind: 'put', key: peersPrefix + peer.id, value: encodePeer(peer) };
}

/** The real members, with the simulated hosts, network, Raft and Git server of this directory. */
export class SimWorld implements World {
  readonly observer = new Observer();
  readonly directory: string;
  readonly sharedPool = 'shared';
  readonly gitUrl = 'https://git.invalid/shop.git';
  readonly levels = new Map<string, number>();
  readonly captures = new Map<string, ReadonlyMap<string, string>>();
  readonly bounds = { convergeMs: 8 * 60_000, quietMs: 45_000 };
  /** A digest of the time and the keys of each commit. */
  readonly trace = createHash('sha256');
  raft!: Raft;
  #machines: readonly Machine[] = [];
  #head: GitContent | undefined;
  #report: (guarantee: number, message: string) => void = () => undefined;
  readonly #writeCounters = new Set<(member: string) => void>();
  readonly #random: Random;
  readonly #logger: Logger;

  constructor(directory: string, random: Random, logger: Logger) {
    this.directory = directory;
    this.#random = random;
    this.#logger = logger;
  }

  /** Starts new machines on the data directories that are there. */
  async boot(entries: readonly StoredEntry[], started: readonly string[] = members): Promise<void> {
    this.raft = new Raft(entries, started, this.#random);
    this.raft.onCommit = ({ name }) => this.#writeCounters.forEach((count) => count(name));
    const site = {
      directory: this.directory,
      raft: this.raft,
      levels: this.levels,
      listMachines: () => this.#machines,
      random: this.#random,
      logger: this.#logger,
      git: {
        fetch: ({ known }: { known: string | undefined }, signal: AbortSignal) => this.#fetch(known, signal),
      },
      onGuestChange: () => guests.findDoubles(this.#machines).forEach((message) => this.harm(2, message)),
      onCapture: (member: string, entry: string) => this.captures.set(entry, readLogs(this, member)),
      onMisuse: (message: string) => this.harm(2, message),
    };
    this.#machines = members.map((name) => new Machine(name, site));
    attachMachines(this.#machines);
    this.#observe();
    for (const name of started) await this.start(name);
  }

  harm(guarantee: number, message: string): void {
    this.#report(guarantee, message);
  }

  onHarm(report: (guarantee: number, message: string) => void): void {
    this.#report = report;
  }

  muster(words: readonly string[], signal: AbortSignal): Promise<CommandResult> {
    return runCli(['--kubeconfig', path.join(this.directory, 'kubeconfig'), ...words], signal);
  }

  async withApi<T>(work: (api: ClusterApi) => Promise<T>): Promise<T> {
    const up = this.#machines.filter(({ daemon, isCutOff }) => daemon !== undefined && !isCutOff);
    const { address } = this.#random.pick(up.length > 0 ? up : this.#machines);
    using api = createClusterApi({
      ...readKubeconfig(path.join(this.directory, 'kubeconfig')),
      server: `https://${address}`,
    });
    return await work(api);
  }

  commit(objects: readonly object[]): Promise<void> {
    const files = objects.map((object, index) => ({ file: `${index}.json`, text: JSON.stringify(object) }));
    const id = createHash('sha1')
      .update(`${this.#head?.commit.id} ${JSON.stringify(files)}`)
      .digest('hex');
    this.#head = { commit: { id, author: 'test', subject: 'Change' }, files, isBuilt: false };
    return Promise.resolve();
  }

  append(mount: Mount, line: string): Promise<string | undefined> {
    return Promise.resolve(guests.append(this.#machines, mount, line));
  }

  askForward(member: string): Promise<boolean> {
    return Promise.resolve(guests.askForward(this.#machines, this.#find(member)));
  }

  isExposed(instance: Instance): Promise<boolean | undefined> {
    return Promise.resolve(guests.isExposed(this.#machines, instance));
  }

  listGuests(): Promise<readonly Guest[]> {
    return Promise.resolve(guests.listGuests(this.#machines));
  }

  listDefined(): Promise<readonly string[]> {
    return Promise.resolve(guests.listDefined(this.#machines));
  }

  findLeader(): string | undefined {
    return this.raft.leader?.name;
  }

  killDaemon(member: string): Promise<void> {
    this.#find(member).killDaemon();
    return Promise.resolve();
  }

  powerOff(member: string): Promise<void> {
    this.#find(member).powerOff();
    return Promise.resolve();
  }

  start(member: string): Promise<void> {
    return this.#find(member).start();
  }

  setCutOff(member: string, isCutOff: boolean): Promise<void> {
    this.#find(member).isCutOff = isCutOff;
    this.raft.reconsider();
    return Promise.resolve();
  }

  setPoolFull(member: string, isFull: boolean): Promise<void> {
    this.#find(member).kernel.isPoolFull = isFull;
    return Promise.resolve();
  }

  setPoolSlow(member: string, isSlow: boolean): void {
    this.#find(member).kernel.isPoolSlow = isSlow;
  }

  setClockSkew(member: string, skewMs: number): void {
    this.#find(member).clockSkewMs = skewMs;
  }

  changeLeader(): Promise<void> {
    const others = this.raft.listCandidates().filter((one) => one !== this.raft.leader);
    if (others.length > 0) this.raft.elect(this.#random.pick(others));
    return Promise.resolve();
  }

  awaitWrites(member: string, count: number, signal: AbortSignal): Promise<void> {
    let left = count;
    return new Promise((resolve) => {
      signal.addEventListener('abort', () => resolve());
      this.#writeCounters.add((writer) => writer === member && (left -= 1) === 0 && resolve());
    });
  }

  delayWatches(member: string, plural: string, forMs: number): Promise<void> {
    this.#find(member).daemon?.stale.set(plural, {
      untilMs: performance.now() + forMs / 2,
      lagMs: forMs / 2,
    });
    return Promise.resolve();
  }

  /** Follows `musterd cluster restore`, without the database that it writes. */
  async replaceCluster(id: string): Promise<void> {
    for (const machine of this.#machines) machine.powerOff();
    // A shared pool is outside the hosts, and survives them.
    for (const name of members) rmSync(path.join(this.directory, name), { recursive: true });
    const { signal } = new AbortController();
    const backup = await openBackup(
      path.join(this.directory, 'backups'),
      { id },
      { environment: {}, report: () => undefined },
      signal,
    );
    const { entries, files } = readBackup(await buffer(backup.directory.read(backup.index.store, signal)));
    const authority = {
      certPem: files.get(authorityFiles.certificate) ?? '',
      keyPem: files.get(authorityFiles.key) ?? '',
    };
    const nowMs = Date.now();
    const [self, ...others] = (await createMembers(this.directory, authority, nowMs)) as [Peer, ...Peer[]];
    const stored = new Map(entries.map((entry) => [entry.key, entry]));
    const range = (prefix: string): StoredEntry[] => entries.filter(({ key }) => key.startsWith(prefix));
    const epoch = planRecoveryEpoch(
      { get: (key) => stored.get(key), range },
      { reason: 'restored', peers: [self], nowMs },
    );
    const revision = this.raft.committed.revision + 1;
    for (const operation of [
      ...epoch.operations,
      ...revokeRestoredAccess(entries, [self.name], nowMs).operations,
      ...recordOfflineDecisions({ get: (key) => stored.get(key), logger: this.#logger }, [
        ...rewriteRestoredMembers(entries, self, nowMs),
        ...resetRestoredObjects(entries, backup.label, nowMs),
      ]),
    ])
      if (operation.kind === 'delete') stored.delete(operation.key);
      else stored.set(operation.key, { ...operation, revision });
    await this.boot([...stored.values()], [self.name]);
    for (const peer of others) {
      await sleep(5_000);
      this.raft.write({ conditions: [], operations: [putPeer(peer)] }, `join ${peer.name}`);
      await this.start(peer.name);
    }
  }

  #find(member: string): Machine {
    const machine = this.#machines.find(({ name }) => name === member);
    if (machine === undefined) throw new Error(`there is no member ${member}`);
    return machine;
  }

  async #fetch(known: string | undefined, signal: AbortSignal): Promise<GitContent | undefined> {
    const head = this.#head;
    await sleep(this.#random.between(50, 1_500), undefined, { signal });
    return head?.commit.id === known ? undefined : head;
  }

  #observe(): void {
    const { committed } = this.raft;
    const decode = ({ value, revision }: StoredEntry): KubernetesObject => {
      const object = JSON.parse(Buffer.from(value).toString()) as KubernetesObject;
      return { ...object, metadata: { ...object.metadata, resourceVersion: `${revision}` } };
    };
    for (const resource of observed)
      this.observer.replace(resource.kind, committed.range(prefixOf(resource)).entries.map(decode));
    const kindsByPrefix = observed.map((resource) => [prefixOf(resource), resource.kind] as const);
    const follow = (key: string, entry: StoredEntry | undefined): void => {
      // An Event's name ends with a hash of its message, which can have the path of this process's directory.
      const stable = key.startsWith(eventPrefix) ? key.replace(/\.\w+$/, '') : key;
      this.trace.update(`${performance.now()} ${stable}\n`);
      const kind = kindsByPrefix.find(([prefix]) => key.startsWith(prefix))?.[1];
      const object = kind === undefined ? undefined : entry && decode(entry);
      this.#logger.debug({ key, object }, 'commit');
      if (kind !== undefined) this.observer.note(kind, path.basename(key), object);
      else if (!key.startsWith(eventPrefix)) this.observer.lastWrite = { atMs: performance.now(), key };
    };
    committed.watch(
      '',
      committed.revision,
      (_revision, changes) => changes.forEach(({ key, entry }) => follow(key, entry)),
      () => undefined,
    );
  }
}
