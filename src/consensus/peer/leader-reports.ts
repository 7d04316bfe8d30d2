import { ConsensusError } from '../consensus-error.ts';
import type { CommitTargetHolder } from '../store/commit-target.ts';
import { RemoteCommitTarget } from './remote-commit-target.ts';

/** Handles a member's report on the leader. Resolves with false if the report is out of date. */
export type MemberReportHandler = (member: string, report: unknown) => Promise<boolean>;

/**
 * Carries JSON reports from members to the leader, over the connections that carry their commits. Unlike a commit, a report is
 * not stored, and not sent to every member.
 */
export class LeaderReports {
  readonly #targets: Pick<CommitTargetHolder, 'current'>;
  readonly #memberName: string;
  #take: MemberReportHandler | undefined;

  constructor(targets: Pick<CommitTargetHolder, 'current'>, memberName: string) {
    this.#targets = targets;
    this.#memberName = memberName;
  }

  /** Rejects if there is no leader, or if the leader or a hub on the way is of a release that takes no reports. */
  send(report: object, signal: AbortSignal): Promise<boolean> {
    const target = this.#targets.current;
    return target instanceof RemoteCommitTarget
      ? target.report(report, signal)
      : this.take(this.#memberName, report);
  }

  /** Sets the handler for as long as this member leads. */
  serve(take: MemberReportHandler): Disposable {
    this.#take = take;
    return {
      [Symbol.dispose]: () => {
        if (this.#take === take) this.#take = undefined;
      },
    };
  }

  readonly take: MemberReportHandler = async (member, report) => {
    if (this.#take === undefined)
      throw new ConsensusError('NotLeader', `taking a report of member ${member}`);
    return await this.#take(member, report);
  };
}
