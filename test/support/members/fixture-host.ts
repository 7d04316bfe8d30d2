import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmod, mkdtemp, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';

import { findDiskDirectory } from '../../../scripts/lab/find-disk-directory.ts';
import { musterdProgram, musterProgram } from '../../../scripts/lab/musterd-program.ts';
import { runCommand } from '../../../scripts/lab/run-command.ts';
import { root } from '../../../scripts/root.ts';
import { cgroupBaseOf } from '../../../src/hostagent/cgroup/cgroup-places.ts';
import { formatGaneshaConfig } from '../nfs/ganesha.ts';
import { compileNfsClient } from '../nfs/nfs-cluster.ts';

/** A data directory has absolute paths in it, so every fixture is written and opened at this one. */
const home = '/var/opt';
const dataDir = `${home}/muster`;

/** A host with its own mounts, network and processes, for the fixtures in `test/fixtures/releases`. */
export interface FixtureHost extends AsyncDisposable {
  /** The host's working directory, as seen from outside. The data directory is `muster` in it. */
  readonly directory: string;
  /** Runs a script that can call `muster`, `musterd`, `kubectl`, `start_member` and `stop_member`. Returns its output. */
  run(script: string, input?: string): Promise<string>;
}

export interface Programs {
  readonly muster: readonly string[];
  readonly musterd: readonly string[];
}

// The first process of the host reports its outside PID, and ends with its input. All other processes end with it.
const firstProcess = `
  read -r pid _ </proc/self/stat
  mount -t proc proc /proc; mount -t tmpfs none /run; mount --bind "$0" ${home}; ip link set lo up
  echo $pid; cat
  # Loop devices belong to no namespace, so they would outlast the host.
  losetup --noheadings --output NAME,BACK-FILE | awk 'index($2, "${home}/") == 1 { print $1 }' | xargs -r losetup --detach || true`;
const holder = `
  unshare --mount --net --pid --fork sh -ec "$1" "$0"
  find /sys/fs/cgroup -depth -type d -path '*/${cgroupBaseOf(`${dataDir}/instances`)}*' -delete`;

const formatPrelude = ({ muster, musterd }: Programs): string => `
  export KUBECONFIG=${dataDir}/admin.kubeconfig HOME=${home} DIR=${dataDir}
  cd ${home}
  trap 'tail -n 15 log >&2' ERR
  muster() { ${quote(muster)} "$@"; }
  musterd() { ${quote(musterd)} "$@"; }
  kubectl() { ${quote([path.join(root, 'build/bin/kubectl')])} "$@"; }
  start_member() {
    ${quote(musterd)} run --data-dir "$DIR" </dev/null >>log 2>&1 &
    echo $! >pid
    until kubectl get --raw /readyz >/dev/null 2>&1; do kill -0 $! && sleep 0.3 || return; done
  }
  stop_member() { kill "$(cat pid)"; tail -s 0.1 --pid "$(cat pid)" -f /dev/null; }
`;

function quote(words: readonly string[]): string {
  return words.map((word) => `'${word.replaceAll("'", `'\\''`)}'`).join(' ');
}

export async function createFixtureHost(
  programs: Programs = { muster: musterProgram(), musterd: musterdProgram() },
): Promise<FixtureHost> {
  const directory = await mkdtemp(path.join(findDiskDirectory(), 'muster-fixture-'));
  await chmod(directory, 0o755);
  // The names of cgroups derive from the data directory, so such hosts take turns.
  const child = spawn('flock', [home, 'sh', '-c', holder, directory, firstProcess], {
    stdio: ['pipe', 'pipe', 'inherit'],
  });
  const ended = once(child, 'exit');
  const [line] = (await Promise.race([once(child.stdout, 'data'), ended])) as unknown[];
  if (!Buffer.isBuffer(line)) throw new Error('cannot create the namespaces of the fixture host');
  const pid = line.toString().trim();
  const shell = ['--target', pid, '--mount', '--net', '--pid', 'bash', '-Eeuo', 'pipefail', '-c'];
  return {
    directory,
    run: (script, input = '') =>
      runCommand('nsenter', [...shell, formatPrelude(programs) + script], { input, timeoutMs: 150_000 }),
    async [Symbol.asyncDispose]() {
      child.stdin.end();
      await ended;
      await rm(directory, { recursive: true, force: true });
    },
  };
}

/** Serves the host's directory `nas/exported` as `127.0.0.1:/export`, and installs the tests' NFS client. */
export async function startFixtureNfs(host: FixtureHost): Promise<void> {
  const options = { directory: `${home}/nas`, address: '127.0.0.1', port: 2_049, leaseSeconds: 20 };
  await writeFile(path.join(host.directory, 'ganesha.conf'), formatGaneshaConfig(options));
  await compileNfsClient(path.join(host.directory, 'sbin'));
  await host.run(`
    # Ganesha resolves its address with AI_ADDRCONFIG, which does not count 127.0.0.1.
    ip address add 127.0.0.2/8 dev lo
    mount --bind sbin /usr/local/sbin
    mkdir -p nas/exported; chmod 777 nas/exported
    ganesha.nfsd -F -f "$PWD/ganesha.conf" -L "$PWD/ganesha.log" -p "$PWD/ganesha.pid" </dev/null >/dev/null 2>&1 &
    until grep -qs 'NFS SERVER INITIALIZED' ganesha.log; do kill -0 $! || { cat ganesha.log >&2; exit 1; }; sleep 0.3; done`);
}
