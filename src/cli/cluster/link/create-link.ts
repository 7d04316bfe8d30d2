import { secrets } from '../../../api/builtin.ts';
import { findCondition } from '../../../api/conditions.ts';
import type { ClusterLink } from '../../../api/generated/cluster-link.ts';
import { clusterLinks } from '../../../api/generated/resources.ts';
import { buildLinkTokenSecret, readLinkTokenSecret } from '../../../api/link/link-secrets.ts';
import { linkTokenSecretName } from '../../../api/link/link.ts';
import { printSecret } from '../../../base/print-secret.ts';
import { systemClock } from '../../../base/clock.ts';
import { decodeLinkToken } from '../../../membership/client/link-token.ts';
import { confirm } from '../../shared/ask.ts';
import type { ClusterConnection } from '../../shared/cluster-connection.ts';
import { createObject } from '../../shared/create-object.ts';
import { UsageError } from '../../../base/usage-error.ts';
import { getLink } from './link-access.ts';
import { buildLinkSpec, type CreateFlags } from './link-spec.ts';
import { readInputDocument, type InputFlags } from '../../shared/forms/read-input.ts';
import { patchSpec } from '../../../lxd/translate-config.ts';
import { omitUndefined } from '../../../base/json-object.ts';
import { watchUntil } from '../../../runtime/watch-until.ts';
import { linkForm } from '../../../lxd/forms/cluster-forms.ts';
import { readStandardInput } from '../../../documents/read-text.ts';

const verdictMs = 45_000;

/** Creates the ClusterLink, and waits for the cluster to set it up. On failure, deletes it again. */
export async function createLink(
  connection: ClusterConnection,
  name: string,
  words: readonly string[],
  flags: CreateFlags & InputFlags,
): Promise<void> {
  const { clusterApi, signal } = connection;
  const token = await readToken(flags);
  const asked = buildLinkSpec(name, words, flags);
  const {
    spec: given,
    metadata,
    write,
  } = await readInputDocument(connection, clusterLinks, { input: flags.input, form: linkForm, stored: {} });
  if (given.type !== undefined && given.type !== asked.type)
    throw new UsageError(
      `standard input has the type ${given.type}; choose the type of a link with a flag, such as --inbound`,
    );
  const spec = patchSpec(given, omitUndefined({ ...asked }));
  const link = await write(() =>
    createObject(connection, clusterLinks, name, { metadata, spec }, `link "${name}" already exists`),
  );
  try {
    if (token !== undefined) await takeToken(connection, link, token);
    else if (flags.public === true) await confirmSite(connection, name);
    else await printToken(connection, name, flags);
  } catch (error) {
    // The link's Secrets are deleted with the link.
    await clusterApi.delete(clusterLinks, { name }, { uid: link.metadata.uid ?? '' }, signal);
    throw error;
  }
}

async function readToken({ token: given, unidirectional }: CreateFlags): Promise<string | undefined> {
  if (given === undefined) return undefined;
  const token = given === '-' ? await readStandardInput() : given;
  const decoded = decodeLinkToken(token, unidirectional);
  if ('problem' in decoded) throw new UsageError(decoded.problem);
  return token;
}

async function printToken(connection: ClusterConnection, name: string, flags: CreateFlags): Promise<void> {
  await waitForLink(connection, name, ({ status }) => status?.tokenSecret !== undefined);
  const token = readLinkTokenSecret(
    await connection.clusterApi.get(secrets, linkTokenSecretName(name), connection.signal),
  );
  if (token === undefined) throw new Error(`the token of link ${name} is gone`);
  const more = flags.inbound === true ? ' --unidirectional' : '';
  if (flags.quiet !== true) {
    console.error(
      `Link ${name} is pending. In the other cluster, run "muster cluster link create NAME${more} --token TOKEN" with this token:`,
    );
  }
  printSecret(`${token}\n`);
}

async function takeToken(connection: ClusterConnection, link: ClusterLink, token: string): Promise<void> {
  const { name } = link.metadata;
  const options = { fieldManager: 'muster', isForced: true };
  await connection.clusterApi.apply(secrets, buildLinkTokenSecret(link, token), options, connection.signal);
  await waitForLink(connection, name, isActive);
  console.error(`Link ${name} is active.`);
}

async function confirmSite(connection: ClusterConnection, name: string): Promise<void> {
  const link = await waitForLink(
    connection,
    name,
    (one) => isActive(one) || findCondition(one.status, 'Ready')?.reason === 'Unconfirmed',
  );
  if (!isActive(link)) {
    const fingerprint = link.status?.fingerprint ?? '';
    const question = `The other cluster's CA has the fingerprint ${fingerprint}. Is that correct?`;
    if (!(await confirm(question, `--fingerprint, if ${fingerprint} is correct`))) {
      throw new Error('the fingerprint was not confirmed; no link was created');
    }
    await connection.clusterApi.mergePatch(
      clusterLinks,
      { name },
      { spec: { fingerprint } },
      {},
      connection.signal,
    );
    await waitForLink(connection, name, isActive);
  }
  console.error(`Link ${name} is active.`);
}

function isActive({ status }: ClusterLink): boolean {
  return status?.identityStatus === 'active';
}

const failures = new Set(['FingerprintMismatch', 'TokenExpired', 'TokenRefused', 'Unreachable']);

function waitForLink(
  connection: ClusterConnection,
  name: string,
  isThere: (link: ClusterLink) => boolean,
): Promise<ClusterLink> {
  const endMs = systemClock.monotonicMs() + verdictMs;
  return watchUntil(connection, clusterLinks, { name }, async (seen) => {
    const link = seen ?? (await getLink(connection, name));
    if (isThere(link)) return link;
    const { reason = '', message = 'the cluster has not reconciled it' } =
      findCondition(link.status, 'Ready') ?? {};
    if (failures.has(reason) || systemClock.monotonicMs() > endMs)
      throw new Error(`link ${name} was not created: ${message}`);
    return undefined;
  });
}
