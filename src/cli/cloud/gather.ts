import { networkInterfaces } from 'node:os';
import path from 'node:path';
import { findNameProblem } from '../../api/cluster/member-name.ts';
import { findNonRootUserProblem } from '../../base/find-non-root-user-problem.ts';
import { containsSubnet } from '../../base/net/subnets.ts';
import { withCluster } from '../shared/cluster-connection.ts';
import { interfaceAddressOf } from '../shared/discovery/interface-address.ts';
import { openJoinSession } from '../shared/discovery/open-session.ts';
import { withPort } from '../init/addresses.ts';
import { applyInitPlan } from '../init/apply-init-plan.ts';
import { findDaemon } from '../init/daemon.ts';
import { detectHost } from '../init/detect-host.ts';
import { findListeningProblem } from '../init/find-listening-problem.ts';
import { readExistingMember } from '../init/read-existing-member.ts';
import { openTerminalPrompter } from '../init/terminal-prompter.ts';
import { UsageError } from '../../base/usage-error.ts';
import type { CloudPreseed } from './preseed.ts';
import { readObjects } from './survey.ts';

export interface HostFlags {
  readonly dataDir: string;
  readonly name?: string;
  readonly address?: string;
}

interface Self {
  readonly name: string;
  readonly address: string;
}

const report = (line: string): void => {
  console.error(line);
};

/** Makes this host a member unless it is one, and admits the other hosts. Returns the path of its kubeconfig. */
export async function enrollCloudMembers(
  flags: HostFlags & { readonly expect?: number },
  preseed: CloudPreseed | undefined,
  mayFound: boolean,
): Promise<string> {
  const userProblem = findNonRootUserProblem('muster cloud');
  if (userProblem !== undefined) throw new UsageError(userProblem);
  const { dataDir } = flags;
  const held = readExistingMember(dataDir);
  if (held === undefined && !mayFound)
    throw new UsageError(
      'this host is not a member; run this command on a member, and "muster cloud join" here',
    );
  const self =
    held ?? (preseed === undefined ? await askSelf(flags) : findLocalNameAndAddress(flags, preseed));
  if (preseed !== undefined) requireInitiator(self, preseed);
  const plan = {
    kind: 'bootstrap',
    name: self.name,
    address: self.address,
    clientAddresses: [],
    objects: [],
  } as const;
  await applyInitPlan(plan, { daemon: findDaemon(), dataDir, report, isPartOfMore: true });
  const kubeconfig = path.join(dataDir, 'admin.kubeconfig');
  const known = (await withCluster(kubeconfig, readObjects)).members.map(({ metadata }) => metadata.name);
  const names = preseed?.systems.map(({ name }) => name).filter((name) => !known.includes(name));
  const expected =
    names?.length ?? flags.expect ?? (await askCount(mayFound ? Math.max(0, 3 - known.length) : 1));
  if (expected === 0) return kubeconfig;
  if (preseed !== undefined && preseed.passphrase === undefined)
    throw new UsageError(
      `preseed: session_passphrase is missing, and ${names?.join(', ') ?? ''} cannot join without it`,
    );
  await openJoinSession({
    kubeconfig,
    name: self.name,
    host: interfaceAddressOf(self.address),
    expected,
    names,
    report,
    timeoutSeconds: preseed?.sessionTimeout ?? 3_600,
    passphrase: preseed?.passphrase,
    isUnasked: true,
    joinCommand: preseed === undefined ? 'muster cloud join' : 'muster cloud join --preseed FILE',
  });
  return kubeconfig;
}

/** Returns this host's name and address, from the flags, the preseed or detection. */
export function findLocalNameAndAddress(flags: HostFlags, preseed: CloudPreseed | undefined): Self {
  const detected = detectHost();
  const own = Object.values(networkInterfaces()).flatMap((found = []) => found.map(({ address }) => address));
  const byAddress = preseed?.systems.find(({ address = '' }) => own.includes(address));
  const name = flags.name ?? byAddress?.name ?? detected.name;
  const system = preseed?.systems.find((one) => one.name === name);
  if (preseed !== undefined && system === undefined)
    throw new UsageError(`preseed: systems does not name this host, ${name}; add it, or pass --name`);
  const { lookupSubnet } = preseed ?? {};
  const inSubnet =
    lookupSubnet === undefined ? detected.address : own.find((one) => containsSubnet(lookupSubnet, one));
  const address = flags.address ?? system?.address ?? inSubnet;
  if (address === undefined)
    throw new UsageError(`preseed: this host has no address in the lookup_subnet ${lookupSubnet ?? ''}`);
  return { name, address: withPort(address, 'the address') };
}

/** Only the initiator may continue, or each host would bootstrap its own cluster. */
function requireInitiator(
  { name, address }: Self,
  { initiator, initiatorAddress, systems }: CloudPreseed,
): void {
  const wanted = initiator ?? initiatorAddress ?? (systems.length === 1 ? name : undefined);
  if (wanted === undefined)
    throw new UsageError('preseed: initiator is missing: the name of the host that runs this command');
  if (wanted !== name && wanted !== interfaceAddressOf(address))
    throw new UsageError(
      `the initiator of the preseed is ${wanted}, and this host is ${name}; run "muster cloud join --preseed FILE" here`,
    );
}

async function askSelf(flags: HostFlags): Promise<Self> {
  const { name, address } = findLocalNameAndAddress(flags, undefined);
  const problem = findNameProblem(name);
  if (problem !== undefined) throw new UsageError(`${problem}; pass --name`);
  if (flags.address !== undefined) return { name, address };
  using asker = openTerminalPrompter();
  const check = async (answer: string): Promise<string | undefined> => {
    try {
      return await findListeningProblem(withPort(answer, 'it'));
    } catch (error) {
      if (error instanceof UsageError) return error.message;
      throw error;
    }
  };
  const answer = await asker.text(`Address at which the other hosts reach ${name}`, {
    byDefault: interfaceAddressOf(address),
    check,
  });
  return { name, address: withPort(answer, 'the address') };
}

async function askCount(byDefault: number): Promise<number> {
  using asker = openTerminalPrompter();
  const check = (answer: string) => (/^\d\d?$/.test(answer) ? undefined : 'write a number from 0 to 99');
  return Number(
    await asker.text('How many more hosts should join now? (0 continues without them)', {
      byDefault: String(byDefault),
      check,
    }),
  );
}
