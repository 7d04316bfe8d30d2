import { randomBytes, type Hash } from 'node:crypto';
import { isJsonObject, type JsonObject } from '../../base/json-object.ts';
import { UsageError } from '../../base/usage-error.ts';
import { sealEnvelope } from './age-keys.ts';
import { describePlace, encryptValue, finishMac, spellForMac, startMac } from './cipher.ts';
import { maxRecipients } from './read-metadata.ts';

const encryptedFields = /^(data|stringData)$/;
/** The release of SOPS whose format is written. */
const formatVersion = '3.9.0';

/**
 * Returns the Secret as `sops --encrypt` writes it for these age recipients. The MAC covers the order of the values, so the
 * result must be written in the order of its keys. Throws a `UsageError` for a wrong recipient.
 */
export async function encryptSecret(
  secret: object,
  recipients: readonly string[],
  nowMs: number,
): Promise<JsonObject> {
  if (recipients.length === 0 || recipients.length > maxRecipients)
    throw new UsageError(`a Secret is encrypted for 1 to ${maxRecipients} recipients`);
  const dataKey = randomBytes(32);
  const age = await Promise.all(recipients.map((recipient) => sealEnvelope(dataKey, recipient)));
  const mac = startMac(false);
  const encrypted = encryptFields(secret, [], { dataKey, mac });
  const lastmodified = new Date(nowMs).toISOString().replace(/\.\d+/, '');
  const sops = {
    age,
    lastmodified,
    mac: encryptValue(finishMac(mac), dataKey, lastmodified),
    encrypted_regex: encryptedFields.source,
    version: formatVersion,
  };
  return { ...encrypted, sops };
}

interface Encryption {
  readonly dataKey: Uint8Array;
  readonly mac: Hash;
}

function encryptFields(object: object, path: readonly string[], encryption: Encryption): JsonObject {
  const entries = Object.entries<unknown>({ ...object }).filter(([, value]) => value !== undefined);
  return Object.fromEntries(entries.map(([key, value]) => [key, encrypt(value, [...path, key], encryption)]));
}

function encrypt(value: unknown, path: readonly string[], encryption: Encryption): unknown {
  if (Array.isArray(value)) return value.map((item: unknown) => encrypt(item, path, encryption));
  if (isJsonObject(value)) return encryptFields(value, path, encryption);
  if (value === null) return value;
  const text = typeof value === 'string' ? value : spellForMac(JSON.stringify(value));
  encryption.mac.update(text);
  const [field = ''] = path;
  if (encryptedFields.test(field)) return encryptValue(text, encryption.dataKey, describePlace(path));
  // SOPS matches its expression against keys at any depth, and would fail on this value.
  if (path.some((key) => encryptedFields.test(key)))
    throw new UsageError(`a Secret with ${path.join('.')} cannot be encrypted for SOPS; rename that key`);
  return value;
}
