import { UsageError } from '../../../base/usage-error.ts';
import type { MapFieldReader } from '../../../documents/fields.ts';

/** The repository of a new cluster. Keys are named by their files, so that no command line or preseed holds one. */
export interface GitOptions {
  readonly url: string;
  readonly path?: string | undefined;
  readonly branch?: string | undefined;
  readonly keyFile?: string | undefined;
  readonly sshKeyFile?: string | undefined;
  readonly knownHostsFile?: string | undefined;
  readonly username?: string | undefined;
  readonly passwordFile?: string | undefined;
  readonly caFile?: string | undefined;
  readonly signedBy: readonly string[];
}

/** Each option as a flag: `keyFile` is `--git-key-file`. */
export type GitFlags = { readonly [Key in keyof GitOptions as `git${Capitalize<Key>}`]?: GitOptions[Key] };

/** Returns undefined if no repository is given. */
export function readGitFlags(flags: GitFlags): GitOptions | undefined {
  const { gitUrl: url, gitSignedBy: signedBy = [] } = flags;
  const optional = {
    path: flags.gitPath,
    branch: flags.gitBranch,
    keyFile: flags.gitKeyFile,
    sshKeyFile: flags.gitSshKeyFile,
    knownHostsFile: flags.gitKnownHostsFile,
    username: flags.gitUsername,
    passwordFile: flags.gitPasswordFile,
    caFile: flags.gitCaFile,
  };
  if (url !== undefined) return { url, signedBy, ...optional };
  if (signedBy.length > 0 || Object.values(optional).some((value) => value !== undefined))
    throw new UsageError('the flags --git-… describe a repository, so they need --git-url');
  return undefined;
}

/** Reads the section `git` of a preseed. */
export function parseGitSection(fields: MapFieldReader): GitOptions {
  const optional = {
    path: fields.text('path'),
    branch: fields.text('branch'),
    keyFile: fields.text('key_file'),
    sshKeyFile: fields.text('ssh_key_file'),
    knownHostsFile: fields.text('known_hosts_file'),
    username: fields.text('username'),
    passwordFile: fields.text('password_file'),
    caFile: fields.text('ca_file'),
    signedBy: fields.textList('signed_by'),
  };
  const url = fields.requireText('url');
  fields.finish();
  return { url, ...optional };
}
