import { isDeepStrictEqual } from 'node:util';
import { apiError, isApiError } from '../../api/api-error.ts';
import { secrets, type Secret } from '../../api/builtin.ts';
import { decodeSecretText, encodeSecretText } from '../../api/formats/secret-text.ts';
import { managedByLabel, managedByMuster, systemNamespace } from '../../api/names.ts';
import { asObject, parseJson } from '../../base/json-object.ts';
import type { ClusterApi } from '../../runtime/cluster-api.ts';

/** What a pre-shared key was used for. It outlives the object and the key's Secret, and Muster never removes it. */
export interface UsedKey {
  /** Such as "Member n2", for messages. */
  readonly holder: string;
  /** The holder's uid, so that an object that is created again inherits nothing. */
  readonly uid: string;
  /** SHA-256 of the public key of the host or cluster that used it. A restore removes that of a host. */
  readonly peer?: string | undefined;
  /** The peer that the link had before. */
  readonly replaces?: string | undefined;
  /** A compromised member could read the key, or a restore could not know whether its member was removed. */
  readonly isRevoked?: true;
}

/** By the key's id. */
export type UsedKeys = ReadonlyMap<string, UsedKey>;
export type UsedKeysApi = Pick<ClusterApi, 'create' | 'get' | 'update'>;

export const usedKeysSecretRef = { namespace: systemNamespace, name: 'used-pre-shared-keys' } as const;
/** So many entries fit into a Secret. */
export const maxUsedKeys = 2_000;

const secretType = 'muster.dev/used-pre-shared-keys';
// Each conflict means that another writer has succeeded, and fifty hosts may join at once.
const maxAttempts = 100;

export function parseUsedKeys(secret: Secret | undefined): UsedKeys {
  return new Map(
    Object.entries(secret?.data ?? {}).map(([id, value]) => [
      id,
      // A damaged entry matches no uid, so its key stays used.
      { holder: 'another object', uid: '', ...asObject(parseJson(decodeSecretText(value))) },
    ]),
  );
}

export function encodeUsedKeys(keys: UsedKeys): Record<string, string> {
  return Object.fromEntries([...keys].map(([id, use]) => [id, encodeSecretText(JSON.stringify(use))]));
}

/**
 * Stores the entries that `decide` returns, in one write. It is called again after a concurrent write, and may throw.
 * Returns false if the record is full, and new entries were therefore left out.
 */
export async function updateUsedKeys(
  clusterApi: UsedKeysApi,
  decide: (keys: UsedKeys) => Iterable<readonly [string, UsedKey]>,
  signal: AbortSignal,
): Promise<boolean> {
  for (let attempt = 0; attempt < maxAttempts; attempt += 1) {
    const stored = await clusterApi.get(secrets, usedKeysSecretRef, signal);
    const before = parseUsedKeys(stored);
    const after = [...new Map([...before, ...decide(before)])];
    const kept = new Map(after.slice(0, Math.max(maxUsedKeys, before.size)));
    const data = encodeUsedKeys(kept);
    try {
      if (!isDeepStrictEqual(data, encodeUsedKeys(before))) await write(clusterApi, stored, data, signal);
      return kept.size === after.length;
    } catch (error) {
      if (!isApiError(error, 'AlreadyExists', 'Conflict')) throw error;
    }
  }
  throw apiError('ServiceUnavailable', 'too many pre-shared keys are being used at once');
}

/** Records a use of a key, unless `findProblem` objects to its newest entry. Returns the problem, or undefined. */
export async function claimKey(
  clusterApi: UsedKeysApi,
  { id, use }: { readonly id: string; readonly use: UsedKey },
  findProblem: (earlier: UsedKey | undefined) => string | undefined,
  signal: AbortSignal,
): Promise<string | undefined> {
  let problem: string | undefined;
  const decide = (keys: UsedKeys): readonly (readonly [string, UsedKey])[] => {
    const earlier = keys.get(id);
    problem = findProblem(earlier);
    return problem === undefined && earlier?.peer === undefined ? [[id, use]] : [];
  };
  if (await updateUsedKeys(clusterApi, decide, signal)) return problem;
  return `this cluster has used ${maxUsedKeys} pre-shared keys, which is the limit; use a token instead`;
}

function write(
  clusterApi: UsedKeysApi,
  stored: Secret | undefined,
  data: Record<string, string>,
  signal: AbortSignal,
): Promise<Secret> {
  if (stored !== undefined) return clusterApi.update(secrets, { ...stored, data }, signal);
  return clusterApi.create(secrets, buildUsedKeysSecret(data), signal);
}

export function buildUsedKeysSecret(data: Record<string, string>): Secret {
  // The label keeps the record out of an export, whose manifest would otherwise reset it.
  const metadata = { ...usedKeysSecretRef, labels: { [managedByLabel]: managedByMuster } };
  return { apiVersion: 'v1', kind: 'Secret', metadata, type: secretType, data };
}
