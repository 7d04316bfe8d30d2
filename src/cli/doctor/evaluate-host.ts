import { gibibyte } from '../../base/sizes.ts';
import { bad, good, warning, type Finding } from './finding.ts';

/** The facts read from this host. A field is undefined if it could not be read. */
export interface HostFacts {
  readonly isRoot: boolean;
  /** What this process lacks to run containers. */
  readonly missingPrivileges: readonly string[];
  /** The missing programs, each with its Debian package. */
  readonly missingPackages: readonly string[];
  /** Like `missingPackages`, for programs that only application containers need. */
  readonly missingForApplications: readonly string[];
  readonly hasUserNamespaces: boolean;
  /** Root's subordinate IDs, from /etc/subuid. */
  readonly subordinateIds: number;
  readonly dataDir: string;
  readonly freeBytes: number | undefined;
  /** Median time that a small write needs to reach the disk. */
  readonly syncMs: number | undefined;
  /** The member of the data directory, if there is one. */
  readonly member: { readonly name: string; readonly address: string } | undefined;
  /** Says why the data directory is locked. */
  readonly lock?: string | undefined;
  /** Whether the member's port accepts connections. */
  readonly isListening: boolean | undefined;
}

const idsOfAContainer = 65_536;
const slowSyncMs = 20;
const tooSlowSyncMs = 100;

export function evaluateHost(host: HostFacts): readonly Finding[] {
  return [
    evaluateRights(host),
    evaluatePackages(host),
    ...evaluateApplications(host),
    evaluateContainers(host),
    ...evaluateDatabaseHost(host),
  ];
}

/** Checks what every member needs, even a witness. */
export function evaluateDatabaseHost(host: HostFacts): readonly Finding[] {
  return [...evaluateSpace(host), ...evaluateDisk(host), evaluateMember(host)];
}

function evaluateRights({ isRoot, missingPrivileges }: HostFacts): Finding {
  // A user's own privileges say nothing about those of musterd.
  if (!isRoot) return warning('rights', 'not running as root: some checks are incomplete', 'run it as root');
  if (missingPrivileges.length === 0) return good('rights', 'running as root');
  return bad(
    'rights',
    `running as root, but without ${missingPrivileges.join('; ')}`,
    'run Muster on a host, in a VM or in a privileged container; in a checkout, "npm start -- --simulate" needs no privileges',
  );
}

function evaluatePackages({ missingPackages }: HostFacts): Finding {
  if (missingPackages.length === 0) return good('packages', 'all required programs are installed');
  const names = missingPackages.join(' ');
  return bad('packages', `missing: ${names}`, `apt-get install ${names}`);
}

function evaluateApplications({ missingForApplications }: HostFacts): readonly Finding[] {
  if (missingForApplications.length === 0) return [];
  const names = missingForApplications.join(' ');
  return [warning('applications', `OCI images need: ${names}`, `apt-get install ${names}`)];
}

function evaluateContainers(host: HostFacts): Finding {
  const { hasUserNamespaces, subordinateIds, isRoot, missingPrivileges } = host;
  if (!hasUserNamespaces) {
    const help = 'boot a kernel with CONFIG_USER_NS, and allow it: sysctl user.max_user_namespaces';
    return bad('containers', 'the kernel does not allow user namespaces, so no container can start', help);
  }
  if (subordinateIds < idsOfAContainer) {
    const help = 'add "root:1000000:1000000000" to /etc/subuid and /etc/subgid';
    return bad(
      'containers',
      `root has ${subordinateIds} subordinate IDs, and a container needs ${idsOfAContainer}`,
      help,
    );
  }
  if (isRoot && missingPrivileges.length > 0)
    return bad('containers', 'root lacks the privileges to start a container', 'see "rights" above');
  return good('containers', 'user namespaces and subordinate IDs are available');
}

function evaluateSpace({ freeBytes, dataDir }: HostFacts): readonly Finding[] {
  if (freeBytes === undefined) return [];
  const free = `${(freeBytes / gibibyte).toFixed(1)} GiB free in ${dataDir}`;
  if (freeBytes > 2 * gibibyte) return [good('space', free)];
  const help = 'free some space: a member with a full disk cannot replicate the database';
  return [freeBytes < gibibyte / 4 ? bad('space', free, help) : warning('space', free, help)];
}

function evaluateDisk({ syncMs }: HostFacts): readonly Finding[] {
  if (syncMs === undefined) return [];
  const message = `a small write needs ${syncMs.toFixed(1)} ms to reach the disk`;
  if (syncMs < slowSyncMs) return [good('disk', message)];
  const help = 'every write to the cluster waits for this disk: put the data directory on a faster one';
  return [syncMs < tooSlowSyncMs ? warning('disk', message, help) : bad('disk', message, help)];
}

function evaluateMember({ member, isListening, dataDir, lock }: HostFacts): Finding {
  if (lock !== undefined)
    return bad('member', lock, 'unlock it; a musterd that waits for it then starts by itself');
  if (member === undefined) {
    return {
      subject: 'member',
      state: 'unknown',
      message: `${dataDir} contains no member; "muster init" creates one`,
    };
  }
  const { name, address } = member;
  if (isListening === true) return good('member', `${name} answers on ${address}`);
  const help = `start it: systemctl start muster, or musterd run --data-dir ${dataDir}; its log shows why it stopped`;
  return bad('member', `${name} does not answer on ${address}`, help);
}
