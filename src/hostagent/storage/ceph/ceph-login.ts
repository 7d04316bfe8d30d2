import { HostError, isHostError } from '../../exec/host-error.ts';
import type { PoolSettings } from '../driver.ts';

type Access = Pick<NonNullable<PoolSettings['ceph']>, 'configFile' | 'user'>;

/** Returns Ceph's configuration file and user. Keys stay in the member's own files, where Ceph's tools find them. */
export function readLogin({ configFile = '/etc/ceph/ceph.conf', user = 'admin' }: Access = {}) {
  return { configFile, user };
}

/** Rethrows a tool's error, with a clear message for the most common one: the member has no Ceph configuration file. */
export function rethrowCephAuthError(access: Access | undefined, error: unknown): never {
  if (
    !isHostError(error, 'CommandFailed') ||
    error.failed?.stderrTail.includes('unable to open config file') !== true
  )
    throw error;
  const { configFile, user } = readLogin(access);
  throw new HostError(
    error.code,
    `connecting to Ceph: this member cannot read ${configFile}; each member needs that file, and the keyring of client.${user}`,
    { failed: error.failed },
  );
}

/** Returns the login arguments, which all Ceph tools share. */
export function listLoginArgs(access: Access | undefined): readonly string[] {
  const { configFile, user } = readLogin(access);
  return ['--conf', configFile, '--id', user];
}
