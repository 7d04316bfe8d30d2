// Debian's PostgreSQL in a systemd container, with a client outside that records each acknowledged commit.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { runCommand } from '../../../scripts/lab/run-command.ts';
import { runMuster } from '../clients/run-muster.ts';
import { type TestCluster, kubectlPath } from '../cluster.ts';
import { eventually } from '../eventually.ts';
import { provideDatabaseImage } from '../images/debian-image.ts';

export interface DatabaseSize {
  /** pgbench's scale. One unit is 15 MB. */
  readonly scale: number;
  readonly files: number;
}

/** The words that run a command in an instance. */
export type Exec = readonly [string, ...string[]];

const limitMs = 900_000;

// With few buffers, data pages reach the disk all the time, and not only at checkpoints.
// The small files come first, because a dir pool copies those of the last five seconds again during the freeze.
const createScript = `
systemctl is-system-running --wait || :
pg_dropcluster --stop 15 main
install -d -o postgres /srv/data /var/lib/wal
mkdir /srv/data/files && cd /srv/data/files && seq "$2" | split --lines=1 --suffix-length=5
pg_createcluster 15 main -d /srv/data/main -o shared_buffers=4MB -o checkpoint_timeout=30s -o max_wal_size=128MB \\
  -- --data-checksums --waldir=/var/lib/wal/main --auth=trust
systemctl start postgresql@15-main
pgbench --initialize --init-steps=dtGvp --scale="$1"
psql -c 'create table commits (id uuid primary key default gen_random_uuid())' -c 'create extension amcheck'`;

const loadScript = `
pgbench --no-vacuum --client=2 --rate=50 --time=86400 >/dev/null &
printf '%s\\n' 'insert into commits default values returning id \\watch 0.05' | psql -Atq`;

// Each transaction of pgbench adds the same amount to all four tables.
const checkScript = `
pg_amcheck --heapallindexed >&2
psql -At -c 'select count(distinct sum) from (
  select sum(abalance) from pgbench_accounts union select sum(tbalance) from pgbench_tellers
  union select sum(bbalance) from pgbench_branches union select sum(delta) from pgbench_history) sums'
find /srv/data/files -type f -size +0 | wc -l
psql -At -c 'select id from commits'`;

export function execIn({ kubectlEnv }: TestCluster, name: string, member = 'n1'): Exec {
  return [
    kubectlPath,
    `--kubeconfig=${kubectlEnv['KUBECONFIG']}`,
    `--context=${member}`,
    `--cache-dir=${kubectlEnv['HOME']}/.kube`,
    'exec',
    name,
    '--',
  ];
}

export async function importDatabaseImage(cluster: TestCluster): Promise<void> {
  await runMuster(cluster, ['image', 'import', await provideDatabaseImage(), '--alias', 'postgres']);
}

function toArguments([, ...words]: Exec, script: string, ...args: readonly number[]): string[] {
  return [
    ...words,
    'env',
    'PGUSER=postgres',
    'PATH=/usr/lib/postgresql/15/bin:/usr/sbin:/usr/bin',
    'sh',
    '-ec',
    script,
    'sh',
    ...args.map(String),
  ];
}

function run(exec: Exec, script: string, ...args: readonly number[]): Promise<string> {
  return runCommand(exec[0], toArguments(exec, script, ...args), { timeoutMs: limitMs });
}

async function waitForServer(exec: Exec): Promise<void> {
  const script = `timeout 30 sh -c 'until pg_isready -q; do sleep 0.5; done' || { tail /var/log/postgresql/* >&2; exit 1; }`;
  await eventually('PostgreSQL accepts connections', 240_000, () => run(exec, script));
}

/** One database, wherever it runs. Its data is in `/srv/data`, and its log on the root disk. */
export class Database {
  /** The commits that the server has acknowledged, in order. */
  acknowledged: string[] = [];
  readonly #size: DatabaseSize;
  #endLoad = (): Promise<unknown> => Promise.resolve();

  constructor(size: DatabaseSize) {
    this.#size = size;
  }

  async create(exec: Exec): Promise<void> {
    await waitForServer(exec);
    await run(exec, createScript, this.#size.scale, this.#size.files);
    await this.startLoad(exec);
  }

  /** The load runs until the instance stops. */
  async startLoad(exec: Exec): Promise<void> {
    const child = spawn(exec[0], toArguments(exec, loadScript), { stdio: ['ignore', 'pipe', 'ignore'] });
    const ended = once(child, 'close');
    this.#endLoad = () => {
      child.kill('SIGKILL');
      return ended;
    };
    createInterface({ input: child.stdout }).on('line', (line) => {
      if (/^[\da-f-]{36}$/.test(line)) this.acknowledged.push(line);
    });
    await this.mark();
  }

  async endLoad(): Promise<void> {
    await this.#endLoad();
  }

  /** Verifies that the load is running, and returns the commits that any later capture must have. */
  async mark(): Promise<readonly string[]> {
    const count = this.acknowledged.length;
    await eventually('new commits', 120_000, () =>
      Promise.try(() => assert(this.acknowledged.length > count + 10)),
    );
    return [...this.acknowledged];
  }

  async check(exec: Exec, expected: readonly string[]): Promise<void> {
    await waitForServer(exec);
    const [sums, files, ...ids] = (await run(exec, checkScript)).split('\n');
    const found = new Set(ids);
    const lost = expected.filter((id) => !found.has(id)).length;
    assert.deepEqual({ sums, files, lost }, { sums: '1', files: String(this.#size.files), lost: 0 });
  }

  /** For an instance that has stopped and started again. By default, it must have every acknowledged commit. */
  async resume(exec: Exec, expected?: readonly string[]): Promise<void> {
    await this.endLoad();
    this.acknowledged = [...(expected ?? this.acknowledged)];
    await this.check(exec, this.acknowledged);
    await this.startLoad(exec);
  }
}
