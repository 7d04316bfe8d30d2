import { GitError, type GitRequest } from '../../api/cluster/git.ts';
import type { GitServer } from './find-server.ts';

/** The path of the host's CA bundle in the jail. */
export const hostCaBundlePath = '/ca-certificates.crt';

/**
 * Returns the jail's /etc, by file name. Secrets go in these files, never in arguments, which every user of the
 * host can read.
 */
export function renderEtc(
  { spec: { signedBy = [] }, secret }: Pick<GitRequest, 'secret' | 'spec'>,
  { url, addresses }: GitServer,
  user: number,
): Readonly<Record<string, string>> {
  const isPgp = (key: string): boolean => key.startsWith('-----');
  return {
    passwd: `git:x:${user}:${user}::/disk:/bin/sh\n`,
    // No DNS: a second lookup could return another address than the one that was validated.
    'nsswitch.conf': 'passwd: files\nhosts: files\n',
    'host.conf': 'multi on\n',
    hosts: addresses.map((address) => `${address} ${url.hostname}\n`).join(''),
    gitconfig: renderConfig(url, secret),
    // Overrides the repository's attributes, so that files are checked out byte for byte.
    attributes: '* -text -ident -filter -working-tree-encoding\n',
    'ca.crt': secret['ca.crt'] ?? '',
    'signers.asc': signedBy.filter(isPgp).join('\n'),
    signers: signedBy
      .filter((key) => !isPgp(key))
      .map((key) => `signer ${key.trim()}\n`)
      .join(''),
    ...(url.protocol === 'ssh:' ? renderSsh(secret) : {}),
  };
}

/** Returns the credentials to redact from messages, in every encoding that git receives them in. */
export function listCredentialsToRedact(secret: GitRequest['secret']): readonly string[] {
  const password = secret['password']?.trim() ?? '';
  return password === '' ? [] : [encodeLogin(secret), password];
}

function encodeLogin({ username = 'git', password = '' }: Partial<GitRequest['secret']>): string {
  return Buffer.from(`${username.trim()}:${password.trim()}`).toString('base64');
}

const sshOptions = [
  ...[
    'BatchMode=yes',
    'ConnectTimeout=15',
    'StrictHostKeyChecking=yes',
    'UpdateHostKeys=no',
    'LogLevel=ERROR',
  ],
  ...['UserKnownHostsFile=/etc/known_hosts', 'IdentitiesOnly=yes', 'IdentityFile=/etc/identity'],
];

function renderConfig(url: URL, secret: GitRequest['secret']): string {
  return `[protocol]
allow = never
[protocol "${url.protocol.slice(0, -1)}"]
allow = always
[core]
hooksPath = /dev/null
sshCommand = ssh ${sshOptions.map((option) => `-o ${option}`).join(' ')}
[ssh]
variant = ssh
[http]
followRedirects = false
lowSpeedLimit = 100
lowSpeedTime = 30
sslCAPath = /etc
sslCAInfo = ${secret['ca.crt'] === undefined ? hostCaBundlePath : '/etc/ca.crt'}
${secret['password'] === undefined ? '' : `extraHeader = Authorization: Basic ${encodeLogin(secret)}`}
[fetch]
fsckObjects = true
# All stays in one file, whose size has a limit.
unpackLimit = 1
[pack]
threads = 1
[maintenance]
auto = false
[gpg "ssh"]
allowedSignersFile = /etc/signers
[gpg "x509"]
program = false
`;
}

function renderSsh(secret: GitRequest['secret']): Readonly<Record<string, string>> {
  const { 'ssh-privatekey': key, known_hosts: knownHosts } = secret;
  if (key === undefined || knownHosts === undefined) {
    throw new GitError(
      'Misconfigured',
      'for ssh://, spec.secretName must name a Secret with ssh-privatekey and known_hosts',
    );
  }
  // ssh rejects a key without a final newline.
  return { identity: `${key.trim()}\n`, known_hosts: knownHosts };
}
