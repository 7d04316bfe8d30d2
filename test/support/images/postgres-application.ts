import { glob, mkdtemp, readFile, rm, stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { runCommand } from '../../../scripts/lab/run-command.ts';
import { busyboxLayer, type LayerEntry, type TestImage } from '../servers/registry.ts';
import { provideDatabaseImage } from './debian-image.ts';

const home = 'usr/lib/postgresql/15';
const programs = ['initdb', 'pg_isready', 'postgres', 'psql'].map((name) => `/${home}/bin/${name}`);

// It takes PGDATA and POSTGRES_PASSWORD, as the usual images do, and checks the password of every client.
const entryPoint = `
if [ ! -e "$PGDATA/PG_VERSION" ]; then
  echo "$POSTGRES_PASSWORD" | initdb --username=postgres --auth=scram-sha-256 --pwfile=/dev/stdin --no-locale
fi
exec postgres -c unix_socket_directories= -c shared_buffers=4MB`;

/** Debian's PostgreSQL as an application image, with only the files that it needs. */
export async function buildPostgresApplication(): Promise<TestImage> {
  const tree = await mkdtemp(path.join(tmpdir(), 'muster-postgres-'));
  try {
    await runCommand('tar', ['-xf', await provideDatabaseImage(), '-C', tree, '--exclude=rootfs/dev/*'], {
      timeoutMs: 300_000,
    });
    const rootfs = path.join(tree, 'rootfs');
    const linked = await runCommand('chroot', [rootfs, 'ldd', ...programs]);
    const libraries = [...linked.matchAll(/(\/\S+) \(0x/g)].map(([, file = '']) => file);
    // The links among these are absolute, so they are resolved inside the tree.
    const sources = await runCommand('chroot', [rootfs, 'realpath', ...libraries]);
    const files = new Map(
      sources
        .trim()
        .split('\n')
        .map((source, index) => [libraries[index] ?? '', source]),
    );
    const patterns = [
      `${home}/lib/{plpgsql,dict_snowball}.so`,
      'usr/share/postgresql/15/*',
      'usr/share/postgresql/15/{extension/plpgsql*,timezonesets/Default,tsearch_data/*.stop}',
    ];
    for (const file of [...programs, ...(await Array.fromAsync(glob(patterns, { cwd: rootfs })))])
      files.set(file, file);
    const entries: LayerEntry[] = [];
    for (const [name, source] of files) {
      const file = path.join(rootfs, source);
      if ((await stat(file)).isFile())
        entries.push({ name: name.replace(/^\//, ''), content: await readFile(file), mode: 0o755 });
    }
    const config = {
      User: 'web',
      Env: [`PATH=/${home}/bin:/bin`],
      Cmd: ['sh', '-ec', entryPoint],
      StopSignal: 'SIGINT',
    };
    return { layers: [[...busyboxLayer(), ...entries]], config };
  } finally {
    await rm(tree, { recursive: true });
  }
}
