// Plain text becomes a scalar node directly. It never passes through the YAML parser, whose errors quote their input.
import { isUtf8 } from 'node:buffer';
import { sanitizeAndTruncateLine } from '../../base/sanitize-line.ts';
import { DocumentError } from '../document-error.ts';
import { childOf, isNull, type MappingNode, type YamlNode } from '../node.ts';
import { openEnvelope, type AgeIdentities } from './age-keys.ts';
import { decryptValue, describePlace, finishMac, isCiphertext, spellForMac, startMac } from './cipher.ts';
import { listLeaves, nameField } from './find-ciphertext.ts';
import { readSopsMetadata, type SopsMetadata } from './read-metadata.ts';

export interface DecryptedDocuments {
  /** The documents without their `sops` blocks. */
  readonly documents: readonly YamlNode[];
  /** False if a value was changed, added, removed or reordered without SOPS, as kustomize does. */
  readonly isMacValid: boolean;
}

const maxNamedRecipients = 3;

/**
 * Decrypts the documents that SOPS has encrypted as one file, and which therefore have the same `sops` block. Throws a
 * `DocumentError`, which never has a value in it.
 */
export async function decryptDocuments(
  documents: readonly [MappingNode, ...MappingNode[]],
  identities: AgeIdentities,
): Promise<DecryptedDocuments> {
  const sops = childOf(documents[0], 'sops') ?? documents[0];
  const metadata = readSopsMetadata(sops);
  const dataKey = await openDataKey(sops, metadata, identities);
  const mac = startMac(metadata.isMacOnlyEncrypted);
  const plain = new Map<YamlNode, YamlNode>();
  for (const { node, path } of documents.values().flatMap(listLeaves)) {
    if (!isCiphertext(node.text)) {
      if (!metadata.isMacOnlyEncrypted && !isNull(node))
        mac.update(node.isPlain ? spellForMac(node.text) : node.text);
      continue;
    }
    const value = decryptValue(node.text, dataKey, describePlace(path));
    if (value === undefined)
      throw new DocumentError(
        node,
        `${nameField(path)} cannot be decrypted: it is damaged, or was renamed or copied without sops`,
      );
    if (!isUtf8(value.bytes))
      throw new DocumentError(node, `${nameField(path)} is not text; put it into data, in base64`);
    // sops parses an unquoted value before it encrypts it, so `012345` would be applied as 5349.
    if (value.type !== 'str')
      throw new DocumentError(
        node,
        `${nameField(path)} was not encrypted as text, so sops may have changed it; type it again in quotes`,
      );
    mac.update(value.bytes);
    plain.set(node, { ...node, isPlain: false, text: value.bytes.toString() });
  }
  const stated = decryptValue(metadata.mac, dataKey, metadata.lastModified);
  return {
    documents: documents.map((document) => replaceScalars(withoutMetadata(document), plain)),
    isMacValid: stated?.bytes.toString() === finishMac(mac),
  };
}

async function openDataKey(
  sops: YamlNode,
  { envelopes }: SopsMetadata,
  identities: AgeIdentities,
): Promise<Uint8Array> {
  // Only one envelope is tried, so that a file cannot keep the leader busy.
  const envelope = envelopes.find(({ recipient }) => identities.has(recipient));
  if (envelope === undefined) {
    const theirs = nameRecipients(envelopes.map(({ recipient }) => recipient));
    const ours = nameRecipients([...identities.keys()]);
    throw new DocumentError(sops, `it is encrypted for ${theirs}, but the key is that of ${ours}`);
  }
  const dataKey = await openEnvelope(envelope, identities.get(envelope.recipient) ?? '');
  if (dataKey !== undefined) return dataKey;
  throw new DocumentError(sops, `its sops block is damaged at ${nameRecipients([envelope.recipient])}`);
}

function nameRecipients(recipients: readonly string[]): string {
  const named = recipients.slice(0, maxNamedRecipients).map((one) => sanitizeAndTruncateLine(one, 64));
  return named.join(', ') + (recipients.length > named.length ? ' and others' : '');
}

function withoutMetadata(document: MappingNode): MappingNode {
  return { ...document, entries: new Map([...document.entries].filter(([key]) => key !== 'sops')) };
}

function replaceScalars(node: YamlNode, plain: ReadonlyMap<YamlNode, YamlNode>): YamlNode {
  if (node.kind === 'scalar') return plain.get(node) ?? node;
  if (node.kind === 'sequence')
    return { ...node, items: node.items.map((item) => replaceScalars(item, plain)) };
  const entries = node.entries
    .entries()
    .map(([name, { key, value }]) => [name, { key, value: replaceScalars(value, plain) }] as const);
  return { ...node, entries: new Map(entries) };
}
