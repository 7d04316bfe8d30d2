import { imageType } from '../../api/defaults.ts';
import { imageRemotes, images, instances } from '../../api/generated/resources.ts';
import type { Image } from '../../api/generated/image.ts';
import { formatImageSource } from '../../api/image/image-source.ts';
import { findCondition } from '../../api/conditions.ts';
import { humanizeBytes } from '../../api/formats/quantity.ts';
import type { RemoteImageEntry, RemoteImageList } from '../../api/image/remote-images.ts';
import { parseRemoteImageRef } from '../../api/image/remote-image-ref.ts';
import { readyCondition } from '../../api/report-condition.ts';
import { resourcePath } from '../../api/resource.ts';
import { formatTable } from '../../base/format-table.ts';
import { requestOnce } from '../../runtime/request.ts';
import type { ClusterConnection } from '../shared/cluster-connection.ts';
import { requireRemoteImage, waitForImage } from './fetch-image.ts';
import { copyImage, fingerprintOf, getImage } from './image-access.ts';
import { requireExisting } from '../instance/shared/require-existing.ts';
import { formatObjects, formatJsonOrYaml, type Column } from '../shared/output.ts';
import type { OutputFlags } from '../program/flags.ts';
import { matchesFilter, requirePattern } from '../instance/shared/parse-filter.ts';
import { UsageError } from '../../base/usage-error.ts';
import { deleteObjects, nameUsersOfKind } from '../shared/delete-object.ts';

interface ForceFlags {
  readonly force?: boolean;
}

const shortLength = 12;
const remoteAnswerMs = 90_000;

const columns: readonly Column<Image>[] = [
  { title: 'NAME', cell: ({ metadata }) => metadata.name },
  { title: 'FINGERPRINT', cell: (image) => fingerprintOf(image).slice(0, shortLength) },
  { title: 'DESCRIPTION', cell: describe },
  { title: 'ARCHITECTURE', cell: ({ status }) => status?.architecture },
  { title: 'TYPE', cell: imageType },
  { title: 'SIZE', cell: ({ status }) => humanizeBytes(status?.sizeBytes) },
  { title: 'READY', cell: ({ status }) => findCondition(status, readyCondition)?.status },
  { title: 'SOURCE', cell: formatImageSource, isWide: true },
  {
    title: 'MEMBERS',
    cell: ({ status }) => status?.members?.map(({ name }) => name).join(','),
    isWide: true,
  },
];

/** Lists the namespace's images or, with `images:` first, a remote's. Further words must match the name or the description. */
export async function listImages(
  connection: ClusterConnection,
  words: readonly string[],
  { output }: OutputFlags,
): Promise<void> {
  const [first = '', ...rest] = words;
  const remote = parseRemoteImageRef(first);
  if (remote !== undefined) {
    await listRemote(
      connection,
      remote.remote,
      [first.slice(remote.remote.length + 1), ...rest].filter(Boolean),
      output,
    );
    return;
  }
  const { clusterApi, namespace, signal } = connection;
  const { items } = await clusterApi.list(images, { namespace }, signal);
  const chosen = items.filter((image) =>
    words.every(
      (word) =>
        fingerprintOf(image).startsWith(word) ||
        matchesImageFilter(word, [image.metadata.name, describe(image)], image.status?.properties),
    ),
  );
  process.stdout.write(formatObjects(chosen, columns, output));
}

async function listRemote(
  connection: ClusterConnection,
  name: string,
  words: readonly string[],
  output: OutputFlags['output'],
): Promise<void> {
  const { endpoint, namespace, signal } = connection;
  await requireExisting(connection, namespace, [['remote', imageRemotes, [name]]]);
  const path = `${resourcePath(imageRemotes, { name })}/images`;
  const { items } = await requestOnce<RemoteImageList>(
    endpoint,
    { method: 'GET', path },
    remoteAnswerMs,
    signal,
  );
  const chosen = items
    .filter(({ aliases, architecture, description }) =>
      words.every((word) =>
        matchesImageFilter(word, [...aliases, description, architecture], { architecture }),
      ),
    )
    .toSorted((a, b) => (firstAlias(a) < firstAlias(b) ? -1 : 1));
  if (output === 'json' || output === 'yaml') {
    process.stdout.write(formatJsonOrYaml({ items: chosen }, output));
    return;
  }
  const titles = ['ALIAS', 'FINGERPRINT', 'DESCRIPTION', 'ARCHITECTURE', 'SIZE', 'VERSION'];
  const rows = chosen.map((entry) => [
    ...[firstAlias(entry), entry.digest.replace('sha256:', '').slice(0, shortLength), entry.description],
    ...[entry.architecture, humanizeBytes(entry.sizeBytes), entry.version],
  ]);
  process.stdout.write(`${formatTable(titles, rows)}\n`);
}

/** `os=debian` matches a property. Any other word matches the displayed texts. */
export function matchesImageFilter(
  word: string,
  texts: readonly string[],
  properties: Readonly<Record<string, string>> = {},
): boolean {
  const [key = '', value] = word.toLowerCase().split('=', 2);
  if (value !== undefined) {
    requirePattern(value);
    const found = properties[key]?.toLowerCase();
    return found === value || (found !== undefined && matchesFilter(found, value));
  }
  return texts.some((text) => text.toLowerCase().includes(key));
}

export async function showImage(connection: ClusterConnection, word: string): Promise<void> {
  const { metadata, spec, status = {} } = await getImage(connection, word);
  const ready = findCondition(status, readyCondition);
  const text = {
    name: metadata.name,
    fingerprint: fingerprintOf({ metadata, spec, status, apiVersion: '', kind: '' }),
    type: imageType({ metadata, spec, apiVersion: '', kind: '' }),
    architecture: status.architecture,
    size: humanizeBytes(status.sizeBytes),
    source: formatImageSource({ spec }),
    created: status.createdAt,
    added: metadata.creationTimestamp,
    expires: spec.expiresAt,
    cached: spec.cached,
    autoUpdate: spec.autoUpdate,
    checked: status.checkedAt,
    templates: status.templates,
    ready: ready?.status === 'True' ? 'yes' : `no: ${ready?.message ?? ''}`,
    members: status.members?.map(({ name, state }) => `${name} ${state}`),
    description: spec.description,
    properties: status.properties,
  };
  process.stdout.write(formatJsonOrYaml(JSON.parse(JSON.stringify(text)) as object, 'yaml'));
}

/** Copies an image from a remote, or another image of the namespace. */
export async function copyOneImage(
  connection: ClusterConnection,
  source: string,
  name: string | undefined,
  { autoUpdate, vm }: { readonly autoUpdate?: boolean; readonly vm?: boolean },
): Promise<void> {
  const remote = parseRemoteImageRef(source);
  if (remote !== undefined) {
    console.error(
      `image "${await requireRemoteImage(connection, { ...remote, vm }, name, { autoUpdate })}" imported`,
    );
    return;
  }
  if (autoUpdate === true)
    throw new UsageError('--auto-update requires an image from a remote, such as images:debian/13');
  if (name === undefined) throw new UsageError('specify a name for the copy');
  await createAlias(connection, name, source);
}

export async function createAlias(connection: ClusterConnection, name: string, word: string): Promise<void> {
  await waitForImage(connection, await copyImage(connection, await getImage(connection, word), name));
}

export async function deleteImages(
  connection: ClusterConnection,
  words: readonly string[],
  { force }: ForceFlags,
): Promise<void> {
  const named = await Promise.all(words.map((word) => listNames(connection, word)));
  const found = [...new Map(named.flat().map((image) => [image.metadata.name, image])).values()];
  await deleteObjects(connection, images, found, {
    isForced: force,
    refuse: (blocking, { name }) =>
      `image "${name}" is used by ${nameUsersOfKind(blocking, instances.kind) ?? blocking.names}; with --force it is deleted once they are gone, and new instances cannot use it`,
  });
}

/** A name selects one Image. A fingerprint selects all Images with that content. */
async function listNames(connection: ClusterConnection, word: string): Promise<readonly Image[]> {
  const { clusterApi, namespace, signal } = connection;
  const image = await getImage(connection, word);
  if (image.metadata.name === word) return [image];
  const { items } = await clusterApi.list(images, { namespace }, signal);
  return items.filter((one) => fingerprintOf(one) === fingerprintOf(image));
}

/** Deletes an alias, unless it is the last one. Each alias is its own Image, so deleting the last would delete the content. */
export async function deleteAlias(
  connection: ClusterConnection,
  name: string,
  flags: ForceFlags,
): Promise<void> {
  const { clusterApi, namespace, signal } = connection;
  const image = await getImage(connection, name);
  const { items } = await clusterApi.list(images, { namespace }, signal);
  const others = items.filter((other) => fingerprintOf(other) === fingerprintOf(image));
  if (others.length < 2) {
    throw new UsageError(
      `"${name}" is the only name of its image; "muster image delete ${name}" removes both`,
    );
  }
  await deleteImages(connection, [image.metadata.name], flags);
}

function describe({ spec, status }: Image): string {
  return spec.description ?? status?.properties?.['description'] ?? '';
}

function firstAlias({ aliases }: RemoteImageEntry): string {
  return aliases[0] ?? '';
}
