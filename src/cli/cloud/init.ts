import path from 'node:path';
import { readStandardInput, readTextFile, standardInput } from '../../documents/read-text.ts';
import type { CephDisk } from '../../api/generated/ceph-disk.ts';
import { findNonRootUserProblem } from '../../base/find-non-root-user-problem.ts';
import { readSecret } from '../../base/read-secret.ts';
import { applySetup, type PlanFlags } from './apply-setup.ts';
import { waitForCloudObjects, listCloudObjects, listUnready } from './follow.ts';
import { findLocalNameAndAddress, enrollCloudMembers, type HostFlags } from './gather.ts';
import { abandonLostStorage } from './abandon-lost-storage.ts';
import { promptForSetup } from './prompt-for-setup.ts';
import { parseCloudPreseed, type CloudPreseed } from './preseed.ts';
import { findByName, readCloudInventory, type CloudInventory } from './survey.ts';
import { setupFromPreseed } from './setup-from-preseed.ts';
import type { CloudSetup } from './setup.ts';
import { withCluster } from '../shared/cluster-connection.ts';
import { discoverToken } from '../shared/discovery/discover-token.ts';
import { applyInitPlan } from '../init/apply-init-plan.ts';
import { findDaemon } from '../init/daemon.ts';
import { readExistingMember } from '../init/read-existing-member.ts';
import { openTerminalPrompter } from '../init/terminal-prompter.ts';
import type { WaitFlags } from '../program/flags.ts';
import { UsageError } from '../../base/usage-error.ts';
import { printMembers } from './status.ts';

interface CloudFlags extends HostFlags, PlanFlags, WaitFlags {
  readonly preseed?: string;
  readonly expect?: number;
  readonly anew?: true;
}

interface JoinFlags extends HostFlags {
  readonly preseed?: string;
  readonly initiatorAddress?: string;
}

const surveyMs = 120_000;

export function initCloud(flags: CloudFlags): Promise<void> {
  return growCloud(flags, true);
}

export function addToCloud(flags: CloudFlags): Promise<void> {
  return growCloud(flags, false);
}

/** Each step checks the current state, so a run resumes where an earlier one ended. */
async function growCloud(flags: CloudFlags, isInit: boolean): Promise<void> {
  const preseed = await readPreseed(flags.preseed);
  if (!process.stdin.isTTY && (preseed === undefined || (flags.yes ?? flags.dryRun) !== true))
    throw new UsageError('stdin is not a terminal: pass --preseed FILE and --yes');
  // An explicit kubeconfig selects that cluster, not this host.
  const isElsewhere = flags.kubeconfig !== undefined || (process.env['KUBECONFIG'] ?? '') !== '';
  const isHere = !isElsewhere && flags.dryRun !== true;
  if (!isElsewhere && !isHere && readExistingMember(flags.dataDir) === undefined)
    throw new UsageError(
      'only members report their disks; without --dry-run, the plan is also shown and confirmed before any disk is changed',
    );
  const kubeconfig = isElsewhere
    ? flags.kubeconfig
    : isHere
      ? await enrollCloudMembers(flags, preseed, isInit)
      : path.join(flags.dataDir, 'admin.kubeconfig');
  const given = { ...flags, ...(kubeconfig === undefined ? {} : { kubeconfig }) };
  if (flags.anew === true) await abandonLostStorage(given);
  const survey = await withCluster(kubeconfig, readCloudInventory, surveyMs);
  const desired = preseed === undefined ? await ask(survey, isInit) : setupFromPreseed(preseed, survey);
  if (!(await applySetup(desired, survey, given)) || flags.wait === false) return;
  const present = new Set(survey.hosts.map(({ name }) => name));
  // Wait only for new disks, so that one that failed earlier does not fail this run.
  const isAwaited = ({ metadata, spec }: CephDisk): boolean =>
    present.has(spec.member) &&
    metadata.deletionTimestamp === undefined &&
    findByName(survey.cephDisks, metadata.name)?.status?.osd === undefined;
  await waitForCloudObjects(kubeconfig, (objects) =>
    listUnready(listCloudObjects({ ...objects, cephDisks: objects.cephDisks.filter(isAwaited) })),
  );
  await withCluster(kubeconfig, printMembers);
  console.error('\nThe cloud is ready. Try: muster launch images:debian/13 first');
}

async function ask(survey: CloudInventory, isInit: boolean): Promise<CloudSetup> {
  using asker = openTerminalPrompter();
  return await promptForSetup(asker, survey, isInit);
}

/** Makes this host a member. Its disks are configured on the host that runs "muster cloud init". */
export async function joinCloud(flags: JoinFlags): Promise<void> {
  const userProblem = findNonRootUserProblem('muster cloud join');
  if (userProblem !== undefined) throw new UsageError(userProblem);
  const { dataDir } = flags;
  const preseed = await readPreseed(flags.preseed);
  const report = (line: string): void => {
    console.error(line);
  };
  const deps = { daemon: findDaemon(), dataDir, report, isPartOfMore: true } as const;
  const held = readExistingMember(dataDir);
  if (held !== undefined) {
    report(`This host is already the member ${held.name}, and cannot join another cluster.`);
    return applyInitPlan(
      { kind: 'bootstrap', name: held.name, address: held.address, clientAddresses: [], objects: [] },
      deps,
    );
  }
  const { name, address } = findLocalNameAndAddress(flags, preseed);
  if (preseed?.initiator === name)
    throw new UsageError(
      `${name} is the initiator of the preseed; run "muster cloud init --preseed FILE" here`,
    );
  const initiatorAddress = flags.initiatorAddress ?? preseed?.initiatorAddress;
  const token = await discoverToken({
    name,
    address,
    report,
    askPassphrase: readSecret,
    passphrase: preseed?.passphrase,
    initiatorCommand: 'muster cloud init',
    lookupTimeout: preseed?.lookupTimeout ?? 300,
    sessionTimeout: preseed?.sessionTimeout ?? 3_600,
    ...(initiatorAddress === undefined ? {} : { initiatorAddress }),
  });
  await applyInitPlan({ kind: 'join', by: { token }, address, memberConfig: [] }, deps);
  report('The setup continues on the host that runs "muster cloud init" or "muster cloud add".');
}

async function readPreseed(file: string | undefined): Promise<CloudPreseed | undefined> {
  if (file === undefined) return undefined;
  if (file === '-') return parseCloudPreseed(await readStandardInput(), standardInput);
  return parseCloudPreseed(await readTextFile(file), file);
}
