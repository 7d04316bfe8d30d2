import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import path from 'node:path';

import { copyDebianTree, removeDebianTree } from '../../../scripts/lab/debian-tree.ts';
import { stopMember } from '../../../scripts/lab/member-process.ts';
import { runCommand } from '../../../scripts/lab/run-command.ts';
import type { LabMember } from '../../../scripts/lab/spec.ts';
import { waitUntilServing } from '../../../scripts/lab/wait-until-serving.ts';
import { root } from '../../../scripts/root.ts';
import type { Member } from '../../../src/api/generated/member.ts';
import { useTestCluster } from '../../support/cluster.ts';
import { eventually } from '../../support/eventually.ts';
import { findLeader, waitForRoles } from '../../support/observers/member-roles.ts';

const limitMs = 30 * 60_000;
const onOther = ['n3', 'n4'];
const allRoles = { 'database-leader': 1, 'database-standby': 1, 'database-voter': 2 };
const waitMs = 60_000;

// Its own programs, libraries and kernel interfaces, with this checkout and the members' directories where they are here.
const enterScript = `
  tree=$1 checkout=$2 members=$3
  shift 3
  mount --bind "$tree" "$tree"
  cd "$tree"
  mount -t proc proc proc
  mount --rbind /sys sys
  mount --rbind /dev dev
  mkdir -p "./$checkout" "./$members" machine
  mount --bind "$checkout" "./$checkout"
  mount --bind "$members" "./$members"
  for program in muster-dqlite muster-exec; do mount --bind "opt/$program" "./$checkout/build/$program"; done
  pivot_root . machine
  cd /
  umount -l /machine
  exec "$@"`;

describe('long: one cluster on two releases of Debian, each with its own dqlite', function () {
  this.timeout(limitMs);
  this.bail(true); // each goes on where the one before it ended
  let tree: string;

  before(async () => {
    tree = await copyDebianTree(await otherRelease());
    await compileIn(tree);
  });

  const open = useTestCluster({
    name: 'mixed',
    members: 4,
    runArguments: () => ['--drivers', 'sim'],
    runtime: ({ name, dataDirectory }) => {
      const enter = ['sh', '-euc', enterScript, 'enter', tree, root, path.dirname(dataDirectory)];
      return onOther.includes(name) ? { launcher: ['unshare', '--mount', ...enter] } : undefined;
    },
    prepare: (cluster) => waitForRoles(cluster, allRoles),
  });
  after(() => removeDebianTree(tree)); // the members that run in it are gone by then
  const write = (name: string, member: number): Promise<string> =>
    eventually(`${name} written`, waitMs, () =>
      open().kubectl(['create', 'configmap', name, '--request-timeout=5s'], { member }),
    );
  const assertEverywhere = async (...names: string[]): Promise<void> => {
    for (const member of [1, 2, 3, 4]) {
      await open().kubectl(['get', 'configmap', ...names], { member });
    }
  };
  const startAgain = async (member: LabMember): Promise<void> => {
    await open().lab.start(member);
    await waitUntilServing(member);
  };
  const loseLeader = async (member: number): Promise<LabMember> => {
    const { leader, other } = await findLeader(open(), member);
    await open().kill(leader);
    await write(`without-${leader.name}`, other);
    await startAgain(leader);
    await waitForRoles(open(), allRoles, { member: other, timeoutMs: waitMs, holds: areOnline });
    return leader;
  };

  it('continues when the leader on this release is lost', async () => {
    assert.equal((await loseLeader(1)).name, 'n1');
    await assertEverywhere('without-n1');
  });

  it('follows a leader on the other release, and continues when that one is lost', async () => {
    const here = [open().lab.member(1), open().lab.member(2)];
    for (const member of here) await stopMember(member);
    await write('alone', 3);
    await Promise.all(here.map(startAgain));
    await waitForRoles(open(), allRoles, { member: 3, timeoutMs: waitMs, holds: areOnline });
    await assertEverywhere('without-n1', 'alone');
    const { name } = await loseLeader(3);
    assert(onOther.includes(name), name);
    await assertEverywhere('without-n1', 'alone', `without-${name}`);
  });
});

function areOnline(members: readonly Member[]): boolean {
  return members.every(({ status }) => status?.state === 'Online');
}

async function otherRelease(): Promise<string> {
  return /^VERSION_CODENAME=trixie$/m.test(await readFile('/etc/os-release', 'utf8')) ? 'bookworm' : 'trixie';
}

async function compileIn(tree: string): Promise<void> {
  const packages = 'libdqlite-dev libssl-dev gcc libc6-dev iproute2';
  const install = `apt-get update && apt-get install -y --no-install-recommends ${packages}`;
  await runCommand('chroot', [tree, 'sh', '-c', install], { timeoutMs: limitMs });
  const programs = {
    'muster-dqlite': '-ldqlite -lssl -lcrypto -lpthread',
    'muster-exec': '',
  } as const;
  for (const [name, libraries] of Object.entries(programs)) {
    await runCommand('cp', ['-r', path.join(root, 'native', name), path.join(tree, 'opt', `${name}.c`)]);
    const compile = `cc -O2 -o /opt/${name} /opt/${name}.c/*.c ${libraries}`;
    await runCommand('chroot', [tree, 'sh', '-c', compile], { timeoutMs: limitMs });
  }
}
