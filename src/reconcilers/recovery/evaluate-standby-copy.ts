import type { Instance } from '../../api/generated/instance.ts';
import type { Member } from '../../api/generated/member.ts';
import type { StoragePool } from '../../api/generated/storage-pool.ts';
import type { StorageVolume } from '../../api/generated/storage-volume.ts';
import { isMemberOffline } from '../../api/healing/is-member-offline.ts';
import { isStandbyCopyObsolete } from '../../api/healing/disk-lineage.ts';
import {
  findFreshUntilMs,
  isVolumeInStandbySync,
  listCopiedDisks,
  locateStandbyCopy,
} from '../../api/healing/standby.ts';
import { findCopyProblem, type CopyProblem } from './find-copy-problem.ts';
import { measureUnseenMs, seenValidMs } from './standby-check.ts';

export interface StandbyCopyFacts {
  /** The instance's volumes in local pools. */
  readonly localVolumes: readonly StorageVolume[];
  /** Whether all members answer `status.standby.check`. */
  readonly checksStandbys: boolean;
  readonly getMember: (name: string) => Member | undefined;
  readonly getPool: (name: string) => StoragePool | undefined;
  /** When the instance's member went offline, or the current time if it is online. */
  readonly lastHeardMs: number;
  readonly nowMs: number;
}

export type StandbyVerdict = CopyProblem | { readonly reason: 'Fresh' | 'NoCopy' | 'Superseded' | 'TooOld' };

/** Decides whether a healing may use the instance's standby copy after the loss of these members. */
export function evaluateStandbyCopy(
  instance: Instance,
  facts: StandbyCopyFacts,
  lost: ReadonlySet<string>,
): StandbyVerdict {
  const { member: host = '', copy } = locateStandbyCopy(instance.status?.standby) ?? {};
  const untilMs = findFreshUntilMs(instance);
  if (untilMs === undefined) return { reason: 'NoCopy' };
  if (isStandbyCopyObsolete(copy, instance, facts.localVolumes)) return { reason: 'Superseded' };
  const lackingVolume = facts.localVolumes.find((one) => !isVolumeInStandbySync(copy, one))?.metadata.name;
  if (lackingVolume === undefined && facts.lastHeardMs > untilMs) return { reason: 'TooOld' };
  return (
    findCopyProblem({ lackingVolume, host, doubt: findDoubt(instance, facts) }, lost) ?? { reason: 'Fresh' }
  );
}

function findDoubt(instance: Instance, facts: StandbyCopyFacts): string | undefined {
  const { member: name = '', pool, copy } = locateStandbyCopy(instance.status?.standby) ?? {};
  const member = facts.getMember(name);
  if (member === undefined) return `member ${name}, which had it, was removed`;
  if (isMemberOffline(member)) return `it is on member ${name}, which is offline`;
  const unavailable = listCopiedDisks(instance, copy, pool).find((disk) =>
    facts
      .getPool(disk.pool)
      ?.status?.members?.some((part) => part.name === name && part.state === 'Unavailable'),
  );
  if (unavailable !== undefined) return `pool ${unavailable.pool} is unavailable on member ${name}`;
  const isUnseen = facts.checksStandbys && measureUnseenMs(copy, facts.nowMs) > seenValidMs;
  return isUnseen ? `member ${name} has not confirmed for 15 minutes that it exists` : undefined;
}
