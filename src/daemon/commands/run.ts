import { writeFile } from 'node:fs/promises';
import { systemClock } from '../../base/clock.ts';
import { describeError } from '../../base/describe-error.ts';
import { isolateProcess } from '../../base/isolation.ts';
import { createLogger, type Logger, type LogLevel } from '../../base/logger.ts';
import { readVersion } from '../../base/release-root.ts';
import { readShutdownUnitState } from '../../base/shutdown-unit.ts';
import type { DriverFamily } from '../../hostagent/host/host.ts';
import { requireConfig } from '../../membership/files/config.ts';
import { describeDataDir, type DataDir } from '../../membership/files/data-dir.ts';
import { lockDataDir } from '../../membership/files/lock.ts';
import { ensureControllerCertificate } from '../../membership/files/ensure-controller-certificate.ts';
import { applyNewMemberName } from '../../membership/renaming/apply-new-member-name.ts';
import { readIdentity } from '../../membership/files/member-identity.ts';
import { linuxPlatform } from '../run/linux-platform.ts';
import { findReleasePaths } from '../run/paths.ts';
import { startMember } from '../run/run-member.ts';
import { prepareStart } from '../../membership/validity/prepare-start.ts';
import { watchMembership } from '../../membership/validity/watch-membership.ts';
import { stopHelpers } from '../../hostagent/exec/spawn-helper.ts';
import { migrateDataDir, requireSupportedVersion } from '../data-dir-version.ts';
import { readFeatureLevels } from '../feature-levels.ts';
import { waitForUnlock } from './wait-for-unlock.ts';
import { logConfinedErrors } from '../log-confined-errors.ts';

export interface RunFlags {
  readonly dataDir: string;
  readonly manifests: readonly string[];
  readonly logLevel: LogLevel;
  readonly drivers: DriverFamily;
}

// SIGPWR also stops the instances. An init system sends it when the host is about to lose power.
const stopSignals = ['SIGINT', 'SIGTERM', 'SIGPWR'] as const;

/** Runs the member until it gets a stop signal. A second signal exits at once. */
export async function runUntilSignal(flags: RunFlags): Promise<void> {
  if (flags.drivers === 'isolated') isolateProcess();
  const dataDir = describeDataDir(flags.dataDir);
  await waitForUnlock(dataDir.root);
  // Check the version before reading the configuration, because a newer release may have changed its format.
  await requireSupportedVersion(dataDir);
  const { name } = await requireConfig(dataDir);
  await using _lock = await lockDataDir(dataDir);
  const logger = createLogger({ level: flags.logLevel, name: 'musterd' });
  logConfinedErrors(logger);
  if (flags.drivers !== 'isolated') await surviveLackOfMemory(logger);
  const stop = catchSignals(logger.child({ member: name }));
  await migrateDataDir(dataDir, logger.child({ member: name }));
  while (await runOnce(flags, { dataDir, stop, logger })) stop.starting();
  await stopHelpers(systemClock);
  logger.info({}, 'stopped');
}

// An `oom_score_adj` like that of container engines: the OOM killer picks this process almost last.
const memoryScore = -900;

/**
 * Protects this process from the OOM killer, and the database helper, which inherits the score. The command broker resets
 * its own score, so that no other process inherits it.
 */
async function surviveLackOfMemory(logger: Logger): Promise<void> {
  try {
    await writeFile('/proc/self/oom_score_adj', `${memoryScore}`);
  } catch (error) {
    logger.warn({ cause: describeError(error) }, 'this process is not protected from the OOM killer');
  }
}

interface Running {
  readonly dataDir: DataDir;
  readonly stop: StopRequest;
  readonly logger: Logger;
}

/** Runs the member once. Returns true if it was renamed and must restart; its instances keep running. */
async function runOnce(flags: RunFlags, { dataDir, stop, logger: root }: Running): Promise<boolean> {
  const { manifests, drivers } = flags;
  const written = await requireConfig(dataDir);
  const version = readVersion();
  const logger = root.child({ member: written.name });
  await ensureControllerCertificate(dataDir, written.name, systemClock);
  const identity = await readIdentity(dataDir);
  const startedMs = systemClock.monotonicMs();
  logger.info({ version, dataDir: dataDir.root, address: written.address }, 'starting');
  const config = await prepareStart({ dataDir, config: written, identity, clock: systemClock, logger });
  const member = await startMember({
    dataDir,
    config,
    identity,
    manifests,
    drivers,
    platform: linuxPlatform,
    version,
    logger,
    featureLevels: readFeatureLevels(),
    paths: findReleasePaths(),
    clock: systemClock,
    random: Math.random,
  });
  logger.info(
    { port: member.port, tookMs: Math.round(systemClock.monotonicMs() - startedMs) },
    'the member is serving its API',
  );
  stop.started();
  const watching = new AbortController();
  const standing = watchMembership(
    { dataDir, config, identity, clock: systemClock, random: Math.random, logger, ...member },
    watching.signal,
  );
  const ended = await Promise.race([stop.requested, standing, member.renamed]);
  watching.abort();
  if (ended === undefined) {
    await member.leave();
    const { instances } = member;
    const isLeftToUnit = (await readShutdownUnitState(dataDir.root)) === 'active';
    if (stop.endsInstances() || (!isLeftToUnit && (await instances.isHostGoingDown())))
      await instances.stopInstances();
  }
  await member.stop();
  if (ended instanceof Error) throw ended;
  if (ended === undefined) return false;
  const { name } = await applyNewMemberName(dataDir, { config, identity, name: ended }, systemClock);
  logger.info({ to: name }, 'restarting under a new name');
  return true;
}

interface StopRequest {
  readonly requested: Promise<undefined>;
  /** Whether the signal means that the host is shutting down too. */
  endsInstances(): boolean;
  /** From now on, a signal stops the member gracefully. */
  started(): void;
  /** The member is restarting: until `started` is called, a signal exits the process at once. */
  starting(): void;
}

/** A signal during startup, when the member has no duties to hand over, exits the process at once. So does a second signal. */
function catchSignals(logger: Logger): StopRequest {
  const { promise, resolve } = Promise.withResolvers<undefined>();
  const state = { isOrderly: false, endsInstances: false };
  for (const name of stopSignals) {
    process.on(name, () => {
      logger.info({ signal: name, isOrderly: state.isOrderly }, 'stopping');
      if (!state.isOrderly) process.exit(1);
      state.isOrderly = false;
      state.endsInstances = name === 'SIGPWR';
      resolve(undefined);
    });
  }
  return {
    requested: promise,
    endsInstances: () => state.endsInstances,
    started() {
      state.isOrderly = true;
    },
    starting() {
      state.isOrderly = false;
    },
  };
}
