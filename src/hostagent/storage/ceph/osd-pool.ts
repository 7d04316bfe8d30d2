import { HostError } from '../../exec/host-error.ts';
import { listLoginArgs } from './ceph-login.ts';
import {
  commandTimeoutMs,
  runJsonCommand,
  createCephTools,
  ignoreMatchingError,
  type CephTools,
} from './ceph-tools.ts';

// rbd has a message of its own for a pool named `rbd`.
const absence = /error opening pool .*\(2\)|error opening default pool|namespace .* does not exist/;
/** A RADOS object in the pool's namespace. It records that Muster created the OSD pool for this storage pool. */
const madeObject = 'muster_made';

// Prints the first object that is neither in the pool's namespace nor RBD's own metadata. A failure prints "unknown".
const foreignScript = `
own=$1; shift
{ rados "$@" --all ls || echo unknown; } | grep -v -m 1 -e "^$own\t" -e '^\trbd_namespace$' -e '^\trbd_info$' || [ $? = 1 ]
`;

/** Returns undefined if Ceph reports that the pool does not exist. */
export function listImages({ rbd }: CephTools): Promise<readonly string[] | undefined> {
  return ignoreMatchingError(absence, runJsonCommand(rbd, ['ls']));
}

export async function createPool(tools: CephTools): Promise<void> {
  const { ceph, osdPool, pool, rbd } = tools;
  if ((await listImages(tools)) !== undefined) return;
  const known = await runJsonCommand<string[]>(ceph, ['osd', 'pool', 'ls']);
  const dataPool = pool.settings?.ceph?.dataPool;
  if (dataPool !== undefined && !known.includes(dataPool))
    throw new HostError(
      'NotFound',
      `creating pool ${pool.name}: Ceph has no OSD pool ${dataPool} for its data`,
    );
  if (!known.includes(osdPool)) return makeOsdPool(tools);
  if (pool.settings?.takeOver !== true) {
    throw new HostError(
      'InUse',
      `creating pool ${pool.name}: Ceph already has an OSD pool ${osdPool}; set spec.takeOver to use it and keep its contents`,
    );
  }
  await rbd(['namespace', 'create']);
}

/** Creates the OSD pool under a unique temporary name, so that an interrupted attempt can recognize it as its own. */
async function makeOsdPool({ files, pool, signal, osdPool, namespace: draft }: CephTools): Promise<void> {
  const { ceph, rados, rbd } = createCephTools(files, pool, signal, draft);
  const { placementGroups, replicas } = pool.settings?.ceph ?? {};
  await ceph([
    'osd',
    'pool',
    'create',
    draft,
    ...(placementGroups === undefined ? [] : [`${placementGroups}`]),
  ]);
  if (replicas !== undefined)
    await ceph(['osd', 'pool', 'set', draft, 'size', `${replicas}`, '--yes-i-really-mean-it']);
  await ceph(['osd', 'pool', 'application', 'enable', draft, 'rbd']);
  await rados(['put', madeObject, '/dev/null']);
  await ignoreMatchingError(/File exists/, rbd(['namespace', 'create']));
  await ceph(['osd', 'pool', 'rename', draft, osdPool]);
}

/** Also deletes the OSD pool if it was created for this pool, contains nothing else, and Ceph allows the deletion. */
export async function deletePool(tools: CephTools): Promise<void> {
  const { namespace, osdPool, rbd } = tools;
  if ((await listImages(tools)) === undefined) {
    await deleteOsdPool(tools, namespace);
    return;
  }
  if ((await isAllOurs(tools)) && (await deleteOsdPool(tools, osdPool))) return;
  await ignoreMatchingError(/error removing .*\(2\)/, tools.rados(['rm', madeObject]));
  await rbd(['namespace', 'remove']);
}

async function isAllOurs({ files, namespace, osdPool, pool, rados, signal }: CephTools): Promise<boolean> {
  if ((await ignoreMatchingError(/error stat-ing .*\(2\)/, rados(['stat', madeObject]))) === undefined)
    return false;
  const where = [...listLoginArgs(pool.settings?.ceph), '--pool', osdPool];
  return (
    (await files.run('sh', ['-c', foreignScript, 'list', namespace, ...where], signal, commandTimeoutMs)) ===
    ''
  );
}

async function deleteOsdPool({ ceph }: CephTools, name: string): Promise<boolean> {
  const deletion = ceph(['osd', 'pool', 'delete', name, name, '--yes-i-really-really-mean-it']);
  return (await ignoreMatchingError(/^Error (EPERM|EACCES)/m, deletion)) !== undefined;
}
