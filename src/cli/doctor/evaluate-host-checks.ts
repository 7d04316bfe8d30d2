import { findCondition } from '../../api/conditions.ts';
import type { Member } from '../../api/generated/member.ts';
import { isMemberOffline } from '../../api/healing/is-member-offline.ts';
import { hostCheckTypes, type HostCheck, type HostCheckType } from '../../base/host-checks/host-check.ts';
import { good, warning, type Finding } from './finding.ts';

export interface HostCheckFacts {
  /** The checks that the command itself ran on this host. */
  readonly local: readonly HostCheck[];
  /** The member in the data directory. */
  readonly ownName: string | undefined;
  readonly members: readonly Member[];
}

const texts: Readonly<Record<HostCheckType, { readonly subject: string; readonly help: string }>> = {
  SysctlsSufficient: {
    subject: 'sysctls',
    help: 'raise them with sysctl -w and in /etc/sysctl.d; the package does so in /etc/sysctl.d/40-muster.conf',
  },
  KernelModulesAvailable: {
    subject: 'modules',
    help: 'reboot if the kernel was upgraded; otherwise install its modules, or allow them in /etc/modprobe.d',
  },
  UserNamespacesUnrestricted: {
    subject: 'AppArmor',
    help: 'set them to 0 with sysctl -w and in /etc/sysctl.d; this lifts the restriction for all users of the host',
  },
  ShutdownUnitActive: {
    subject: 'shutdown',
    help: 'systemctl unmask muster-shutdown; systemctl start muster-shutdown',
  },
  LxcfsRunning: {
    subject: 'lxcfs',
    help: 'apt-get install lxcfs, or systemctl restart lxcfs (in the demo: npm start); then restart the containers',
  },
};

/** This host's checks, then the failed ones that members report. Members with the same problem share a finding. */
export function evaluateHostChecks(reading: HostCheckFacts): readonly Finding[] {
  const local = selectLocal(reading);
  const own = local.map(({ type, isMet, message }) =>
    isMet ? good(texts[type].subject, message) : warning(texts[type].subject, message, texts[type].help),
  );
  const online = reading.members.filter((member) => !isMemberOffline(member));
  const reported = hostCheckTypes.flatMap((type) => {
    const isCheckedHere = local.some((check) => check.type === type);
    const failures = online.flatMap(({ metadata: { name }, status }) => {
      const condition = findCondition(status, type);
      const isNew = !isCheckedHere || name !== reading.ownName;
      return condition?.status === 'False' && isNew ? [{ name, message: condition.message }] : [];
    });
    return [...Map.groupBy(failures, ({ message }) => message)].map(([message, group]) =>
      warning(
        texts[type].subject,
        `on ${group.map(({ name }) => name).join(', ')}: ${message}`,
        texts[type].help,
      ),
    );
  });
  return [...own, ...reported];
}

/**
 * Selects the local checks to show. For lxcfs the members' reports are preferred, because musterd may be configured with
 * another lxcfs than this command checks. The exception is a member that the package's unit runs, for which the local check
 * is fresher.
 */
function selectLocal({ local, ownName, members }: HostCheckFacts): readonly HostCheck[] {
  const isPackagedMember = ownName !== undefined && local.some(({ type }) => type === 'ShutdownUnitActive');
  const isLxcfsReported = members.some(({ status }) => findCondition(status, 'LxcfsRunning') !== undefined);
  return local.filter(({ type }) => {
    if (type === 'ShutdownUnitActive') return isPackagedMember; // the shutdown unit starts with the member
    return type !== 'LxcfsRunning' || isPackagedMember || !isLxcfsReported;
  });
}
