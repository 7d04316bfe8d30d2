import type { FeatureLevels } from '../../api/cluster/feature-level.ts';
import { asObject } from '../../base/json-object.ts';

export const joinPath = '/muster/v1/join';
/** The endpoint that lists the settings a host may choose before it joins. It does not consume the token. */
export const joinQuestionsPath = `${joinPath}/questions`;

/**
 * A joining host's request. It connects with a self-signed certificate for the same key, so that the handshake proves
 * possession of the key.
 */
export interface JoinRequest {
  readonly name: string;
  readonly secret: string;
  /** `host:port` at which the others will reach it. */
  readonly address: string;
  /** PEM, SubjectPublicKeyInfo, ECDSA P-256. */
  readonly publicKey: string;
  readonly version: string;
  /** The joining release's feature levels. Absent means level 1. */
  readonly featureLevels: FeatureLevels;
  /** The new member's own settings of pools and networks. */
  readonly memberConfig?: readonly MemberConfigEntry[];
}

/** One member-specific setting of a pool or network, in LXD's format (`member_config`). */
export interface MemberConfigEntry {
  readonly entity: 'network' | 'storage-pool';
  /** The name of the pool or network. */
  readonly name: string;
  readonly key: string;
  readonly value: string;
}

export interface MemberConfigQuestion extends MemberConfigEntry {
  readonly description: string;
}

export interface JoinQuestionsResponse {
  readonly questions: readonly MemberConfigQuestion[];
}

/** Validates a join request. Returns it, or the first problem found. */
export function parseJoinRequest(body: unknown): JoinRequest | { readonly problem: string } {
  if (typeof body !== 'object' || body === null) return { problem: 'the body is not a JSON object' };
  const fields = body as Readonly<Record<string, unknown>>; // each field is checked below
  const names = ['name', 'secret', 'address', 'publicKey', 'version'] as const;
  const missing = names.find((name) => typeof fields[name] !== 'string' || fields[name] === '');
  if (missing !== undefined) return { problem: `${missing} is missing` };
  const featureLevels = parseFeatureLevels(fields['featureLevels']);
  if (featureLevels === undefined) return { problem: 'featureLevels is not {newest, oldest}' };
  const memberConfig = fields['memberConfig'] ?? [];
  if (!Array.isArray(memberConfig) || !memberConfig.every(isMemberConfigEntry)) {
    const form = '{entity: storage-pool or network, name, key, value}';
    return { problem: `memberConfig is not a list of ${form}` };
  }
  const texts = Object.fromEntries(names.map((name) => [name, String(fields[name])]));
  return { ...(texts as Record<(typeof names)[number], string>), featureLevels, memberConfig };
}

function parseFeatureLevels(value: unknown): FeatureLevels | undefined {
  if (value === undefined) return { newest: 1, oldest: 1 };
  const { newest, oldest } = asObject(value);
  return Number.isInteger(newest) && Number.isInteger(oldest)
    ? { newest: Number(newest), oldest: Number(oldest) }
    : undefined;
}

function isMemberConfigEntry(value: unknown): value is MemberConfigEntry {
  const { entity, name, key, value: setting } = asObject(value);
  const isEntity = entity === 'storage-pool' || entity === 'network';
  return isEntity && [name, key, setting].every((text) => typeof text === 'string');
}
