// The index of all reconcile loops, each with the file that implements it. Loops that need the store, a member's keys or
// its host live outside this directory, which may not import them. The daemon supplies one function for each name.

/** Run on the leader, and stop at the end of its term. */
export const leaderLoops = {
  leakedKeys: 'src/membership/authority/replace-leaked-keys.ts',
  /** The controllers of this directory. */
  controllers: 'src/controllers/create-controllers.ts',
  defaultManifests: 'src/manifests/reconcile-manifests.ts',
  clusterLinks: 'src/membership/links/reconcile-links.ts',
  gitRepositories: 'src/manifests/git/reconcile-repositories.ts',
  notifiers: 'src/controllers/notifier/reconcile-notifiers.ts',
  acme: 'src/membership/acme/reconcile-acme.ts',
  clusterSettings: 'src/membership/settings/check-cluster-settings.ts',
  /** Recreates CRDs and essential objects, and deletes expired join tokens. */
  essentials: 'src/membership/founding/reconcile-essentials.ts',
  /** The BackupSchedules that name no member, their drills (`src/backup/drill/`), and restores (`src/restore/`). */
  backups: 'src/daemon/backup/run-backups.ts',
} as const;

/** Run on every member, and are restarted if they fail. The names appear in the log. */
export const memberLoops = {
  events: 'src/runtime/record-event.ts',
  'host agent': 'src/hostagent/loops/create-loops.ts',
  clock: 'src/membership/clock/check-clock.ts',
  certificates: 'src/membership/certificates/reconcile-certificates.ts',
  acme: 'src/membership/acme/serve-acme.ts',
  settings: 'src/membership/settings/check-member-settings.ts',
  'data directory': 'src/daemon/run/migrate-on-feature-level-rise.ts',
  authority: 'src/membership/authority/follow-rotation.ts',
  /** The directories of this member's `--manifests`. */
  manifests: 'src/manifests/reconcile-manifests.ts',
  /** The BackupSchedules that name this member, and their drills and restores. */
  backups: 'src/daemon/backup/run-backups.ts',
  'backup baselines': 'src/backup-agent/expire-histories.ts',
  /** Runs `leaderLoops` while this member leads. */
  leader: 'src/daemon/run/lead-cluster.ts',
} as const;

/** Started by the component that they belong to. */
export const embeddedLoops = {
  /** In the leader's API server: namespaces, garbage collection, quotas, ServiceAccounts, and expiry. */
  builtInKinds: 'src/apiserver/builtin-controllers/start-controllers.ts',
  /** In the host agent of the member that the object's `status.keeper` names, on behalf of the whole cluster. */
  ceph: 'src/hostagent/ceph/admin-agent.ts',
  sharedPools: 'src/hostagent/storage/pool-agent.ts',
  /** On every member, for itself: its name, addresses and kubeconfig. */
  ownMembership: 'src/daemon/run/reconcile-name-and-addresses.ts',
} as const;
