import { mkdir, readdir, writeFile } from 'node:fs/promises';
import path from 'node:path';

import { claimCheckoutNumber } from './checkout.ts';
import { removeHostLeftovers, stopInstances } from './host-leftovers.ts';
import { ensureHub, ensureMemberNetwork, removeNetworks } from './host-network.ts';
import { stopLxcfs } from './lxcfs.ts';
import {
  findMember,
  isInitialized,
  type MemberRuntime,
  runMusterd,
  startMember,
  stopMember,
} from './member-process.ts';
import { runCommand } from './run-command.ts';
import { waitUntilServing } from './wait-until-serving.ts';
import { describeMember, type LabMember, type LabSpec } from './spec.ts';
import { claimSubnet } from './claim-subnet.ts';

export interface Lab {
  readonly spec: LabSpec;
  /** Where an lxcfs of the lab is mounted, if one is started. `down` stops it. */
  readonly lxcfsDirectory: string;
  member(index: number): LabMember;
  /** Members that have a data directory, in order. */
  listMembers(): Promise<LabMember[]>;
  /** Starts what is there and forms or grows the cluster to `count` members. Repeating it changes nothing. */
  up(count: number, options?: UpOptions): Promise<void>;
  start(member: LabMember): Promise<void>;
  /** Makes one more member join through a running one. */
  add(joiner: LabMember, through: LabMember): Promise<void>;
  /** Like `add`, with the pre-shared key of a Member that has the joiner's name and address. */
  addWithKey(joiner: LabMember, through: LabMember, key: string): Promise<void>;
  /** Ends every process of the lab, instances too, and removes its networks. The data stays. */
  down(): Promise<void>;
  /** `down`, then removes the data. */
  purge(): Promise<void>;
}

export interface UpOptions {
  /** Told what happens, for people. */
  readonly report?: (line: string) => void;
  /** Called before the first member runs: the place to put files into its data directory. */
  readonly prepare?: (member: LabMember) => Promise<void>;
}

export interface LabOptions extends Omit<LabSpec, 'checkout' | 'subnet'> {
  /** Only for the demo, whose addresses are in the manual. Every other lab gets a free one. */
  readonly subnet?: 1;
  /** Extra arguments of `musterd run` for one member. */
  readonly runArguments?: (member: LabMember) => readonly string[];
  /** Asked at every start; undefined starts musterd as users do. */
  readonly runtime?: (member: LabMember) => MemberRuntime | undefined;
}

export function createLab(options: LabOptions): Lab {
  const { loopbackPort } = options;
  const hasNetworks = loopbackPort === undefined;
  const spec: LabSpec = {
    checkout: hasNetworks ? claimCheckoutNumber() : 0,
    name: options.name,
    directory: path.resolve(options.directory),
    subnet: options.subnet ?? (hasNetworks ? claimSubnet(options.name) : 0),
    loopbackPort,
  };
  const lxcfsDirectory = path.join(spec.directory, 'lxcfs');
  const member = (index: number) => describeMember(spec, index);
  const start = (one: LabMember) =>
    startMember(one, [...chooseDrivers(one), ...(options.runArguments?.(one) ?? [])], options.runtime?.(one));
  const run: RunMusterd = (one, args) => runMusterd(one, args, { program: options.runtime?.(one)?.program });

  async function listMembers(): Promise<LabMember[]> {
    const entries = await readdir(spec.directory, { withFileTypes: true }).catch(() => []);
    return entries
      .filter((entry) => entry.isDirectory() && /^n\d+$/.test(entry.name))
      .map((entry) => Number(entry.name.slice(1)))
      .toSorted((a, b) => a - b)
      .map(member);
  }

  async function down(): Promise<void> {
    const members = await listMembers();
    await Promise.all(members.map(stopMember));
    if (!hasNetworks) return;
    await Promise.all(members.map(stopInstances));
    await stopLxcfs(lxcfsDirectory);
    await removeHostLeftovers(spec, members);
    await removeNetworks(spec, { keepGuard: true });
  }

  return {
    spec,
    lxcfsDirectory,
    member,
    listMembers,
    start,
    down,

    async add(joiner, through) {
      if (hasNetworks) await ensureMemberNetwork(spec, joiner);
      await join(run, through, joiner);
      await start(joiner);
    },

    async addWithKey(joiner, through, key) {
      if (hasNetworks) await ensureMemberNetwork(spec, joiner);
      const keyFile = path.join(spec.directory, `${joiner.name}.key`);
      await writeFile(keyFile, `${key}\n`, { mode: 0o600 });
      const own = ['--data-dir', joiner.dataDirectory, '--name', joiner.name, '--address', joiner.address];
      const credential = ['--key-file', keyFile, '--address-of-member', through.address];
      await run(joiner, ['join', ...own, ...credential, '--no-run', ...chooseDrivers(joiner)]);
      await start(joiner);
    },

    async up(count, upOptions = {}) {
      const report = upOptions.report ?? (() => undefined);
      await mkdir(spec.directory, { recursive: true, mode: 0o755 });
      const members = Array.from({ length: count }, (_, index) => member(index + 1));
      if (hasNetworks) {
        await ensureHub(spec);
        for (const one of members) await ensureMemberNetwork(spec, one);
      }

      // A member that was removed joins the cluster of the others: only where there is none is one formed.
      const first = members.find(isInitialized) ?? member(1);
      if (!isInitialized(first)) {
        await upOptions.prepare?.(first);
        await initialize(run, first);
        report(`${first.name}: formed a cluster`);
      }
      // Members that belong to the cluster start together: none of them can answer without a majority.
      const known = members.filter(isInitialized);
      const stopped = await Promise.all(known.map(async (one) => (await findMember(one)) === undefined));
      await Promise.all(known.map(start));
      if (stopped.includes(true)) report(`started ${known.map((one) => one.name).join(', ')}`);

      await waitUntilServing(first);
      const joining = members.filter((one) => !isInitialized(one));
      if (joining.length > 0) report(`waiting for ${joining.map((one) => one.name).join(', ')} to join`);
      await Promise.all(
        joining.map(async (one) => {
          await join(run, first, one);
          await start(one);
          report(`${one.name}: joined`);
        }),
      );
    },

    async purge() {
      await down();
      if (hasNetworks) await removeNetworks(spec, { keepGuard: false });
      // Node gives up on paths as long as an instance can make them.
      await runCommand('rm', ['-rf', '--', spec.directory], { timeoutMs: 600_000 });
    },
  };
}

type RunMusterd = (member: LabMember, args: readonly string[]) => Promise<string>;

/** Real drivers would change this machine's own network, and `init` and `join` would require root for them. */
function chooseDrivers({ isOnLoopback }: LabMember): readonly string[] {
  return isOnLoopback === true ? ['--drivers', 'isolated'] : [];
}

async function initialize(run: RunMusterd, member: LabMember): Promise<void> {
  await run(member, [
    'init',
    '--data-dir',
    member.dataDirectory,
    '--name',
    member.name,
    '--address',
    member.address,
    '--no-run',
    ...chooseDrivers(member),
  ]);
}

/** The token comes from a running member; the joiner checks everything before it changes anything. */
async function join(run: RunMusterd, first: LabMember, joiner: LabMember): Promise<void> {
  const token = await run(first, ['token', joiner.name, '--data-dir', first.dataDirectory]);
  await run(joiner, [
    'join',
    '--data-dir',
    joiner.dataDirectory,
    '--address',
    joiner.address,
    '--token',
    token.trim(),
    '--no-run',
    ...chooseDrivers(joiner),
  ]);
}
