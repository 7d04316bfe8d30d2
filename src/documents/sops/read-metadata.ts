import { DocumentError } from '../document-error.ts';
import { childOf, textOf, type YamlNode } from '../node.ts';
import type { AgeEnvelope } from './age-keys.ts';

/** What decryption needs from the `sops` block of a document. */
export interface SopsMetadata {
  readonly envelopes: readonly AgeEnvelope[];
  readonly mac: string;
  /** The MAC is encrypted for this text. */
  readonly lastModified: string;
  readonly isMacOnlyEncrypted: boolean;
}

export const maxRecipients = 100;
// A post-quantum envelope has about 2,400 characters. A longer one has many stanzas, each of which costs CPU time.
const maxEnvelopeChars = 4_096;

const otherKeyTypes: Readonly<Record<string, string>> = {
  pgp: 'PGP',
  kms: 'AWS KMS',
  gcp_kms: 'GCP KMS',
  azure_kv: 'Azure Key Vault',
  hc_vault: 'HashiCorp Vault',
  hckms: 'HuaweiCloud KMS',
  key_groups: 'key groups',
};

/** Throws if no age key can decrypt the document. Keys of other types beside an age key are never used. */
export function readSopsMetadata(sops: YamlNode): SopsMetadata {
  const envelopes = listItems(sops, 'age').map((item) => ({
    recipient: textOf(childOf(item, 'recipient')) ?? '',
    enc: textOf(childOf(item, 'enc')) ?? '',
  }));
  if (envelopes.length > maxRecipients)
    throw new DocumentError(sops, `it has more than ${maxRecipients} age recipients`);
  const native = envelopes.filter(({ recipient }) => /^age1(pq1)?[^1]+$/.test(recipient));
  if (native.length === 0) {
    const types = listKeyTypes(sops, envelopes);
    throw new DocumentError(
      sops,
      types.length === 0
        ? 'its sops block has no age recipient'
        : `it is encrypted for ${types.join(' and ')}, but only age keys are supported; encrypt it with "sops --age"`,
    );
  }
  const mac = textOf(childOf(sops, 'mac'));
  const lastModified = textOf(childOf(sops, 'lastmodified'));
  if (mac === undefined || lastModified === undefined)
    throw new DocumentError(sops, 'its sops block lacks mac or lastmodified');
  if (native.some(({ enc }) => enc.length > maxEnvelopeChars))
    throw new DocumentError(sops, `an age entry of its sops block exceeds ${maxEnvelopeChars} characters`);
  const isMacOnlyEncrypted = textOf(childOf(sops, 'mac_only_encrypted')) === 'true';
  return { envelopes: native, mac, lastModified, isMacOnlyEncrypted };
}

function listKeyTypes(sops: YamlNode, envelopes: readonly AgeEnvelope[]): readonly string[] {
  const others = Object.entries(otherKeyTypes)
    .filter(([key]) => listItems(sops, key).length > 0)
    .map(([, name]) => name);
  const ofAge = envelopes.flatMap(({ recipient }) => {
    if (recipient.startsWith('ssh-')) return ['an SSH key'];
    return recipient.startsWith('age1') ? ['an age plugin'] : [];
  });
  return [...new Set([...others, ...ofAge])];
}

function listItems(sops: YamlNode, key: string): readonly YamlNode[] {
  const list = childOf(sops, key);
  return list?.kind === 'sequence' ? list.items : [];
}
