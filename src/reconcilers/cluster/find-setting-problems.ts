import {
  hostSettingConditions,
  upgradePausedReason,
  virtualPortReason,
  type SettingProblem,
} from '../../api/cluster/settings-applied.ts';
import { withoutWitnesses } from '../../api/cluster/witness.ts';
import { findCondition, isTrue } from '../../api/conditions.ts';
import { clusterSettings } from '../../api/defaults.ts';
import { addDuration, DurationError } from '../../api/formats/duration.ts';
import type { Cluster, ClusterSpec } from '../../api/generated/cluster.ts';
import type { Member } from '../../api/generated/member.ts';
import { parseProxyAddress } from '../../api/instance/proxy-address.ts';
import { parseIdSpan } from '../../api/instance/raw-idmap.ts';
import type { CompileExpression } from '../../api/placement/placement-program.ts';
import { describeIdleMember } from '../placement/program-rules.ts';

export interface SettingFacts {
  readonly members: readonly Member[];
  readonly hasGroup: (name: string) => boolean;
  readonly compile: CompileExpression;
  /** The result of trying the servers, Secrets and programs that the spec names. */
  readonly probed: readonly SettingProblem[];
  /** For how long `isVirtualAddressUnheld` has been true. */
  readonly unheldMs: number;
  readonly nowMs: number;
}

interface MemberReport {
  readonly field: string;
  readonly type: string;
  /** Absent if every reason counts. */
  readonly reason?: string;
}

/** The conditions in which a member reports on a field of the Cluster. */
const memberReports: readonly MemberReport[] = [
  ...Object.entries(hostSettingConditions).map(([field, type]) => ({ field, type })),
  { field: 'acme', type: 'ACMECertificateShown' },
  { field: 'virtualAddress.port', type: 'Listening', reason: virtualPortReason },
];

// An election for the virtual address takes a few seconds.
const electionMs = 15_000;

const anyInstance = { name: '', project: '', type: '', image: '', labels: {}, cpus: 0, memoryBytes: 0 };

/** Returns the settings of the Cluster that are valid, but do not work. */
export function findSettingProblems({ spec = {}, status }: Cluster, facts: SettingFacts): SettingProblem[] {
  // The conditions of an offline member are out of date.
  const online = facts.members.filter((member) => isTrue(member.status, 'Online'));
  const { upgrade } = status ?? {};
  return [
    ...facts.probed,
    ...checkVoters(spec, facts.members.length),
    ...checkTokenExpiry(spec, facts.nowMs),
    ...checkGrants(spec),
    ...checkExpressions(spec, facts),
    ...(spec.cpuBaselines ?? []).flatMap(({ clusterGroup: name }) =>
      name === undefined || facts.hasGroup(name)
        ? []
        : problem('ClusterGroupNotFound', 'cpuBaselines', `cluster group "${name}" does not exist`),
    ),
    ...checkVirtualAddress(spec, online),
    ...(facts.unheldMs >= electionMs
      ? problem(
          'NotHeld',
          'virtualAddress',
          'no member has taken it; check that its interface is up, and that no other router has its routerID',
        )
      : []),
    ...online.flatMap(listReported),
    ...(upgrade?.state === 'Paused' && upgrade.request === spec.upgrade?.request
      ? problem(upgradePausedReason, 'upgrade', `the upgrade is paused: ${upgrade.message}`)
      : []),
  ];
}

/** Whether members are ready to take the virtual address over, but none has it. */
export function isVirtualAddressUnheld(members: readonly Member[]): boolean {
  const said = members
    .filter(({ status }) => isTrue(status, 'Online'))
    .map(({ status }) => findCondition(status, 'VirtualAddress')?.reason);
  return said.includes('StandingBy') && !said.includes('Held');
}

/** Returns what `findSettingProblems` reads of a Member. */
export function pickSettingInputs(member: Member): unknown {
  const said = [isTrue(member.status, 'Online'), findCondition(member.status, 'VirtualAddress')?.reason];
  return [describeIdleMember(member), member.spec.roles, said, listReported(member)];
}

function problem(reason: string, field: string, message: string): SettingProblem[] {
  return [{ reason, message: `spec.${field}: ${message}` }];
}

function listReported({ metadata, status }: Member): SettingProblem[] {
  return memberReports.flatMap(({ field, type, reason }) => {
    const said = findCondition(status, type);
    return said?.status === 'False' && said.reason === (reason ?? said.reason)
      ? problem(said.reason, field, `on ${metadata.name}, ${said.message}`)
      : [];
  });
}

/** One member that can hold the address is enough. */
function checkVirtualAddress({ virtualAddress }: ClusterSpec, online: readonly Member[]): SettingProblem[] {
  const said = withoutWitnesses(online).map(({ status }) => findCondition(status, 'VirtualAddress'));
  const [first] = said;
  const isUnable = said.every((one) => one?.status === 'False' && one.reason !== 'NotReady');
  return virtualAddress === undefined || first === undefined || !isUnable
    ? []
    : problem(first.reason, 'virtualAddress', `no member can hold it; one reports: ${first.message}`);
}

/** The default is no problem in a smaller cluster. A higher number asks to survive more failures, which takes the members. */
function checkVoters({ maxVoters = 0 }: ClusterSpec, count: number): SettingProblem[] {
  return maxVoters > Math.max(count, clusterSettings(undefined).maxVoters)
    ? problem(
        'TooFewMembers',
        'maxVoters',
        `${maxVoters} voters need as many members, and the cluster has ${count}`,
      )
    : [];
}

function checkTokenExpiry({ joinTokenExpiry = '' }: ClusterSpec, nowMs: number): SettingProblem[] {
  try {
    const endMs = addDuration(nowMs, joinTokenExpiry);
    return endMs === nowMs
      ? problem('InvalidValue', 'joinTokenExpiry', 'every token would expire at once')
      : [];
  } catch (error) {
    if (!(error instanceof DurationError)) throw error;
    return problem('InvalidValue', 'joinTokenExpiry', error.message);
  }
}

/** Finds entries that no request can match. A grant may precede its instance, and may name what only some hosts have. */
function checkGrants({ hostAccess = [] }: ClusterSpec): SettingProblem[] {
  return hostAccess.flatMap(({ uids = [], gids = [], addresses = [] }, index) => {
    const refuse = (entry: string, what: string): SettingProblem[] =>
      problem('InvalidValue', `hostAccess[${index}]`, `${JSON.stringify(entry)} is not ${what}`);
    return [
      ...[...uids, ...gids].flatMap((entry) =>
        parseIdSpan(entry) === undefined ? refuse(entry, 'an ID or a range such as 1000-1999') : [],
      ),
      ...addresses.flatMap((entry) =>
        entry.startsWith('unix:') || parseProxyAddress(entry) !== undefined
          ? []
          : refuse(entry, 'an address such as tcp:0.0.0.0:8080'),
      ),
    ];
  });
}

/**
 * Finds expressions that no member can satisfy. One that reads the instance or the load is left out, because it may be meant
 * to refuse some instances, and those report it.
 */
function checkExpressions(
  { placement = {} }: ClusterSpec,
  { members, compile }: SettingFacts,
): SettingProblem[] {
  const hosts = withoutWitnesses(members).filter(({ status }) => status?.capacity !== undefined);
  return (['filter', 'score'] as const).flatMap((role) =>
    (placement[`${role}s`] ?? []).flatMap(({ name, expression }) => {
      if (hosts.length === 0 || /instance|reason|reserved/.test(expression)) return [];
      const run = compile(expression, role);
      const results = hosts.map((host) =>
        run({ reason: 'new', instance: anyInstance, member: describeIdleMember(host) }),
      );
      if (results.some((result) => (role === 'filter' ? result === 1 : typeof result === 'number')))
        return [];
      const failure = results.find((result) => typeof result === 'object');
      return failure === undefined
        ? problem('NoMemberPasses', 'placement.filters', `the filter named ${name} refuses every member`)
        : problem('ExpressionFails', `placement.${role}s`, `${name} cannot be evaluated: ${failure.problem}`);
    }),
  );
}
