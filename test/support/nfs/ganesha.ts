import { spawn, execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { chmod, mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { eventually } from '../eventually.ts';

/** A real NFS server with one export, `/export`, which squashes root. */
export interface TestNfsServer {
  /** The exported directory, as the server has it. */
  readonly exported: string;
  /** The server neither answers nor refuses until `resume`. */
  hang(): void;
  resume(): void;
  stop(): Promise<void>;
}

export interface GaneshaOptions {
  /** For its configuration, log and state, and the directory `exported`, which may exist. */
  readonly directory: string;
  readonly address: string;
  readonly port: number;
  readonly leaseSeconds: number;
}

export async function startGanesha(options: GaneshaOptions): Promise<TestNfsServer> {
  const place = (name: string): string => join(options.directory, name);
  await mkdir(place('exported'), { recursive: true });
  await chmod(place('exported'), 0o777);
  await writeFile(place('ganesha.conf'), formatGaneshaConfig(options));
  await writeFile(place('ganesha.log'), '');
  const files = ['-f', place('ganesha.conf'), '-L', place('ganesha.log'), '-p', place('ganesha.pid')];
  const server = spawn('setpriv', ['--pdeathsig', 'KILL', 'ganesha.nfsd', '-F', ...files], {
    stdio: 'ignore',
  });
  const exited = once(server, 'exit');
  await eventually('the NFS server', 120_000, async () => {
    const log = await readFile(place('ganesha.log'), 'utf8');
    if (!log.includes('NFS SERVER INITIALIZED')) throw new Error(log);
  });
  return {
    exported: place('exported'),
    hang: () => void server.kill('SIGSTOP'),
    resume: () => void server.kill('SIGCONT'),
    async stop() {
      server.kill('SIGKILL');
      await exited;
    },
  };
}

export function formatGaneshaConfig({ address, directory, leaseSeconds, port }: GaneshaOptions): string {
  // From version 6 on, Ganesha otherwise exits without CAP_SYS_RESOURCE. Version 4 does not know the option.
  const version = execFileSync('ganesha.nfsd', ['-v'], { encoding: 'utf8' });
  const flusher = /= V[45]\./.test(version) ? '' : 'Allow_Set_Io_Flusher_Fail = true;';
  return `
NFS_CORE_PARAM { Protocols = 4; Bind_addr = ${address}; NFS_Port = ${port}; Enable_UDP = false; Enable_NLM = false; Enable_RQUOTA = false;
  # The tests' client does not reconnect.
  RPC_Idle_Timeout_S = 3600; ${flusher} }
NFS_KRB5 { Active_krb5 = false; }
NFSV4 { Lease_Lifetime = ${leaseSeconds}; Graceless = true; Only_Numeric_Owners = true; RecoveryRoot = "${directory}"; }
EXPORT {
  Export_Id = 1; Path = "${directory}/exported"; Pseudo = /export; Protocols = 4; Transports = TCP;
  Access_Type = RW; Squash = root_squash; SecType = sys; FSAL { Name = VFS; }
}
`;
}
