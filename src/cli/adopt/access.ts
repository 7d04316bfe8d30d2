import { once } from 'node:events';
import { lstat, readlink, rm, symlink } from 'node:fs/promises';
import { connect } from 'node:net';
import path from 'node:path';
import { fingerprintOfPem, listFingerprints } from '../../api/access/trusted-certificate.ts';
import { namespaces } from '../../api/builtin.ts';
import { identities } from '../../api/generated/resources.ts';
import { sanitizeLine } from '../../base/sanitize-line.ts';
import { systemCodeOf } from '../../base/system-code-of.ts';
import { addTrustedClient } from '../../runtime/trusted-clients.ts';
import { withAdoption, type AdoptFlags, type Adoption } from './open-adoption.ts';
import type { ClusterConnection } from '../shared/cluster-connection.ts';
import { changeCluster } from '../cluster/shared/change-cluster.ts';
import { UsageError } from '../../base/usage-error.ts';

interface OldCertificate {
  readonly name: string;
  readonly type: string;
  readonly certificate: string;
  readonly restricted?: boolean;
  readonly projects?: readonly string[] | null;
}

/** Idempotent: a certificate that is already trusted keeps its permissions in Muster. */
export function adoptTrustedClients(connection: ClusterConnection, flags: AdoptFlags): Promise<void> {
  return withAdoption(connection, flags, async (adoption) => {
    const { api, clusterApi, signal } = adoption;
    const all = await api.get<readonly OldCertificate[]>('/certificates?recursion=1', signal);
    const known = (await clusterApi.list(identities, {}, signal)).items.flatMap(listFingerprints);
    for (const old of all.filter(({ type }) => type !== 'server')) {
      const isKnown = known.includes(fingerprintOfPem(old.certificate));
      console.error(
        sanitizeLine(`${old.name}: ${isKnown ? 'already trusted' : await takeClient(adoption, old)}`),
      );
    }
    await changeCluster(adoption, { lxdAPI: { https: true } }, undefined);
    console.error(
      'Every member now serves LXD\'s API over HTTPS. Clients add the remote again, without a token: "lxc remote add NAME ADDRESS".',
    );
  });
}

/** Returns the outcome, for the report. */
async function takeClient(adoption: Adoption, old: OldCertificate): Promise<string> {
  const { clusterApi, nameOf, signal } = adoption;
  const { name, type, certificate, restricted: isRestricted = false } = old;
  if (type !== 'client') return `not adopted, because certificates of the type ${type} are not supported`;
  const projects = isRestricted
    ? (old.projects ?? []).map((project) => nameOf({ kind: 'project', name: project }))
    : [];
  for (const project of projects) {
    if ((await clusterApi.get(namespaces, { name: project }, signal)) === undefined)
      return `not adopted, because namespace ${project} does not exist; run "muster adopt take --all" first`;
  }
  const { metadata } = await addTrustedClient(
    adoption,
    { name, isRestricted, projects },
    { certificates: [{ name, certificate }] },
  );
  const rights = isRestricted ? `operator of ${projects.join(', ') || 'no namespace'}` : 'administrator';
  return `trusted as Identity ${metadata.name}, ${rights}`;
}

export async function takeOverLxdSocket(
  directory: string,
  { to, undo = false }: { readonly to: string; readonly undo?: boolean },
): Promise<void> {
  const file = path.resolve(directory, 'unix.socket');
  const target = path.resolve(to);
  const isLinked = (await readlink(file).catch(() => undefined)) === target;
  if (undo) {
    if (!isLinked) throw new UsageError(`${file} is not a link to ${target}`);
    await rm(file);
    console.error(`removed the link ${file}`);
    return;
  }
  if (!isLinked) {
    await requireReplaceable(file, target);
    await rm(file, { force: true });
    await symlink(target, file);
  }
  console.error(
    `${file} now leads to Muster. Users other than root must be in the group that owns ${target}.`,
  );
}

async function requireReplaceable(file: string, target: string): Promise<void> {
  const directory = path.dirname(file);
  if ((await lstat(directory).catch(() => undefined)) === undefined)
    throw new UsageError(`${directory} does not exist`);
  if ((await lstat(file).catch(() => undefined))?.isSocket() === false)
    throw new UsageError(`${file} is not a socket; move it away first`);
  if (!(await isListening(target)))
    throw new UsageError(`nothing listens on ${target}; start musterd, or pass its socket with --to`);
  if (await isListening(file))
    throw new UsageError(
      `${file} is in use; stop and disable the source's service and its socket unit first`,
    );
}

async function isListening(file: string): Promise<boolean> {
  const socket = connect(file);
  try {
    await once(socket, 'connect');
    return true;
  } catch (error) {
    if (['ECONNREFUSED', 'ENOENT'].includes(systemCodeOf(error) ?? '')) return false;
    throw new UsageError(`cannot connect to ${file}; run this as root`);
  } finally {
    socket.destroy();
  }
}
