// `node scripts/bare-debian.ts SUITE COMMAND [SETUP]`: runs a shell command in a fresh clone of this checkout, on a Debian that has git,
// npm and nothing else. SETUP is what comes before it, with the machine's network; for `npm test` that is "sh scripts/setup basic". What this machine has besides cannot help there, as it did when the set-up missed a step.
import path from 'node:path';
import { spawnSync } from 'node:child_process';

import { copyDebianTree, removeDebianTree } from './lab/debian-tree.ts';
import { runCommand } from './lab/run-command.ts';
import { root } from './root.ts';

// A tree is entered by pivot_root: in a chroot the kernel makes no user namespace, so that no container would start.
// Installing needs the machine's network; everything else has one of its own, so that names and addresses are free there.
const enterScript = `
  tree=$1 checkout=$2 command=$3 setup=$4
  mount --bind "$tree" "$tree"
  cd "$tree"
  mount -t proc proc proc
  mount --rbind /sys sys
  mount --rbind /dev dev
  mount -t tmpfs -o mode=755 tmpfs run
  mkdir -p mnt/machine
  pivot_root . mnt/machine
  cd "$checkout"
  umount -l /mnt/machine
  $setup
  exec unshare --net sh -euc "ip link set lo up; $command"`;

// Variables such as NODE_EXTRA_CA_CERTS or npm_config_* would do for the set-up what it has to do by itself.
// Only the proxy is passed on: without it, some machines reach no registry at all.
const env = {
  HOME: '/root',
  PATH: '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin',
  ...Object.fromEntries(Object.entries(process.env).filter(([name]) => /^(?:https?|no)_proxy$/i.test(name))),
};

const [suite, command, setup = 'npm run setup'] = process.argv.slice(2);
if (suite === undefined || command === undefined) {
  console.error('Usage: node scripts/bare-debian.ts SUITE COMMAND [SETUP]');
  process.exit(2);
}
const tree = await copyDebianTree(suite);
try {
  // The same name in two trees would give their containers the same cgroups.
  const checkout = path.join('/srv', path.basename(tree));
  await runCommand('git', ['clone', '--quiet', root, path.join(tree, checkout)]);
  // All processes end with the command: it is the first one of its namespace.
  const namespaces = ['--mount', '--propagation', 'private', '--pid', '--fork', '--kill-child'];
  const entered = ['sh', '-euc', enterScript, 'enter', tree, checkout, command, setup];
  const { status } = spawnSync('unshare', [...namespaces, ...entered], { stdio: 'inherit', env });
  process.exitCode = status ?? 1;
} finally {
  await removeDebianTree(tree);
}
