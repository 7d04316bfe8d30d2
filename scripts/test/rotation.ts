// Chooses among the long runs, which together take most of a day. The choice depends only on the files in the checkout.
import { compareText } from '../../src/base/compare-text.ts';
import type { Run } from './plan-runs.ts';

/** The most that the runs of CI's share take together. They run beside the other levels, so they add less than that. */
export const maxShareSeconds = 120;

export interface Candidate {
  readonly run: Run;
  /** Undefined for a new run. */
  readonly seconds: number | undefined;
  /** Its test files differ from the recorded ones. */
  readonly isChanged: boolean;
  readonly passedAt: string | undefined;
}

export const needsConda = 'needs micromamba, which Debian does not have';
const needsDownload = 'installs a Debian system or image of its own, which takes minutes the first time';
export const needsZfs = 'needs the ZFS module, which takes too long to compile';

/** Runs that need more than `scripts/setup long` installs. Only `npm run test:long` takes them. */
export const notInCi: Readonly<Record<string, string>> = {
  'long/clients/admission-policies.test.ts': needsConda,
  'long/clients/argocd.test.ts': needsConda,
  'long/declared/failover-argocd.test.ts': needsConda,
  'long/declared/upgrade.test.ts': needsDownload,
  'long/backups/backup-faults.test.ts': needsConda,
  'long/instances/compose-reference.test.ts': needsConda,
  'long/clients/log-and-metric-tools.test.ts': needsConda,
  'long/clients/opentofu.test.ts': needsConda,
  'long/clients/pages.test.ts': needsConda,
  'long/backups/restic-reader.test.ts': needsConda,
  'long/backups/slow-destination.test.ts': needsConda,
  'long/hosts/stock-host.test.ts': needsConda,
  'long/hosts/architectures.test.ts': needsDownload,
  'long/instances/cloud-init.test.ts': needsDownload,
  'long/instances/docker.test.ts': needsDownload,
  'long/hosts/encrypted-host.test.ts': needsDownload,
  'long/hosts/ordinary-day.test.ts': needsDownload,
  'long/hosts/host-shutdown.test.ts': needsDownload,
  'long/vms/kvm-host.test.ts': needsDownload,
  'long/vms/kvm-moves.test.ts': needsDownload,
  'long/vms/kvm-power-cuts.test.ts': needsDownload,
  'long/hosts/hosts-from-maas.test.ts': needsDownload,
  'long/instances/image-proxy.test.ts': needsDownload,
  'long/upgrades/mixed-disruptions.test.ts': needsDownload,
  'long/upgrades/two-releases.test.ts': needsDownload,
  'long/storage/encrypted-pools.test.ts': needsZfs,
  'long/storage/guest-member.test.ts': needsZfs,
  'long/storage/guest-power-cuts.test.ts': needsZfs,
  'long/storage/zfs-incremental.test.ts': needsZfs,
  'long/storage/zfs-killed.test.ts': needsZfs,
  'long/storage/zfs.test.ts': needsZfs,
};

/** Changed runs come first, and then those whose last pass is the oldest. */
export function sortByUrgency(candidates: readonly Candidate[]): readonly Candidate[] {
  return candidates.toSorted(
    (a, b) =>
      Number(b.isChanged) - Number(a.isChanged) ||
      compareText(a.passedAt ?? '', b.passedAt ?? '') ||
      compareText(a.run.name, b.run.name),
  );
}

/** Returns the most urgent runs that end within `seconds` if `lanes` of them run at a time. A new run counts as a whole share. */
export function fillBudget(candidates: readonly Candidate[], seconds: number, lanes: number): readonly Run[] {
  const usedSeconds = Array.from({ length: lanes }, () => 0);
  const chosen: Run[] = [];
  for (const { run, seconds: needed = Math.min(maxShareSeconds, seconds) } of sortByUrgency(candidates)) {
    const isAlone = run.level.isTimed === true;
    const start = isAlone ? Math.max(...usedSeconds) : Math.min(...usedSeconds);
    if (start + needed > seconds) continue;
    if (isAlone) usedSeconds.fill(start + needed);
    else usedSeconds[usedSeconds.indexOf(start)] = start + needed;
    chosen.push(run);
  }
  return chosen;
}

export function chooseShare(candidates: readonly Candidate[]): readonly Run[] {
  const eligible = candidates.filter(({ run }) => run.level.isTimed !== true && !(run.name in notInCi));
  return fillBudget(eligible, maxShareSeconds, 1);
}
