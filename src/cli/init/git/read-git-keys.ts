import { X509Certificate } from 'node:crypto';
import { UsageError } from '../../../base/usage-error.ts';
import { readTextFile } from '../../../documents/read-text.ts';
import { parseAgeIdentities } from '../../../documents/sops/age-keys.ts';
import type { GitOptions } from './git-options.ts';

/** The contents of the files that `GitOptions` names. */
export interface GitKeys {
  /** The age identities, one on each line. */
  readonly ageKey: string | undefined;
  /** The entries of the Secret in `spec.secretName`. */
  readonly login: Readonly<Record<string, string>>;
  readonly signedBy: readonly string[];
}

/** Returns what is wrong with a file. It never quotes the text, because a user may have named the wrong file. */
type FindProblem = (text: string) => string | undefined;

const maxKeyChars = 256 * 1024;

export async function readGitKeys(options: GitOptions): Promise<GitKeys> {
  const { keyFile, username } = options;
  const readIfGiven = async (file: string | undefined, find: FindProblem): Promise<string | undefined> =>
    file === undefined ? undefined : readChecked(file, find);
  const password = await readIfGiven(options.passwordFile, findPasswordProblem);
  const entries = Object.entries({
    username,
    password: password?.trim(),
    'ca.crt': await readIfGiven(options.caFile, findCaProblem),
    'ssh-privatekey': await readIfGiven(options.sshKeyFile, findSshKeyProblem),
    known_hosts: await readIfGiven(options.knownHostsFile, findKnownHostsProblem),
  });
  return {
    ageKey: keyFile === undefined ? undefined : await readAgeKey(keyFile),
    login: Object.fromEntries(entries.flatMap(([key, text]) => (text === undefined ? [] : [[key, text]]))),
    signedBy: await Promise.all(options.signedBy.map((file) => readChecked(file, findSignerProblem))),
  };
}

async function readChecked(file: string, findProblem: FindProblem): Promise<string> {
  const text = (await readTextFile(file)).replaceAll('\r\n', '\n');
  const problem = text.length > maxKeyChars ? 'is larger than the limit of 256 KiB' : findProblem(text);
  if (problem !== undefined) throw new UsageError(`${file} ${problem}`);
  return text;
}

async function readAgeKey(file: string): Promise<string> {
  const identities = await parseAgeIdentities({ [file]: await readTextFile(file) });
  return [...identities.values()].map((identity) => `${identity}\n`).join('');
}

function findPasswordProblem(text: string): string | undefined {
  return /^.+$/.test(text.trim()) ? undefined : 'must have one line, with the password or token';
}

function findCaProblem(text: string): string | undefined {
  try {
    return new X509Certificate(text).raw.length > 0 ? undefined : 'is empty';
  } catch {
    return 'is not a PEM-encoded X.509 certificate';
  }
}

function findSshKeyProblem(text: string): string | undefined {
  const [, label, body = ''] = /-----BEGIN ([A-Z ]*)PRIVATE KEY-----([^]*)-----END /.exec(text) ?? [];
  if (label === undefined) return 'is not a private SSH key, as ssh-keygen writes it';
  // OpenSSH's format begins with its name, and then names the cipher.
  const isOpen =
    label === 'OPENSSH '
      ? Buffer.from(body, 'base64').toString('latin1').startsWith('openssh-key-v1\0\0\0\0\u0004none')
      : !text.includes('ENCRYPTED');
  return isOpen ? undefined : 'has a passphrase, which the cluster cannot enter; use a key without one';
}

function findKnownHostsProblem(text: string): string | undefined {
  return /^[^#\s].*[ \t](ssh|ecdsa|sk)-\S+[ \t]+AAAA/m.test(text)
    ? undefined
    : 'has no host key: expected lines as ssh-keyscan prints them';
}

function findSignerProblem(text: string): string | undefined {
  const isPublic = /^((ssh|ecdsa|sk)-\S+ \S.*\n?$|-----BEGIN PGP PUBLIC KEY BLOCK-----)/.test(text);
  return isPublic && !text.includes('PRIVATE KEY')
    ? undefined
    : 'is not one public key: expected an SSH key line, or an armored GnuPG block';
}
