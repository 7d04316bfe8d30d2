// Which changes make the pass of a long run outdated. Most runs start real members, so a file concerns them all unless it is listed here.
import type { Run } from './plan-runs.ts';

/** The runs that can start a VM. A unit test finds those that are missing by the helpers that they use. */
export const runsWithVms = new RegExp(
  [
    'vms/|machines|live-moves|pages|secrets|joined-bridges',
    'backup-capture-vm|backup-drills|restore-into|ceph-raw-disks|import-others|parent-networks|undo-upgrade|web-screen',
    String.raw`/(?:cephfs|drift|fields-instances|write-order)\.test`,
  ].join('|'),
);

/** The runs that can create a CephCluster. The other runs with Ceph start one that Muster does not manage. */
export const runsWithManagedCeph = /ceph\/(?:cloud|own-ceph)|slow\/(?:generations|reverts)/;

/** Paths, and the names of the only runs that can depend on them. The first entry that matches counts. */
export const narrowAreas: readonly (readonly [paths: readonly string[], runs: RegExp])[] = [
  [['web/'], /web|dashboards|pages|undo-upgrade/],
  [['docs/', 'README.md'], /pages/],
  [['src/cli/adopt/'], /adopt|old-hosts|pages/],
  [['src/cli/compose/'], /compose|application-containers|pages|slow\/secrets/],
  [
    ['src/hostagent/instance/qemu/launch-machine.ts', 'src/hostagent/instance/qemu/machine-cgroup.ts'],
    runsWithVms,
  ],
  [
    ['admin-agent', 'plan', 'reconcile-disks'].map((name) => `src/hostagent/ceph/${name}.ts`),
    runsWithManagedCeph,
  ],
  [['src/hostagent/storage/zfs/'], /zfs|guest-|encrypted-pools/],
  [['test/fixtures/deployers/'], /deployers|opentofu/],
  [['test/fixtures/lxc-answers.json'], /differential/],
];

/** A long run depends on these only if it uses them by name. */
const unrelatedPaths = [
  /^(?:bench|\.ci|docs\/(?:adr|benchmarks|development|pictures))\//,
  /^(?!README)[A-Z]+\.md$/,
  /^test\/(?:[\w-]+\.json$|fixtures\/(?:releases\/|public-surface\.json$))/,
  /^scripts\/(?:test\/(?!build-environment|levels)|check-release|write-fixture)/,
];

/** These reach the packaging code through `npm`, so their files do not name it. */
const npmRuns = /npm-install|bare-debian|packages|pages/;

export interface CoveringRun extends Pick<Run, 'name'> {
  /** Its test files, and the helpers and pages that they use. */
  readonly usedFiles: ReadonlySet<string>;
}

export function isCoveredBy({ name, usedFiles }: CoveringRun, file: string): boolean {
  if (usedFiles.has(file)) return true;
  if (file.startsWith('test/') && file.endsWith('.ts')) return false;
  if (file.startsWith('scripts/package/')) return npmRuns.test(name);
  if (unrelatedPaths.some((paths) => paths.test(file))) return false;
  const area = narrowAreas.find(([paths]) => paths.some((start) => file.startsWith(start)));
  return area === undefined || area[1].test(name);
}
