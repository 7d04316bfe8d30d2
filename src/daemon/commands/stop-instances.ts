import { systemClock } from '../../base/clock.ts';
import { createLogger, type LogLevel } from '../../base/logger.ts';
import { OperatorError } from '../../base/operator-error.ts';
import { createCommandBroker } from '../../hostagent/exec/command-broker.ts';
import { shutDownHost } from '../../hostagent/shutdown/shut-down-host.ts';
import { requireConfig } from '../../membership/files/config.ts';
import { describeDataDir } from '../../membership/files/data-dir.ts';
import { lockDataDir } from '../../membership/files/lock.ts';
import { openHost } from '../open-host.ts';

export interface StopInstancesFlags {
  readonly dataDir: string;
  readonly logLevel: LogLevel;
  readonly force?: true;
}

/** Run by the package's shutdown unit. It needs neither the database nor the API. */
export async function stopHostInstances(flags: StopInstancesFlags): Promise<void> {
  const dataDir = describeDataDir(flags.dataDir);
  const { name } = await requireConfig(dataDir);
  const logger = createLogger({ level: flags.logLevel, name: 'musterd' }).child({ member: name });
  // A musterd that hangs in the kernel still holds the lock after SIGKILL.
  await using _lock = flags.force === true ? undefined : await lockDataDir(dataDir);
  const broker = createCommandBroker(logger);
  try {
    const host = await openHost('real', { commands: broker, clock: systemClock, dataDir: dataDir.root });
    if (!(await shutDownHost({ host, clock: systemClock, logger })))
      throw new OperatorError('some instances or pools could not be stopped; the log above has the causes');
  } finally {
    broker.close();
  }
}
