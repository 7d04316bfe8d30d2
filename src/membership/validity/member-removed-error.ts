import { OperatorError } from '../../base/operator-error.ts';

/** This member no longer belongs to the cluster. Restarting it does not help, so the error has its own exit code. */
export class MemberRemovedError extends OperatorError {
  static readonly exitCode = 3;
  readonly because: string;
  /** The member was removed cleanly, so its host may be wiped without confirmation. */
  readonly isReleased: boolean;

  /** `advice` explains how the host can rejoin. */
  constructor(because: string, advice: string, isReleased = false) {
    super(`this member can neither vote nor serve: ${because}. ${advice}`);
    this.because = because;
    this.isReleased = isReleased;
  }
}

export function adviseReset(dataDir: string): string {
  return (
    `To bring this host back, clean it with "musterd reset --yes --data-dir ${dataDir}" (or move ` +
    `${dataDir} away to keep its data), and join with a new token (${adviseJoin(dataDir)})`
  );
}

export function adviseJoin(dataDir: string): string {
  return `"muster cluster add NAME" on a member, "musterd join --data-dir ${dataDir} --address HOST:PORT --token TOKEN" here`;
}
