import type { Image } from '../../api/generated/image.ts';
import { images } from '../../api/generated/resources.ts';
import type { ClusterConnection } from '../shared/cluster-connection.ts';
import { createObject } from '../shared/create-object.ts';
import { UsageError } from '../../base/usage-error.ts';

type Connection = Pick<ClusterConnection, 'clusterApi' | 'namespace' | 'signal'>;

/** Returns the digest without its prefix. LXD calls it the fingerprint, and shows its first twelve digits. */
export function fingerprintOf({ status }: Image): string {
  return status?.digest?.replace('sha256:', '') ?? '';
}

/** Finds an image by its name, or by a prefix of its fingerprint. */
export async function getImage({ clusterApi, namespace, signal }: Connection, word: string): Promise<Image> {
  const { items } = await clusterApi.list(images, { namespace }, signal);
  const found = items.find(({ metadata }) => metadata.name === word) ?? findByFingerprint(items, word);
  if (found !== undefined) return found;
  const names = items.map(({ metadata }) => metadata.name).join(', ') || 'none';
  throw new UsageError(`image "${word}" does not exist in namespace ${namespace}; available: ${names}`);
}

/** If several Images have the same content, returns any of them. */
export function findByFingerprint(items: readonly Image[], word: string): Image | undefined {
  const found = items.filter((image) => /^[0-9a-f]{6,}$/.test(word) && fingerprintOf(image).startsWith(word));
  const isOne = new Set(found.map(fingerprintOf)).size === 1;
  return isOne ? found[0] : undefined;
}

/** Creates another name for the same content, which is not fetched again. */
export async function copyImage(connection: Connection, image: Image, name: string): Promise<Image> {
  const digest = image.status?.digest ?? image.spec.digest;
  const { source, type, description } = image.spec;
  const spec = { source, type, description, ...(digest === undefined ? {} : { digest }) };
  return createObject(connection, images, name, { spec });
}
