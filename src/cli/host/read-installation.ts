import { readFile } from 'node:fs/promises';
import { UsageError } from '../../base/usage-error.ts';

export interface InstallFlags {
  readonly package: readonly string[];
  readonly bundle?: string;
  readonly repository?: string;
  readonly repositoryKey?: string;
  readonly install: readonly string[];
  readonly preinstalled?: true;
}

export interface Download {
  readonly url: string;
  readonly sha256?: string;
}

/** How Muster is installed on a new host. */
export interface Installation {
  readonly repository?: { readonly url: string; readonly key: Buffer };
  readonly bundle?: Download;
  readonly files: readonly Download[];
  /** The package names for apt. */
  readonly names: readonly string[];
}

/** The possible first bytes of a public key packet (RFC 9580, 4.2). */
const publicKeyTags = [0x98, 0x99, 0x9a, 0xc6];
const maxKeyBytes = 32 * 1024;

export async function readInstallation(flags: InstallFlags): Promise<Installation> {
  const { bundle, repository, repositoryKey, install, preinstalled } = flags;
  if ([repository, bundle, flags.package[0], preinstalled].filter((way) => way !== undefined).length !== 1)
    throw new UsageError(
      'choose exactly one way to install Muster on the hosts: --repository, --package, --bundle or --preinstalled',
    );
  if ((repository === undefined) !== (repositoryKey === undefined))
    throw new UsageError('--repository URL and --repository-key FILE must be used together');
  const odd = install.find((name) => !/^[a-z0-9][\w.+~:=-]+$/.test(name));
  if (odd !== undefined) throw new UsageError(`--install "${odd}": write the name of one package`);
  const names = install.some((name) => name.startsWith('muster=')) ? install : ['muster', ...install];
  if (bundle !== undefined) return { bundle: readDownload(bundle, '--bundle'), files: [], names };
  if (repository === undefined || repositoryKey === undefined)
    return { files: flags.package.map((url) => readDownload(url, '--package')), names: install };
  const url = readUrl(repository, '--repository').href;
  return { repository: { url, key: await readKey(repositoryKey) }, files: [], names };
}

function readDownload(text: string, flag: string): Download {
  const url = readUrl(text, flag);
  const sha256 = /^#sha256=([0-9a-f]{64})$/.exec(url.hash)?.[1];
  // Require integrity: root installs the file, on a host that gets the cluster's keys.
  if (sha256 === undefined && (url.protocol === 'http:' || url.hash !== ''))
    throw new UsageError(
      `${flag}: append #sha256= and the file's SHA-256 to the URL; only https URLs may omit it`,
    );
  url.hash = '';
  return { url: url.href, ...(sha256 !== undefined && { sha256 }) };
}

function readUrl(text: string, flag: string): URL {
  const url = URL.parse(text);
  if (url === null || !['http:', 'https:'].includes(url.protocol))
    throw new UsageError(`${flag}: write a URL with http or https, which the hosts can reach`);
  if (url.username + url.password !== '')
    throw new UsageError(`${flag}: a password in the URL would appear in the log of each host`);
  return url;
}

async function readKey(file: string): Promise<Buffer> {
  const key = await readFile(file).catch((error: unknown) => {
    throw new UsageError(`cannot read --repository-key ${file}`, { cause: error });
  });
  const isPublic = isArmored(key) ? !key.includes('PRIVATE KEY') : publicKeyTags.includes(key[0] ?? 0);
  if (isPublic && key.length <= maxKeyBytes) return key;
  throw new UsageError(`--repository-key ${file}: it must be a public key, as "gpg --export" writes it`);
}

export function isArmored(key: Buffer): boolean {
  return key.toString().startsWith('-----BEGIN PGP PUBLIC KEY BLOCK-----');
}
