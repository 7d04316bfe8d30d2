import path from 'node:path';

import type { GitFetcher } from '../../../src/api/cluster/git.ts';
import { connectedProbe } from '../../support/controllers/connected-probe.ts';
import { systemClock } from '../../../src/base/clock.ts';
import type { Logger } from '../../../src/base/logger.ts';
import { readBackup } from '../../../src/consensus/backup/read-backup.ts';
import { readFeatureLevels } from '../../../src/daemon/feature-levels.ts';
import { findReleasePaths } from '../../../src/daemon/run/paths.ts';
import { startMember } from '../../../src/daemon/run/run-member.ts';
import { requireConfig } from '../../../src/membership/files/config.ts';
import { describeDataDir } from '../../../src/membership/files/data-dir.ts';
import { readIdentity } from '../../../src/membership/files/member-identity.ts';
import type { Random } from '../../proof/random.ts';
import { Daemon } from './daemon.ts';
import { Kernel } from './kernel.ts';
import type { Raft } from './raft.ts';
import { Replica } from './replica.ts';
import { commands } from './run-command.ts';

/** What the machines of one cluster share. */
export interface Site {
  readonly directory: string;
  readonly raft: Raft;
  readonly levels: ReadonlyMap<string, number>;
  readonly listMachines: () => readonly Machine[];
  readonly git: GitFetcher;
  readonly random: Random;
  readonly logger: Logger;
  /** Called when an instance has started, or got a device. */
  readonly onGuestChange: () => void;
  /** Called at the moment at which the content of a snapshot is fixed. */
  readonly onCapture: (member: string, entry: string) => void;
  /** Called when the agent does something to a disk that would corrupt it on a real host. */
  readonly onMisuse: (what: string) => void;
}

export function addressOf(name: string): string {
  return `192.0.2.${name.slice(1)}:8443`;
}

/** A simulated host. Its instances outlive its daemon, and its files outlive its kernel. */
export class Machine {
  readonly name: string;
  readonly address: string;
  readonly dataDirectory: string;
  readonly kernel: Kernel;
  isOn = true;
  isCutOff = false;
  clockSkewMs = 0;
  daemon: Daemon | undefined;
  readonly #site: Site;

  constructor(name: string, site: Site) {
    this.name = name;
    this.address = addressOf(name);
    this.dataDirectory = path.join(site.directory, name);
    this.kernel = new Kernel(this, site);
    this.#site = site;
  }

  readClock(): number {
    return systemClock.now() + this.clockSkewMs;
  }

  reaches(other: Machine): boolean {
    return this === other || [this, other].every(({ isOn, isCutOff }) => isOn && !isCutOff);
  }

  async start(): Promise<void> {
    if (this.daemon !== undefined) return;
    const { raft, git, levels, logger } = this.#site;
    const daemon = new Daemon(this);
    [this.isOn, this.daemon] = [true, daemon];
    const dataDir = describeDataDir(this.dataDirectory);
    daemon.member = await daemon.run(async () =>
      startMember({
        dataDir,
        config: await requireConfig(dataDir),
        identity: await readIdentity(dataDir),
        clock: { ...systemClock, now: () => this.readClock() },
        random: Math.random,
        logger: logger.child({ member: this.name }),
        paths: findReleasePaths(),
        manifests: [],
        drivers: 'sim',
        version: '0.0.0',
        featureLevels: {
          ...readFeatureLevels(),
          newest: levels.get(this.name) ?? readFeatureLevels().newest,
        },
        platform: {
          openBroker: () => ({ ...commands, close: () => undefined }),
          openConsensus: () => Promise.resolve(new Replica(daemon, raft).open()),
          clockReferences: {
            askPeer: ({ address }) => {
              const other = this.#site.listMachines().find((one) => one.address === address);
              return Promise.resolve(other?.daemon && this.reaches(other) ? other.readClock() : undefined);
            },
            isSynchronized: () => Promise.resolve(false),
            readBoot: () => Promise.resolve({ bootId: '', uptimeMs: performance.now() }),
          },
          openGit: () => git,
          openHost: (_drivers, deps) => this.kernel.openHost(deps, daemon),
          useProxySettings: () => new DisposableStack(),
          openLxdSocket: () => Promise.resolve(),
          openMemberProbe: () => connectedProbe,
          tryStore: (_context, _directory, archive) => Promise.try(() => void readBackup(archive)),
        },
      }),
    );
  }

  killDaemon(): void {
    this.daemon?.kill();
    this.daemon = undefined;
  }

  powerOff(): void {
    this.killDaemon();
    this.isOn = false;
    this.kernel.halt();
  }
}
