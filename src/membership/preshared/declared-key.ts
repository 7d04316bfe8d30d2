import { secrets, type Secret } from '../../api/builtin.ts';
import type { ClusterLink } from '../../api/generated/cluster-link.ts';
import type { Member } from '../../api/generated/member.ts';
import { clusterLinks, members } from '../../api/generated/resources.ts';
import { systemNamespace } from '../../api/names.ts';
import type { StoreView } from '../../apiserver/admission/store-view.ts';
import { sha256Hex } from '../../base/sha256-hex.ts';
import { decodeLeniently } from '../../documents/decode-text.ts';
import { createKeyAdvice, findKeyProblem } from '../client/pre-shared-key.ts';
import { parseUsedKeys, usedKeysSecretRef, type UsedKey } from './used-keys.ts';

export type KeyHolder = ClusterLink | Member;

export interface DeclaredKey {
  readonly key: string;
  /** Identifies the key among the used ones. */
  readonly id: string;
}

/** The reason and message of the holder's condition. */
export interface KeyProblem {
  readonly reason: 'KeySecretMissing' | 'KeyShared' | 'KeyUsed' | 'KeyWeak';
  readonly message: string;
}

export function nameKeySecret({ spec }: KeyHolder): { readonly namespace: string; readonly name: string } {
  return { namespace: systemNamespace, name: spec.preSharedKeySecret ?? '' };
}

export function describeHolder({ kind, metadata }: KeyHolder): string {
  return `${kind} ${metadata.name}`;
}

export function describeKey(holder: KeyHolder): string {
  return `the key in the Secret ${systemNamespace}/${nameKeySecret(holder).name}`;
}

/** Decodes the entry like a key file, because it is usually a copy of one. */
export function parseDeclaredKey(holder: KeyHolder, secret: Secret | undefined): DeclaredKey | KeyProblem {
  const entry = secret?.data?.['key'];
  if (entry === undefined) {
    const message = `waiting for the Secret ${systemNamespace}/${nameKeySecret(holder).name} with the entry "key"`;
    return { reason: 'KeySecretMissing', message };
  }
  const key = decodeLeniently(Buffer.from(entry, 'base64')).text.trim();
  const problem = findKeyProblem(key);
  if (problem === undefined) return { key, id: sha256Hex(`muster used key ${key}`).slice(0, 32) };
  return { reason: 'KeyWeak', message: `${describeKey(holder)} ${problem}; ${createKeyAdvice}` };
}

export function readDeclaredKey(view: StoreView, holder: KeyHolder): DeclaredKey | KeyProblem {
  return parseDeclaredKey(holder, view.get(secrets, nameKeySecret(holder)));
}

export function readKeyUse(view: StoreView, id: string): UsedKey | undefined {
  return parseUsedKeys(view.get(secrets, usedKeysSecretRef)).get(id);
}

/** Returns those of the objects that name a well-formed key, each with its key. */
export function listDeclaredKeys<T extends KeyHolder>(
  view: StoreView,
  objects: readonly T[],
): readonly (DeclaredKey & { readonly holder: T })[] {
  return objects.flatMap((holder) => {
    const found = holder.spec.preSharedKeySecret === undefined ? undefined : readDeclaredKey(view, holder);
    return found === undefined || 'reason' in found ? [] : [{ ...found, holder }];
  });
}

export function listKeyHolders(view: StoreView): readonly KeyHolder[] {
  return [...view.list(members), ...view.list(clusterLinks)];
}

/** Returns why the key is not this object's alone. One key serves one Member or one ClusterLink, once. */
export function findOwnershipProblem(view: StoreView, holder: KeyHolder, id: string): KeyProblem | undefined {
  const use = readKeyUse(view, id);
  if (use !== undefined) return isUseOf(holder, use) ? undefined : describeUsedKey(holder, use);
  const staying = listKeyHolders(view).filter(({ metadata }) => metadata.deletionTimestamp === undefined);
  const other = listDeclaredKeys(view, staying).find(
    (one) => one.id === id && one.holder.metadata.uid !== holder.metadata.uid,
  );
  if (other === undefined) return undefined;
  const message = `${describeKey(holder)} is also the key of ${describeHolder(other.holder)}; commit a new key for each`;
  return { reason: 'KeyShared', message };
}

export function isUseOf({ metadata }: KeyHolder, use: UsedKey): boolean {
  return use.uid === metadata.uid && use.isRevoked !== true;
}

export function describeUsedKey(holder: KeyHolder, use: UsedKey): KeyProblem {
  const isFormer = use.holder === describeHolder(holder) && use.uid !== holder.metadata.uid;
  const cause =
    use.isRevoked === true
      ? 'was revoked when a compromised member was removed, or by a restore without --rejoin for it'
      : `was already used for ${isFormer ? 'an earlier ' : ''}${use.holder}`;
  return { reason: 'KeyUsed', message: `${describeKey(holder)} ${cause}; commit a new key` };
}
