import { isIP } from 'node:net';
import type { HostDisk } from '../../api/cluster/host-resources.ts';
import { formatTable } from '../../base/format-table.ts';
import { sanitizeLine } from '../../base/sanitize-line.ts';
import { canonicalSubnet, hostOfCidr } from '../../base/net/subnets.ts';
import type { Prompter } from '../init/prompter.ts';
import {
  findDiskProblem,
  findGatewayProblem,
  findParentProblem,
  findProgramProblem,
  findRangeProblem,
  findSubnetProblem,
} from './validate-setup.ts';
import {
  describeDisks,
  diskColumns,
  findDisk,
  findByName,
  type CloudHost,
  type CloudInventory,
} from './survey.ts';
import {
  localDrivers,
  type CephSetup,
  type CloudSetup,
  type DiskSetup,
  type LocalDriver,
  type LocalSetup,
  type OvnSetup,
} from './setup.ts';
import { lacksParent } from '../../api/network/parent-network.ts';
import { cloudObjectNames } from '../../api/names.ts';

interface PromptContext {
  readonly asker: Prompter;
  readonly survey: CloudInventory;
  /** The disks chosen so far, for any purpose. */
  readonly taken: DiskSetup[];
  /** Whether parts that the cloud does not have are offered. */
  readonly offersParts: boolean;
}

const none = 'none';

/** Asks only about what is missing: storage or networks that the cloud lacks, or that a member has not set up yet. */
export async function promptForSetup(
  asker: Prompter,
  survey: CloudInventory,
  offersParts: boolean,
): Promise<CloudSetup> {
  const context: PromptContext = { asker, survey, taken: [], offersParts };
  const { hosts } = survey;
  const disks = hosts.flatMap((host) =>
    describeDisks({ ...host, disks: host.disks.filter(({ inUse }) => inUse === undefined) }),
  );
  const links = hosts.flatMap(({ name, interfaces }) =>
    interfaces
      .filter(({ master }) => master === undefined)
      .map((one) => [name, sanitizeLine(one.name), one.addresses.join(' ') || 'free']),
  );
  asker.report(`\n${disks.length === 0 ? 'No member has an unused disk.' : formatTable(diskColumns, disks)}`);
  asker.report(`\n${formatTable(['MEMBER', 'INTERFACE', 'ADDRESSES'], links)}\n`);
  return { local: await askLocal(context), ceph: await askCeph(context), ovn: await askOvn(context) };
}

async function askLocal(context: PromptContext): Promise<LocalSetup | undefined> {
  const { asker, survey } = context;
  const stored = findByName(survey.pools, cloudObjectNames.localPool);
  const lacking = survey.hosts.filter(
    ({ name }) => stored?.spec.members?.some((entry) => entry.name === name) !== true,
  );
  const hasTwo = (host: CloudHost): boolean => listSuggested(host, context).length > 1;
  if (lacking.length === 0) return undefined;
  if (stored === undefined) {
    const isOffered = context.offersParts && lacking.some((host) => listAvailable(host, context).length > 0);
    if (
      !isOffered ||
      !(await asker.yesNo('Set up local storage on one disk of each member?', lacking.every(hasTwo)))
    )
      return undefined;
  }
  const driver = localDrivers.find((one) => one === stored?.spec.driver) ?? (await askDriver(context));
  const disks: DiskSetup[] = [];
  for (const host of lacking) {
    // A host's only disk is more useful for Ceph than for a local pool.
    const suggested = hasTwo(host) ? listSuggested(host, context).slice(0, 1) : [];
    disks.push(
      ...(await askDisks(context, host, `Local disk of ${host.name} ("${none}" uses a loop file)`, {
        suggested,
        max: 1,
      })),
    );
  }
  return { driver, disks };
}

async function askDriver({ asker, survey: { hosts } }: PromptContext): Promise<LocalDriver> {
  const check = (answer: string): string | undefined => {
    const driver = localDrivers.find((one) => one === answer);
    if (driver === undefined) return `choose one of ${localDrivers.join(', ')}`;
    return hosts.map((host) => findProgramProblem(host, driver)).find((problem) => problem !== undefined);
  };
  const byDefault = localDrivers.find((driver) => check(driver) === undefined) ?? 'btrfs';
  return (await asker.text(`Storage driver (${localDrivers.join(', ')})`, {
    byDefault,
    check,
  })) as LocalDriver; // `check` accepts only these drivers
}

async function askCeph(context: PromptContext): Promise<CephSetup | undefined> {
  const { asker, survey } = context;
  const { hosts, ceph, cephDisks } = survey;
  const lacking = hosts.filter(
    (host) =>
      cephDisks.every(({ spec }) => spec.member !== host.name) && listAvailable(host, context).length > 0,
  );
  if (ceph === undefined) {
    const isSuggested = lacking.some((host) => listSuggested(host, context).length > 0);
    if (!context.offersParts || lacking.length === 0) return undefined;
    if (!(await asker.yesNo('Set up Ceph, so that disks survive the loss of a member?', isSuggested)))
      return undefined;
  }
  const disks: DiskSetup[] = [];
  for (const host of lacking)
    disks.push(
      ...(await askDisks(context, host, `Disks of ${host.name} for Ceph`, {
        suggested: listSuggested(host, context),
        max: Infinity,
      })),
    );
  if (ceph !== undefined) return disks.length + cephDisks.length === 0 ? undefined : { disks };
  const fileSystem = await asker.yesNo('Also set up CephFS, for volumes that instances share?', true);
  return { disks, fileSystem, ...(await askCephNetworks(context)) };
}

/** Asks only if there is more than one subnet to choose from. */
async function askCephNetworks({ asker, survey: { hosts } }: PromptContext): Promise<Partial<CephSetup>> {
  const all = hosts.flatMap(({ interfaces }) =>
    interfaces.flatMap(({ addresses }) => addresses.map(canonicalSubnet)),
  );
  const shared = [...new Set(all)].filter((subnet) => findSubnetProblem(subnet, hosts) === undefined);
  if (
    Object.values(Object.groupBy(shared, (subnet) => isIP(hostOfCidr(subnet)))).every(
      (some) => some?.length === 1,
    )
  )
    return {};
  const ask = async (question: string): Promise<string | undefined> => {
    const check = (answer: string) => (answer === 'same' ? undefined : findSubnetProblem(answer, hosts));
    const answer = await asker.text(`${question} (${shared.join(', ')})`, { byDefault: 'same', check });
    return answer === 'same' ? undefined : answer;
  };
  return {
    publicNetwork: await ask("Ceph public subnet, if it differs from the members' subnet"),
    clusterNetwork: await ask('Ceph replication subnet, if it differs from the public subnet'),
  };
}

async function askDisks(
  context: PromptContext,
  host: CloudHost,
  question: string,
  { suggested, max }: { readonly suggested: readonly HostDisk[]; readonly max: number },
): Promise<readonly DiskSetup[]> {
  const { asker, survey, taken } = context;
  if (listAvailable(host, context).length === 0) return [];
  const read = (answer: string): DiskSetup[] =>
    answer === none
      ? []
      : answer.split(/[\s,]+/).map((path) => ({
          member: host.name,
          path: path.startsWith('/') ? path : `/dev/${path}`,
          wipe: true,
        }));
  const check = (answer: string): string | undefined => {
    const requests = read(answer);
    if (requests.length > max) return `name ${max} disk`;
    const problems = requests.map((desired, index) =>
      findDiskProblem(desired, survey, [...taken, ...requests.slice(0, index)]),
    );
    return problems.find((problem) => problem !== undefined);
  };
  const byDefault = suggested.map(({ names }) => names[0]).join(' ') || none;
  const chosen = read(await asker.text(question, { byDefault, check }));
  for (const { path } of chosen) {
    const { content } = findDisk(host, path) ?? {};
    if (
      content !== undefined &&
      !(await asker.yesNo(`${path} of ${host.name} contains ${content}. Wipe it?`, false))
    )
      return askDisks(context, host, question, { suggested, max });
  }
  taken.push(...chosen);
  return chosen;
}

function listAvailable(host: CloudHost, { survey, taken }: PromptContext): readonly HostDisk[] {
  return host.disks.filter(
    ({ path }) => findDiskProblem({ member: host.name, path, wipe: true }, survey, taken) === undefined,
  );
}

/** Returns whole, empty, non-removable disks, smallest first. The user has to name any other disk explicitly. */
function listSuggested(host: CloudHost, context: PromptContext): readonly HostDisk[] {
  return listAvailable(host, context)
    .filter(
      ({ content, isRemovable, isWhole, type }) =>
        content === undefined && isWhole && !isRemovable && type !== 'usb',
    )
    .toSorted((a, b) => a.sizeBytes - b.sizeBytes);
}

async function askOvn({ asker, survey, offersParts }: PromptContext): Promise<OvnSetup | undefined> {
  const { hosts, networks } = survey;
  const stored = findByName(networks, cloudObjectNames.uplink);
  if (stored === undefined) {
    const isInstalled = hosts.every(({ programs }) => programs.ovn !== undefined);
    if (
      !offersParts ||
      !(await asker.yesNo('Set up OVN, for a network that spans all members?', isInstalled))
    )
      return undefined;
  }
  const parents = new Map<string, string>();
  const lacking = hosts.filter(({ name }) => stored === undefined || lacksParent(stored, name));
  for (const host of lacking) {
    const able = host.interfaces.filter(({ name }) => findParentProblem(host, name) === undefined);
    const free = able.filter(({ isBridge }) => !isBridge);
    if (able.length === 0) continue;
    const check = (answer: string) => (answer === none ? undefined : findParentProblem(host, answer));
    const byDefault = free.length === 1 ? (free[0]?.name ?? none) : none;
    const answer = await asker.text(`Uplink interface of ${host.name}, or "${none}"`, {
      byDefault,
      check,
    });
    if (answer !== none) parents.set(host.name, answer);
  }
  return stored !== undefined || parents.size === 0
    ? { parents }
    : { parents, ...(await askUplink(asker, hosts)) };
}

async function askUplink(asker: Prompter, hosts: readonly CloudHost[]): Promise<Partial<OvnSetup>> {
  const ipv4Gateway = await asker.text('IPv4 gateway of the uplink, such as 192.0.2.1/24', {
    check: (answer) => findGatewayProblem(answer, 4),
  });
  const ipv4Range = await asker.text('Free uplink addresses for OVN routers, as FIRST-LAST', {
    check: (answer) => findRangeProblem(answer, ipv4Gateway, hosts),
  });
  const ipv6 = await asker.text('IPv6 gateway of the uplink', {
    byDefault: none,
    check: (answer) => (answer === none ? undefined : findGatewayProblem(answer, 6)),
  });
  const split = (answer: string): string[] => answer.split(/[\s,]+/);
  const servers = await asker.text('Name servers', {
    byDefault: hostOfCidr(ipv4Gateway),
    check: (answer) => (split(answer).some((one) => isIP(one) === 0) ? 'write IP addresses' : undefined),
  });
  return {
    ipv4Gateway,
    ipv4Range,
    ipv6Gateway: ipv6 === none ? undefined : ipv6,
    nameservers: split(servers),
  };
}
