// The data, and the changes to it. Each script runs in the guest, so all systems get the same.
import { setTimeout as sleep } from 'node:timers/promises';

import type { Cost } from './measure-cost.ts';

/** Runs the command-line client of Muster, LXD or Incus. The line is split at spaces. */
export type Client = (line: string, ...rest: readonly string[]) => Promise<string>;

/** pgbench's scale for 1 GB. */
const scale = 67;

// The files have 4,000 bytes each, cut from the guest's own programs and documents.
const filesScript = `
for round in $(seq 100); do tar -c -C /usr . 2>/dev/null || break; done |
  for directory in $(seq "$1"); do
    mkdir -p "/srv/files/$directory"
    head -c 4000000 | split --bytes=4000 --suffix-length=3 - "/srv/files/$directory/"
  done`;

const databaseScript = `
systemctl is-system-running --wait || :
until pg_isready -q; do sleep 0.2; done
cd /
runuser -u postgres -- psql -c "alter system set max_wal_size = '128MB'" -c 'select pg_reload_conf()'
runuser -u postgres -- pgbench --initialize --init-steps=dtgvp --quiet --scale="$1"
runuser -u postgres -- psql -c checkpoint
cat >/etc/systemd/system/load.service <<END
[Service]
User=postgres
ExecStart=sh -c 'while :; do /usr/lib/postgresql/15/bin/pgbench -n -c 2 -R 100 -T 86400; sleep 0.05; done'
[Install]
WantedBy=multi-user.target
END`;

const changeScript = `
find /srv/files -type f >/dev/shm/all
shuf -n $(($(wc -l </dev/shm/all) / 100)) /dev/shm/all | while read -r file; do head -c 4000 /dev/urandom >"$file"; done`;

export function runIn(client: Client, name: string, script: string, ...args: readonly number[]) {
  return client(`exec ${name} -- sh -ec`, script, 'sh', ...args.map(String));
}

export function createFiles(client: Client, name: string, size: number): Promise<string> {
  return runIn(client, name, filesScript, Math.round(100 * size));
}

/** A size of 1 is 1 GB in PostgreSQL and 100,000 files. Returns the bytes in the container. */
export async function createDatabase(client: Client, name: string, size: number): Promise<number> {
  await createFiles(client, name, size);
  await runIn(client, name, databaseScript, Math.ceil(scale * size));
  return Number.parseInt(await runIn(client, name, 'du --summarize --one-file-system --bytes /'));
}

/** Rewrites a random 1% of the small files. */
export function changeFiles(client: Client, name: string): Promise<string> {
  return runIn(client, name, changeScript);
}

/** The load is 100 commits a second, and starts again with the container. */
export async function setLoad(client: Client, name: string, isOn: boolean): Promise<void> {
  await runIn(client, name, 'until pg_isready -q; do sleep 0.2; done');
  await runIn(client, name, `systemctl ${isOn ? 'enable' : 'disable'} --now load`);
  if (!isOn) await query(client, name, 'checkpoint');
}

/** Adds the longest time between two of pgbench's transactions during the work. */
export async function withPause(client: Client, name: string, work: () => Promise<Cost>): Promise<Cost> {
  const since = `mtime > to_timestamp(${Date.now() / 1_000})`;
  await sleep(1_000);
  const cost = await work();
  const resumed = `select count(*) > 0 from pgbench_history where mtime > to_timestamp(${Date.now() / 1_000})`;
  const deadline = AbortSignal.timeout(120_000);
  do await sleep(3_000, undefined, { signal: deadline });
  while ((await query(client, name, resumed).catch(() => '')).trim() !== 't');
  const gaps = `select mtime - lag(mtime) over (order by mtime) as gap from pgbench_history where ${since}`;
  const longest = await query(client, name, `select extract(epoch from max(gap)) from (${gaps}) gaps`);
  return { ...cost, pauseSeconds: Number(longest) };
}

function query(client: Client, name: string, statement: string): Promise<string> {
  return client(`exec ${name} -- runuser -u postgres -- psql -Atc`, statement);
}
