import { sanitizeAndTruncateLine } from '../base/sanitize-line.ts';
import { DocumentError, type Diagnostic } from '../documents/document-error.ts';
import { childOf, textOf, type MappingNode, type YamlNode } from '../documents/node.ts';
import type { AgeIdentities } from '../documents/sops/age-keys.ts';
import { isCiphertext } from '../documents/sops/cipher.ts';
import { decryptDocuments } from '../documents/sops/decrypt-documents.ts';
import { findStrayCiphertext } from '../documents/sops/find-ciphertext.ts';
import { readSopsMetadata } from '../documents/sops/read-metadata.ts';

export interface ManifestDocuments {
  readonly file: string;
  readonly documents: readonly YamlNode[];
  readonly warnings: readonly Diagnostic[];
}

export interface DecryptedManifest extends ManifestDocuments {
  /** One for each document or encrypted file that is left out. */
  readonly problems: readonly Diagnostic[];
}

/** The identities that decrypt Secrets, or why there are none, as a clause that follows "but". */
export type DecryptionKeys =
  { readonly identities: AgeIdentities } | { readonly obstacle: string; readonly isAsked?: true };

/** `warn` is for text that may be the output of kustomize, which reorders the values that the MAC covers. */
export type MacPolicy = 'require' | 'skip' | 'warn';

const macProblem = 'its MAC does not match, so it was changed without sops';

/** Decrypts the Secrets of a file, and leaves out every document that would still have ciphertext. */
export async function decryptManifest(
  manifest: ManifestDocuments,
  keys: DecryptionKeys,
  macPolicy: MacPolicy,
): Promise<DecryptedManifest> {
  if ('obstacle' in keys) return refuseEncrypted(manifest, keys.obstacle, keys.isAsked);
  const plain = new Map<YamlNode, YamlNode | undefined>();
  const warnings = [...manifest.warnings];
  const problems: Diagnostic[] = [];
  for (const [first, ...rest] of groupByEncryptedFile(manifest.documents)) {
    if (first === undefined) continue;
    const group = [first, ...rest] as const;
    for (const document of group) plain.set(document, undefined);
    try {
      group.forEach(requireNoStray);
      const { documents, isMacValid } = isEncrypted(first)
        ? await decryptDocuments(group, keys.identities)
        : { documents: group, isMacValid: true };
      if (!isMacValid && macPolicy === 'require') throw new DocumentError(first, macProblem);
      if (!isMacValid && macPolicy === 'warn' && !warnings.some(({ problem }) => problem.startsWith('a MAC')))
        warnings.push({
          file: first.file,
          problem: 'a MAC does not match, as is expected only after kustomize',
        });
      for (const [index, document] of group.entries())
        // SOPS gives an empty document, such as one after a final "---", a block too.
        if (!isEncrypted(document) || document.entries.size > 1) plain.set(document, documents[index]);
    } catch (error) {
      if (!(error instanceof DocumentError)) throw error;
      problems.push(nameObject(group, error.remark));
    }
  }
  const documents = manifest.documents.flatMap((one) => (plain.has(one) ? (plain.get(one) ?? []) : one));
  return { file: manifest.file, documents, warnings, problems };
}

/**
 * Leaves out the documents that SOPS has encrypted. Unless decryption was asked for, other ciphertext is only a warning: it
 * may be meant for a program in an instance, or for the controller of a user's own kind.
 */
export function refuseEncrypted(
  manifest: ManifestDocuments,
  obstacle: string,
  isAsked = false,
): DecryptedManifest {
  const documents: YamlNode[] = [];
  const warnings = [...manifest.warnings];
  const problems: Diagnostic[] = [];
  for (const document of manifest.documents) {
    const stray = findStrayCiphertext(document);
    if (isEncrypted(document) && (isAsked || !isOfOwnKind(document))) {
      const { file, line } = document;
      const problem = `it is encrypted with SOPS, but ${obstacle}`;
      problems.push(nameObject([document], stray ?? findKeyProblem(document) ?? { file, line, problem }));
    } else if (stray !== undefined && isAsked) {
      problems.push(nameObject([document], stray));
    } else {
      documents.push(document);
      if (stray !== undefined) warnings.push(nameObject([document], stray));
    }
  }
  return { file: manifest.file, documents, warnings, problems };
}

/** Files may have been concatenated. The documents of one encrypted file have the same MAC, and a plain one is alone. */
function groupByEncryptedFile(documents: readonly YamlNode[]): Iterable<readonly MappingNode[]> {
  const mappings = documents.filter((document) => document.kind === 'mapping');
  return Map.groupBy(mappings, (one) => textOf(childOf(childOf(one, 'sops'), 'mac')) ?? one).values();
}

function isEncrypted(document: YamlNode): boolean {
  return childOf(document, 'sops')?.kind === 'mapping';
}

function isOfOwnKind(document: YamlNode): boolean {
  const apiVersion = textOf(childOf(document, 'apiVersion')) ?? '';
  return (
    !isCiphertext(apiVersion) && apiVersion.includes('/') && !/(^muster\.dev|\.k8s\.io)\//.test(apiVersion)
  );
}

function requireNoStray(document: YamlNode): void {
  const stray = findStrayCiphertext(document);
  if (stray !== undefined) throw new DocumentError(stray, stray.problem);
}

/** Advice to add an age key would mislead if the file is encrypted for another type of key. */
function findKeyProblem(document: YamlNode): Diagnostic | undefined {
  try {
    readSopsMetadata(childOf(document, 'sops') ?? document);
    return undefined;
  } catch (error) {
    if (!(error instanceof DocumentError)) throw error;
    return error.remark;
  }
}

/** The output of kustomize has no useful file name or line, so the problem names its object. */
function nameObject(documents: readonly YamlNode[], found: Diagnostic): Diagnostic {
  const document = documents.findLast(({ line }) => line <= (found.line ?? 0)) ?? documents[0];
  const kind = textOf(childOf(document, 'kind')) ?? '';
  const name = textOf(childOf(childOf(document, 'metadata'), 'name')) ?? '';
  if ([kind, name].some((word) => word === '' || isCiphertext(word))) return found;
  return { ...found, problem: `${sanitizeAndTruncateLine(`${kind} ${name}`, 300)}: ${found.problem}` };
}
