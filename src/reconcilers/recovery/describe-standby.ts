import { describeCapture } from '../../api/capture/consistency.ts';
import type { ConditionText } from '../../api/conditions.ts';
import type { Instance } from '../../api/generated/instance.ts';
import { describeUncopiedVolume, locateStandbyCopy } from '../../api/healing/standby.ts';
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
  const { member = '', copy } = locateStandbyCopy(standby) ?? {};
  const had = verdict.reason === 'Unconfirmed' ? 'had' : 'has';
  const told = `member ${member} ${had} a copy of its disk from ${copy?.at ?? ''} (${describeCapture(copy?.capture)})${why === undefined ? '' : `; ${why}`}`;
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
  const gap = describeUncopiedVolume(copy);
  return gap === undefined ? { status: 'True', reason: 'Fresh', message: told } : no('Incomplete', gap);
}
