import { useProxySettings } from '../../base/net/outbound/find-proxy.ts';
import { openMemberProbe } from '../../membership/addresses/open-member-probe.ts';
import { evacuateServiceCgroup } from '../../hostagent/cgroup/evacuate-service-cgroup.ts';
import { createCommandBroker } from '../../hostagent/exec/command-broker.ts';
import { createGitFetcher } from '../../hostagent/git/git-fetcher.ts';
import { verifyDatabaseBackup } from '../backup/verify-database-backup.ts';
import { openHost } from '../open-host.ts';
import { hostClockReferences } from './host-clock-references.ts';
import { openLxdSocket } from './lxd-socket.ts';
import type { Platform } from './member-context.ts';
import { openConsensus } from './start-consensus.ts';

export const linuxPlatform: Platform = {
  openBroker: (logger) =>
    createCommandBroker(logger, (pid) => {
      // This applies only to a service's main process. Under another program, such as a test runner, the cgroup is not
      // musterd's.
      if (process.env['SYSTEMD_EXEC_PID'] === String(process.pid)) evacuateServiceCgroup(pid, logger);
    }),
  openConsensus,
  openGit: createGitFetcher,
  openHost,
  openLxdSocket,
  openMemberProbe,
  tryStore: verifyDatabaseBackup,
  useProxySettings,
  clockReferences: hostClockReferences,
};
