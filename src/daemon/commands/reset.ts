import { systemClock } from '../../base/clock.ts';
import { describeError } from '../../base/describe-error.ts';
import { createLogger, type Logger, type LogLevel } from '../../base/logger.ts';
import { createCommandBroker } from '../../hostagent/exec/command-broker.ts';
import type { DriverFamily } from '../../hostagent/host/host.ts';
import { resetHost } from '../../hostagent/reset-host.ts';
import { describeDataDir, type DataDir } from '../../membership/files/data-dir.ts';
import { clearDataDir } from '../data-dir-entries.ts';
import { lockDataDir } from '../../membership/files/lock.ts';
import { OperatorError } from '../../base/operator-error.ts';
import { queryMembership } from '../../membership/validity/query-membership.ts';
import { adviseJoin, MemberRemovedError } from '../../membership/validity/member-removed-error.ts';
import { decideStart } from '../../membership/validity/evaluate-membership.ts';
import { openHost } from '../open-host.ts';
import { printProgress } from '../print-progress.ts';
import { withStoppedMember, type StoppedMember } from './cluster/stopped-member.ts';

export interface ResetFlags {
  readonly dataDir: string;
  readonly logLevel: LogLevel;
  readonly drivers: DriverFamily;
}

const resetLimitMs = 300_000;

/** After a graceful removal, resets the host to its state before it joined. Returns the error to exit with. */
export async function resetHostAfterRemoval(flags: ResetFlags, expelled: MemberRemovedError): Promise<Error> {
  const dataDir = describeDataDir(flags.dataDir);
  const logger = createLogger({ level: flags.logLevel, name: 'musterd' }).child({ part: 'reset' });
  try {
    await using _lock = await lockDataDir(dataDir);
    await reset(dataDir, { ...flags, mayRemoveInstances: false, logger });
  } catch (error) {
    logger.error({ reason: describeError(error) }, 'cannot clean this host');
    return expelled;
  }
  const advice = `This host is clean, and can join again with a new token (${adviseJoin(dataDir.root)})`;
  return new MemberRemovedError(expelled.because, advice);
}

/** `musterd reset`: cleans a host after a forced removal, or removes the last member of a cluster. */
export async function resetMember(flags: ResetFlags & { readonly yes?: true }): Promise<void> {
  await withStoppedMember(flags.dataDir, async (member) => {
    const { dataDir, config, logger } = member;
    const consequence = await evaluateReset(member);
    const what = `${dataDir.root} with the member ${config.name}, its instances, their disks and its images`;
    if (flags.yes !== true) {
      throw new OperatorError(`this would remove ${what}; ${consequence}. Pass --yes to confirm`);
    }
    printProgress(`removing ${what}; ${consequence}`);
    await reset(dataDir, { ...flags, mayRemoveInstances: true, logger });
    printProgress('this host is clean');
  });
}

/** Returns a clause that describes the consequence of a reset. Throws if the cluster still depends on this member. */
async function evaluateReset({ config, identity, peers, logger }: StoppedMember): Promise<string> {
  const others = peers.filter(({ id }) => id !== config.id);
  if (others.length === 0) return `it is the only member, so the cluster ${config.clusterId} is lost with it`;
  const answers = await queryMembership({ config, identity, logger }, others);
  const verdict = decideStart(answers, config.epoch ?? 1);
  if (verdict.kind === 'stay down') return verdict.because;
  if (answers.length === 0) return 'no other member answered, so the cluster may still depend on this member';
  throw new OperatorError(
    `${config.name} is a member of its cluster; remove it there first: "muster cluster remove ${config.name}"`,
  );
}

interface ResetDeps extends ResetFlags {
  readonly mayRemoveInstances: boolean;
  readonly logger: Logger;
}

async function reset(dataDir: DataDir, { drivers, mayRemoveInstances, logger }: ResetDeps): Promise<void> {
  const broker = createCommandBroker(logger);
  try {
    const host = await openHost(drivers, { commands: broker, clock: systemClock, dataDir: dataDir.root });
    const options = { host, mayRemoveInstances, clock: systemClock, logger };
    await resetHost(options, AbortSignal.timeout(resetLimitMs));
  } finally {
    broker.close();
  }
  const left = await clearDataDir(dataDir);
  if (left.length === 0) return;
  logger.warn({ left, dataDir: dataDir.root }, 'files that Muster did not create were kept');
}
