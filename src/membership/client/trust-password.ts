import { randomBytes, timingSafeEqual } from 'node:crypto';
import type { Secret } from '../../api/builtin.ts';
import { systemNamespace } from '../../api/names.ts';
import { scrypt } from '../../base/scrypt.ts';

/** The Secret that holds the hash of the trust password. */
export const trustPasswordSecretRef = { namespace: systemNamespace, name: 'trust-password' } as const;

const secretType = 'muster.dev/trust-password';
const saltBytes = 32;
const hashBytes = 64;
const shortestPassword = 8;
const longestPassword = 1_024;

/** Returns why the password is unacceptable, without quoting it, or undefined. */
export function findPasswordProblem(password: string): string | undefined {
  if (password.length < shortestPassword) {
    return `the trust password must have at least ${shortestPassword} characters: it lets hosts join the cluster`;
  }
  return password.length > longestPassword
    ? `the trust password may have at most ${longestPassword} characters`
    : undefined;
}

/** Uses LXD's format: the salt, followed by the scrypt hash (N=16384, r=8, p=1) of the password. */
export async function buildTrustPasswordSecret(password: string): Promise<Secret> {
  const salt = randomBytes(saltBytes);
  const hash = await derive(password, salt);
  const text = Buffer.concat([salt, hash]).toString('hex');
  return {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { ...trustPasswordSecretRef },
    type: secretType,
    data: { scrypt: Buffer.from(text).toString('base64') },
  };
}

/** Takes the same time whether the password is wrong or none is set. */
export async function isTrustPassword(secret: Secret | undefined, password: string): Promise<boolean> {
  const stored = readHash(secret);
  const salt = stored?.subarray(0, saltBytes) ?? Buffer.alloc(saltBytes);
  const hash = await derive(password.slice(0, longestPassword), salt);
  const expected = stored?.subarray(saltBytes) ?? randomBytes(hashBytes);
  return stored !== undefined && timingSafeEqual(hash, expected);
}

function readHash(secret: Secret | undefined): Buffer | undefined {
  if (secret?.type !== secretType) return undefined;
  const text = Buffer.from(secret.data?.['scrypt'] ?? '', 'base64').toString();
  const bytes = Buffer.from(text, 'hex');
  return bytes.length === saltBytes + hashBytes ? bytes : undefined;
}

function derive(password: string, salt: Buffer): Promise<Buffer> {
  return scrypt(password, salt, hashBytes, { N: 16_384, r: 8, p: 1 });
}
