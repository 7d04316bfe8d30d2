import { chmod } from 'node:fs/promises';
import path from 'node:path';
import { makeDirectory } from '../../base/make-directory.ts';
import { OperatorError } from '../../base/operator-error.ts';

/** The paths in a member's data directory. */
export interface DataDir {
  readonly root: string;
  /** Holds the version of the directory's layout. */
  readonly version: string;
  readonly config: string;
  readonly clusterCert: string;
  readonly clusterKey: string;
  readonly memberCert: string;
  readonly memberKey: string;
  readonly controllerCert: string;
  /** The file that holds the member's CAs during a CA rotation. It does not exist at other times. */
  readonly exchange: string;
  /** The certificate that LXD's clients pin. Exists once their API has been served over HTTPS. */
  readonly lxdCert: string;
  readonly adminKubeconfig: string;
  readonly peers: string;
  readonly database: string;
  readonly lockSocket: string;
}

// The kernel's limit for the path of a Unix socket, with its closing zero byte.
const socketPathBytes = 108;
const longestSocketName = 'dqlite.sock';

/** What `musterd cluster edit` writes for the other members. */
export const editFileName = 'cluster-edit.yaml';

export function describeDataDir(dataDir: string): DataDir {
  const root = path.resolve(dataDir);
  const file = (name: string): string => path.join(root, name);
  return {
    root,
    version: file('data-version'),
    config: file('config.json'),
    clusterCert: file('cluster.crt'),
    clusterKey: file('cluster.key'),
    memberCert: file('member.crt'),
    memberKey: file('member.key'),
    controllerCert: file('controller.crt'),
    exchange: file('authority-exchange.json'),
    lxdCert: file('lxd-api.crt'),
    adminKubeconfig: file('admin.kubeconfig'),
    peers: file('peers.json'),
    database: file('dqlite'),
    lockSocket: file('lock.sock'),
  };
}

/** Returns the files that make the directory a member: its configuration, certificates and keys. */
export function listMemberFiles(dataDir: DataDir): readonly string[] {
  const { config, clusterCert, clusterKey, memberCert, memberKey, controllerCert, exchange, lxdCert } =
    dataDir;
  return [config, clusterCert, clusterKey, memberCert, memberKey, controllerCert, exchange, lxdCert];
}

export const maxDataDirBytes = socketPathBytes - 2 - longestSocketName.length;

/** Creates a new member's data directory, with mode 0700. Rejects a path that is too long for the sockets in it. */
export async function createDataDir({ root }: DataDir): Promise<void> {
  if (Buffer.byteLength(root) > maxDataDirBytes) {
    throw new OperatorError(
      `the path of the data directory is limited to ${maxDataDirBytes} bytes, and ${root} is longer`,
    );
  }
  try {
    await makeDirectory(root, 0o700);
    await chmod(root, 0o700);
  } catch (error) {
    throw new OperatorError(`cannot create the data directory ${root}`, { cause: error });
  }
}
