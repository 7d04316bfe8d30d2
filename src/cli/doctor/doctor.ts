import { isApiError } from '../../api/api-error.ts';
import { isWitness, withoutWitnesses } from '../../api/cluster/witness.ts';
import { describeError } from '../../base/describe-error.ts';
import { checkHostSettings } from '../../base/host-checks/check-host-settings.ts';
import { withCluster } from '../shared/cluster-connection.ts';
import { bad, exitCodeOf, formatFindings, type Finding } from './finding.ts';
import { evaluateCluster, quorumHelp, type ClusterFacts } from './evaluate-cluster.ts';
import { evaluateHostChecks } from './evaluate-host-checks.ts';
import { evaluateHost, evaluateDatabaseHost } from './evaluate-host.ts';
import { evaluateSecureBoot, readSecureBootTemplate } from './evaluate-secure-boot.ts';
import { readCluster } from './read-cluster.ts';
import { readHost, readLocalSettings } from './read-host.ts';
import { chooseMembers, runVmSmokeTest, vmSmokeTestTimeoutMs } from './run-vm-smoke-test.ts';
import { NoClusterNamed } from '../shared/kubeconfig-files.ts';
import { formatJsonOrYaml } from '../shared/output.ts';
import type { GlobalFlags } from '../program/flags.ts';
import { deferSignals, endingSignals } from '../shared/run-operation.ts';
import { isNoQuorum } from '../../api/cluster/no-quorum.ts';

const timeoutMs = 20_000;

interface DoctorFlags extends GlobalFlags {
  readonly dataDir: string;
  readonly vm?: boolean;
  readonly bios?: boolean;
  readonly output: 'json' | 'table' | 'yaml';
}

/** Reports the problems of this host and the cluster, with fixes. The exit code gives the worst severity. */
export async function runDoctor(flags: DoctorFlags): Promise<void> {
  const findings = await listFindings(flags);
  const { output } = flags;
  process.stdout.write(
    output === 'table' ? formatFindings(findings) : formatJsonOrYaml({ findings }, output),
  );
  process.exitCode = exitCodeOf(findings);
}

export async function listFindings(flags: Omit<DoctorFlags, 'output'>): Promise<readonly Finding[]> {
  const host = await readHost(flags.dataDir);
  const [settings, { findings, instances, members }] = await Promise.all([
    readLocalSettings(flags.dataDir),
    examineCluster(flags),
  ]);
  const ownName = host.member?.name;
  const own = members.find(({ metadata }) => metadata.name === ownName);
  const local = isWitness(own) ? [] : checkHostSettings(settings, own?.status?.instanceCount ?? 0);
  return [
    ...(isWitness(own) ? evaluateDatabaseHost(host) : evaluateHost(host)),
    ...findings,
    ...evaluateHostChecks({ local, ownName, members }),
    ...evaluateSecureBoot(await readSecureBootTemplate(), instances),
    ...(flags.vm === true || flags.bios === true ? await examineVm(flags, members, ownName) : []),
  ];
}

async function examineCluster({
  kubeconfig,
}: GlobalFlags): Promise<
  Pick<ClusterFacts, 'instances' | 'members'> & { readonly findings: readonly Finding[] }
> {
  try {
    const reading = await withCluster(kubeconfig, readCluster, timeoutMs);
    return { findings: evaluateCluster(reading), instances: reading.instances, members: reading.members };
  } catch (error) {
    return { findings: [evaluateFailure(error)], instances: [], members: [] };
  }
}

async function examineVm(
  { bios, kubeconfig }: Omit<DoctorFlags, 'output'>,
  members: ClusterFacts['members'],
  ownName: string | undefined,
): Promise<readonly Finding[]> {
  if (members.length === 0)
    return [
      bad(
        'VM boot',
        'not tried: the members cannot be listed',
        'it needs a running cluster and the kubeconfig of an administrator',
      ),
    ];
  using interrupt = deferSignals(endingSignals);
  const chosen = chooseMembers(withoutWitnesses(members), ownName);
  return await withCluster(
    kubeconfig,
    (connection) => runVmSmokeTest(connection, chosen, bios === true ? 'BIOS' : 'UEFI', interrupt.signal),
    vmSmokeTestTimeoutMs,
  );
}

function evaluateFailure(error: unknown): Finding {
  if (error instanceof NoClusterNamed || isApiError(error, 'Forbidden'))
    return { subject: 'cluster', state: 'unknown', message: `not checked: ${error.message}` };
  if (isNoQuorum(error)) {
    const message = 'the member that answered has not reached a quorum since it started';
    return bad(
      'database',
      `${message}; "musterd cluster list-database" on its host lists the voters`,
      quorumHelp,
    );
  }
  const help = 'check the member in the kubeconfig, or connect to another one';
  return bad('cluster', `does not answer: ${describeError(error)}`, help);
}
