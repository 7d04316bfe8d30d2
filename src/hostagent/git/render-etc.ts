import { GitError, type GitRequest } from '../../api/cluster/git.ts';
import type { GitServer } from './find-server.ts';

/** Where the jail has the CAs of the host. */
export const hostAuthorities = '/ca-certificates.crt';

/** The whole /etc of the jail, by name of file. Secrets are in these, and in no argument, which everybody on the host can read. */
export function renderEtc(
  { spec: { signedBy = [] }, secret }: Pick<GitRequest, 'secret' | 'spec'>,
  { url, addresses }: GitServer,
  user: number,
): Readonly<Record<string, string>> {
  const isPgp = (key: string): boolean => key.startsWith('-----');
  return {
    passwd: `git:x:${user}:${user}::/disk:/bin/sh\n`,
    // No name server: a second answer could be another one than that which was judged.
    'nsswitch.conf': 'passwd: files\nhosts: files\n',
    'host.conf': 'multi on\n',
    hosts: addresses.map((address) => `${address} ${url.hostname}\n`).join(''),
    gitconfig: renderConfig(url, secret),
    // Goes before those of the repository: a file is what its bytes are.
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

/** What would let somebody else in, in each form that git is given it. */
export function listHidden(secret: GitRequest['secret']): readonly string[] {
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
sslCAInfo = ${secret['ca.crt'] === undefined ? hostAuthorities : '/etc/ca.crt'}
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
  // Without the last line break ssh calls a key invalid.
  return { identity: `${key.trim()}\n`, known_hosts: knownHosts };
}
