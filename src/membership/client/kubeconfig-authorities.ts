import { X509Certificate } from 'node:crypto';
import type { KubeconfigFile } from './member-contexts.ts';

/** The trusted CAs of a kubeconfig file. Other fields are preserved. */
export interface KubeconfigWithCas extends Omit<KubeconfigFile, 'contexts'> {
  readonly contexts?: readonly { readonly name: string; readonly context: { readonly cluster: string } }[];
}

export interface Authorities {
  /** The cluster's CAs, with the signing one first. Absent keeps those in the file. */
  readonly clusterPems?: readonly string[];
  /** The trust anchor of a custom certificate. Absent removes it. */
  readonly anchorPem?: string;
  /** Keeps the other trusted certificates. */
  readonly keepsOthers?: boolean;
}

const certificatePattern = /-----BEGIN CERTIFICATE-----[\s\S]+?-----END CERTIFICATE-----/g;

/**
 * Returns the file with these CAs in every cluster entry that shares the current context's CA, or undefined if nothing
 * changes. The cluster's own CAs come first, because join tokens name the first one.
 */
export function withAuthorities<T extends KubeconfigWithCas>(
  file: T,
  authorities: Authorities,
): T | undefined {
  const before = findAuthorities(file);
  if (before === undefined) return undefined;
  const merged = replaceClusterCasInBundle(Buffer.from(before, 'base64').toString(), authorities);
  const after = Buffer.from(merged).toString('base64');
  if (after === before) return undefined;
  return {
    ...file,
    clusters: file.clusters?.map((one) =>
      one.cluster['certificate-authority-data'] === before
        ? { ...one, cluster: { ...one.cluster, 'certificate-authority-data': after } }
        : one,
    ),
  };
}

/** Like `withAuthorities`, for a PEM bundle. */
export function replaceClusterCasInBundle(
  before: string,
  { clusterPems, anchorPem, keepsOthers = false }: Authorities,
): string {
  const known = before.match(certificatePattern) ?? [];
  const [first] = known;
  // A rotated CA keeps its subject, so the cluster's CAs are those with the same subject as the first one.
  const isOfCluster = (pem: string): boolean =>
    first !== undefined && (pem === first || isSameSubject(pem, first));
  const own = clusterPems ?? known.filter(isOfCluster);
  if (own.length === 0) return before;
  const others = keepsOthers ? known.filter((pem) => !isOfCluster(pem)) : [];
  const all = [...own, ...others, ...(anchorPem === undefined ? [] : [anchorPem])];
  return [...new Set(all.map((pem) => `${pem.trim()}\n`))].join('');
}

function isSameSubject(pem: string, other: string): boolean {
  try {
    return new X509Certificate(pem).subject === new X509Certificate(other).subject;
  } catch {
    return false; // The text is not a valid certificate.
  }
}

/** Returns the base64 CA bundle of the current context's cluster. */
function findAuthorities(file: KubeconfigWithCas): string | undefined {
  const { clusters = [], contexts = [] } = file;
  const current = contexts.find(({ name }) => name === file['current-context'])?.context.cluster;
  return clusters.find(({ name }) => name === current)?.cluster['certificate-authority-data'];
}
