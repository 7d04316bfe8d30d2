import { serviceAccounts } from '../../api/builtin.ts';
import { isDeclared } from '../../api/declared/declaring-managers.ts';
import type { ObjectMeta } from '../../api/meta.ts';
import { ignoreReasons } from '../../api/api-error.ts';
import { decodeSecretText, encodeSecretText } from '../../api/formats/secret-text.ts';
import type { StoreReader, StoredEntry } from '../../consensus/store/store.ts';
import { viewStore } from '../admission/store-view.ts';
import { followEntries, followPrefix } from '../registry/follow-prefix.ts';
import { metadataOf, withMetadata } from '../registry/metadata-of.ts';
import type { ResourceKind } from '../registry/resource-kind.ts';
import { storagePrefix } from '../registry/storage-key.ts';
import { accountNameOf, tokenSecret } from '../schema/builtin/secret.ts';
import { type JsonObject, asObject, asText } from '../../base/json-object.ts';
import type { ControllerContext } from './controller-context.ts';
import { updateStoredObject, deleteStoredObject } from './update-stored-object.ts';
import { storedBytesInclude } from './ownership-index.ts';

interface TokenSecrets {
  /**
   * Fills in Secrets that request a ServiceAccount's token, and deletes those whose ServiceAccount is gone, as Kubernetes
   * does. Tools that need a long-lived login rely on this.
   */
  readonly reconcileTokenSecrets: (context: ControllerContext) => Promise<void>;
  close(): void;
}

const secretPrefix = storagePrefix('', 'secrets');
const isAsking = (entry: StoredEntry | undefined): boolean =>
  storedBytesInclude(entry, `"${tokenSecret.type}"`);

/** Reconciles only after a token Secret, a ServiceAccount or the cluster's CA has changed. */
export function createTokenSecrets(store: StoreReader): TokenSecrets {
  const seen: { isStale: boolean; authorities?: readonly string[] } = { isStale: true };
  const expire = (): void => {
    seen.isStale = true;
  };
  const closeSecrets = followEntries(store, secretPrefix, {
    clear: expire,
    put: (_key, entry) => {
      if (isAsking(entry)) expire();
    },
  });
  const accounts = storagePrefix('', 'serviceaccounts');
  const closeAccounts = followPrefix(store, accounts, { reset: expire, change: expire });
  return {
    async reconcileTokenSecrets(context) {
      const authorities = context.authorities();
      const kind = context.registry.find('', 'v1', 'secrets');
      if (kind === undefined || (!seen.isStale && seen.authorities === authorities)) return;
      Object.assign(seen, { isStale: false, authorities });
      const results = [];
      // Sequential, like all built-in controllers. A Secret that cannot be written does not block the others.
      for (const entry of store.range(secretPrefix).entries.filter(isAsking)) {
        results.push(...(await Promise.allSettled([reconcileTokenSecret(context, kind, entry)])));
      }
      const failed = results.find((result) => result.status === 'rejected');
      if (failed === undefined) return;
      expire();
      throw failed.reason;
    },
    close() {
      closeSecrets();
      closeAccounts();
    },
  };
}

async function reconcileTokenSecret(
  context: ControllerContext,
  kind: ResourceKind,
  entry: StoredEntry,
): Promise<void> {
  const secret = kind.codec.decode(entry);
  const metadata = metadataOf(secret);
  const accountName = accountNameOf(secret);
  if (accountName === undefined || metadata.deletionTimestamp !== undefined) return;
  const account = findAccount(context, metadata, accountName);
  if (account === undefined) {
    // A declared Secret without a token waits for its ServiceAccount, because its manifest would create it again.
    if (isDeclared({ metadata }) && asObject(secret['data'])['token'] === undefined) return;
    const fields = { secret: `${metadata.namespace ?? ''}/${metadata.name}` };
    context.logger.info(fields, 'deleting the token of a deleted ServiceAccount');
    await deleteStoredObject(context, { kind, object: secret }, 'Background');
    return;
  }
  // The ServiceAccount is being deleted, so its tokens are already invalid, and new ones would be too.
  if (account.deletionTimestamp !== undefined) return;
  const filled = await fill(context, secret, account);
  if (filled !== undefined) await updateStoredObject(context, { kind, entry }, filled);
}

/** Returns the ServiceAccount that the annotations name. One with the same name but another uid does not match. */
function findAccount(
  { store }: ControllerContext,
  { namespace, annotations }: ObjectMeta,
  name: string,
): ObjectMeta | undefined {
  const account = viewStore(store).get(serviceAccounts, { namespace, name })?.metadata;
  return [undefined, '', account?.uid].includes(annotations?.[tokenSecret.accountUid]) ? account : undefined;
}

/** Returns the completed Secret, or undefined if nothing is missing. */
async function fill(
  { authorities, tokens }: ControllerContext,
  secret: JsonObject,
  { name, uid = '' }: ObjectMeta,
): Promise<JsonObject | undefined> {
  const metadata = metadataOf(secret);
  const { namespace = '', annotations } = metadata;
  const data = asObject(secret['data']);
  const constant = {
    'ca.crt': encodeSecretText(authorities().join('')),
    namespace: encodeSecretText(namespace),
  };
  const isGood = await isTokenOf(uid, tokens, data['token']);
  const isFilled = Object.entries(constant).every(([key, value]) => data[key] === value);
  if (isGood && isFilled && annotations?.[tokenSecret.accountUid] === uid) return undefined;
  const self = { name: metadata.name, uid: metadata.uid ?? '' };
  const token = isGood
    ? data['token']
    : encodeSecretText(await tokens.issueFor(self, { namespace, name, uid }));
  return {
    ...withMetadata(secret, { ...metadata, annotations: { ...annotations, [tokenSecret.accountUid]: uid } }),
    data: { ...data, ...constant, token },
  };
}

/**
 * Whether the token is valid for this account. False for a token from before a CA rotation, and for a token of the account
 * that the Secret named earlier.
 */
async function isTokenOf(uid: string, tokens: ControllerContext['tokens'], token: unknown): Promise<boolean> {
  if (asText(token) === '') return false;
  const user = await tokens.verify(decodeSecretText(asText(token))).catch(ignoreReasons('Unauthorized'));
  return user?.uid === uid;
}
