import { findCondition, isTrue } from '../../api/conditions.ts';
import { isMemberIn, memberStateOf } from '../../api/cluster/member-state.ts';
import type { Member } from '../../api/generated/member.ts';
import { cloudObjectNames } from '../../api/names.ts';
import { formatTable } from '../../base/format-table.ts';
import { listCloudObjects } from './follow.ts';
import { findByName, readObjects, type CloudObjects } from './survey.ts';
import type { ClusterConnection } from '../shared/cluster-connection.ts';
import { bad, exitCodeOf, formatFindings, good, type Finding } from '../doctor/finding.ts';
import { evaluateCeph } from '../doctor/evaluate-ceph.ts';

/** Prints the state of the cloud, and sets the exit code as `muster doctor` does. */
export async function printCloud(connection: ClusterConnection): Promise<void> {
  const objects = await readObjects(connection);
  const { members, ceph, cephDisks, pools, networks } = objects;
  const findings: readonly Finding[] = [
    ...members
      .filter((one) => !isTrue(one.status, 'Online') && !isMemberIn(one, 'Pending'))
      .map(({ metadata: { name } }) =>
        bad(`member ${name}`, 'is offline', `start it, or "muster cloud remove ${name}"`),
      ),
    ...members
      .filter((one) => isMemberIn(one, 'Unreachable'))
      .map((one) =>
        bad(`member ${one.metadata.name}`, memberStateOf(one).message, 'open its port to the other members'),
      ),
    ...evaluateCeph(ceph, cephDisks, members.length),
    ...listCloudObjects({ members, pools, networks, ceph: undefined, cephDisks: [] }).map(
      ({ kind, metadata: { name }, status }) => {
        const message = findCondition(status, 'Ready')?.message ?? '';
        const help = `kubectl describe ${kind.toLowerCase()} ${name}`;
        return isTrue(status, 'Ready')
          ? good(`${kind} ${name}`, message)
          : bad(`${kind} ${name}`, message, help);
      },
    ),
  ];
  const rest =
    findings.length === 0
      ? 'No cloud storage or network is set up yet; run: muster cloud init\n'
      : formatFindings(findings);
  process.stdout.write(`${formatMembers(objects)}\n\n${rest}`);
  process.exitCode = exitCodeOf(findings);
}

export async function printMembers(connection: ClusterConnection): Promise<void> {
  console.log(formatMembers(await readObjects(connection)));
}

function formatMembers(objects: CloudObjects): string {
  const rows = objects.members.map((member) => describeMember(member, objects));
  return formatTable(['MEMBER', 'STATE', 'ADDRESS', 'LOCAL DISK', 'CEPH DISKS UP', 'MONITOR', 'OVN'], rows);
}

function describeMember(
  { metadata: { name }, spec, status }: Member,
  { ceph, cephDisks, pools }: CloudObjects,
): readonly string[] {
  const part = findByName(pools, cloudObjectNames.localPool)?.status?.members?.find(
    (one) => one.name === name,
  );
  const disks = cephDisks.filter((disk) => disk.spec.member === name);
  const up = disks.filter((disk) => isTrue(disk.status, 'Ready'));
  const seat = ceph?.status?.monitors?.find(({ member }) => member === name);
  const { chassis, database } = status?.ovn ?? {};
  return [
    name,
    memberStateOf({ status }).state,
    spec.address,
    part?.state === 'Created' ? part.source : part?.state,
    disks.length === 0 ? undefined : `${up.length} of ${disks.length}`,
    seat && (seat.outSince === undefined ? 'yes' : 'out'),
    chassis && (database === undefined ? 'chassis' : 'chassis, database'),
  ].map((cell) => cell ?? '-');
}
