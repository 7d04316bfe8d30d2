import type { ConditionText } from '../../api/conditions.ts';
import type { Instance } from '../../api/generated/instance.ts';
import { describeStandbyCopy, describeUncopiedVolume } from '../../api/healing/standby.ts';
import type { StandbyVerdict } from './evaluate-standby-copy.ts';

export interface NextCopyFacts {
  /** Why no further copy is made. */
  readonly problem?: string | undefined;
  /** The local volumes that another instance uses too. */
  readonly strandedVolumes?: readonly string[] | undefined;
}

/** Returns the condition `StandbyFresh`: the verdict on the last copy, and what holds up the next one. */
export function describeStandby(
  { status }: Instance,
  verdict: StandbyVerdict,
  { problem, strandedVolumes: [stranded] = [] }: NextCopyFacts,
): ConditionText {
  const { standby } = status ?? {};
  const why = problem ?? standby?.message;
  if (verdict.reason === 'NoCopy') {
    const progress = standby?.progress === undefined ? '' : `: ${standby.progress}`;
    return {
      status: 'False',
      reason: 'NoCopy',
      message: why ?? `its first copy is being created${progress}`,
    };
  }
  const had = verdict.reason === 'Unconfirmed' ? 'had' : 'has';
  const told = `${describeStandbyCopy(standby, had)}${why === undefined ? '' : `; ${why}`}`;
  const no = (reason: string, cause: string): ConditionText => ({
    status: 'False',
    reason,
    message: `${cause}: ${told}`,
  });
  if (verdict.reason === 'Superseded') return no('Superseded', 'from before a restore or a rebuild');
  if (stranded !== undefined)
    return no(
      'Incomplete',
      `volume ${stranded} cannot be copied until it is detached from its other instances`,
    );
  if ('cause' in verdict) return no(verdict.reason, verdict.cause);
  if (verdict.reason === 'TooOld') return no('TooOld', 'too old');
  const gap = describeUncopiedVolume(standby?.copy);
  return gap === undefined ? { status: 'True', reason: 'Fresh', message: told } : no('Incomplete', gap);
}
