// Finds ciphertext that is not decrypted, so that it is refused by name instead of being applied as if it were a value.
import { sanitizeAndTruncateLine } from '../../base/sanitize-line.ts';
import type { Diagnostic } from '../document-error.ts';
import { childOf, textOf, type ScalarNode, type YamlNode } from '../node.ts';
import { containsCiphertext, isCiphertext } from './cipher.ts';

export interface Leaf {
  readonly node: ScalarNode;
  /** The keys above the scalar. A list adds none. */
  readonly path: readonly string[];
  /** Whether it is a value of a Secret's `data` or `stringData`. */
  readonly isSecretData: boolean;
}

const encryptedFiles: readonly (readonly [RegExp, string])[] = [
  [/^.?GITCRYPT/, 'git-crypt'],
  [/^\$ANSIBLE_VAULT;/, 'Ansible Vault'],
  [/^(age-encryption\.org\/v1|-----BEGIN AGE ENCRYPTED FILE-----)/, 'age as a whole'],
  [/^-----BEGIN PGP MESSAGE-----/, 'PGP'],
];

const advice = `encrypt only Secrets, with encrypted_regex: ^(data|stringData)$`;

/** Returns the problem of a file that another tool has encrypted as a whole. */
export function describeEncryptedFile(text: string): string | undefined {
  const tool = encryptedFiles.find(([pattern]) => pattern.test(text))?.[1];
  return tool && `the file is encrypted with ${tool}, but only SOPS with age is supported`;
}

/** Yields the scalars of a document in the order of the file, without those of its `sops` block. */
export function* listLeaves(document: YamlNode): Generator<Leaf> {
  yield* walk(document, [], undefined);
}

/** `secretDepth` is the length of the path of the Secret that contains the node. */
function* walk(node: YamlNode, path: readonly string[], secretDepth: number | undefined): Generator<Leaf> {
  if (node.kind === 'scalar') {
    const field = secretDepth === undefined ? undefined : path.slice(secretDepth, -1).join('.');
    yield { node, path, isSecretData: field === 'data' || field === 'stringData' };
    return;
  }
  if (node.kind === 'sequence') {
    for (const item of node.items) yield* walk(item, path, secretDepth);
    return;
  }
  const isObject = secretDepth === undefined && path.every((key) => key === 'items');
  const depth = isObject && isSecret(node) ? path.length : secretDepth;
  for (const [name, { value }] of node.entries) {
    if (path.length === 0 && name === 'sops') continue;
    // A user's own kind may have a field "items" too, but only a List stands for its items.
    const isOwnField = isObject && name === 'items' && textOf(childOf(node, 'kind')) !== 'List';
    yield* walk(value, [...path, name], isOwnField ? Infinity : depth);
  }
}

function isSecret(node: YamlNode): boolean {
  return textOf(childOf(node, 'kind')) === 'Secret' && textOf(childOf(node, 'apiVersion')) === 'v1';
}

/** Returns the first ciphertext of the document that no key would decrypt. */
export function findStrayCiphertext(document: YamlNode): Diagnostic | undefined {
  const hasMetadata = childOf(document, 'sops') !== undefined;
  for (const leaf of listLeaves(document)) {
    const problem = describeStray(leaf, hasMetadata);
    if (problem !== undefined) return { file: leaf.node.file, line: leaf.node.line, problem };
  }
  return undefined;
}

function describeStray(
  { node: { text }, path, isSecretData }: Leaf,
  hasMetadata: boolean,
): string | undefined {
  if (isCiphertext(text)) {
    if (!hasMetadata) return `${nameField(path)} is SOPS ciphertext, but the document has no sops block`;
    return isSecretData
      ? undefined
      : `${nameField(path)} is encrypted, but only the data and stringData of a Secret are decrypted; ${advice}`;
  }
  // These are the fields that kustomize's generators fill from files.
  const isGenerated = path.length === 2 && ['binaryData', 'data', 'stringData'].includes(path[0] ?? '');
  if (!isGenerated) return undefined;
  const decoded = Buffer.from(text, 'base64').toString('latin1');
  if (!containsCiphertext(text) && !containsCiphertext(decoded)) return undefined;
  return `${nameField(path)} contains SOPS ciphertext, and the inputs of a generator are not decrypted; commit an encrypted Secret instead`;
}

export function nameField(path: readonly string[]): string {
  return sanitizeAndTruncateLine(path.join('.'), 200);
}
