// Each run of `npm test` also takes one share of the long levels, so that a test there cannot stay broken unnoticed.
import type { Durations } from './durations.ts';
import type { Run } from './plan-runs.ts';

/** The most that the runs of one share take together. They run beside the other levels, so they add less than that. */
export const maxShareSeconds = 300;

const needsConda = 'needs micromamba, which Debian does not have';
const needsDownload = 'installs a Debian system or image of its own, which takes minutes the first time';
const needsZfs = 'needs the ZFS module, which takes too long to compile';

/** Runs that need more than `scripts/setup long` installs. */
export const notRotated: Readonly<Record<string, string>> = {
  'long/argocd.test.ts': needsConda,
  'long/backup-faults.test.ts': needsConda,
  'long/compose-reference.test.ts': needsConda,
  'long/log-and-metric-tools.test.ts': needsConda,
  'long/opentofu.test.ts': needsConda,
  'long/pages.test.ts': needsConda,
  'long/slow-destination.test.ts': needsConda,
  'long/stock-host.test.ts': needsConda,
  'long/architectures.test.ts': needsDownload,
  'long/cloud-init.test.ts': needsDownload,
  'long/docker.test.ts': needsDownload,
  'long/host-shutdown.test.ts': needsDownload,
  'long/kvm-host.test.ts': needsDownload,
  'long/kvm-moves.test.ts': needsDownload,
  'long/kvm-power-cuts.test.ts': needsDownload,
  'long/hosts-from-maas.test.ts': needsDownload,
  'long/image-proxy.test.ts': needsDownload,
  'long/mixed-disruptions.test.ts': needsDownload,
  'long/two-releases.test.ts': needsDownload,
  'long/guest-member.test.ts': needsZfs,
  'long/zfs-killed.test.ts': needsZfs,
  'long/zfs.test.ts': needsZfs,
};

/**
 * Divides the runs of the long levels into shares, each run into exactly one. Leaves out a run that has no recorded duration,
 * exceeds a share by itself, or needs the machine to itself.
 */
export function divideIntoShares(runs: readonly Run[], durations: Durations): readonly (readonly Run[])[] {
  const secondsOf = ({ name }: Run): number => durations[name] ?? Infinity;
  const eligible = runs
    .filter(({ name, level }) => level.isLong === true && level.isTimed !== true && !(name in notRotated))
    .filter((run) => secondsOf(run) <= maxShareSeconds);
  const shares: { seconds: number; readonly runs: Run[] }[] = [];
  for (const run of eligible.toSorted((a, b) => secondsOf(b) - secondsOf(a))) {
    const share = shares.find(({ seconds }) => seconds + secondsOf(run) <= maxShareSeconds);
    if (share === undefined) shares.push({ seconds: secondsOf(run), runs: [run] });
    else {
      share.seconds += secondsOf(run);
      share.runs.push(run);
    }
  }
  return shares.map((share) => share.runs);
}

/** The index of a commit's share. It depends on nothing else, so a rerun repeats it. */
export function chooseShare(commit: string, shareCount: number): number {
  return Number.parseInt(commit.slice(0, 8), 16) % shareCount;
}
