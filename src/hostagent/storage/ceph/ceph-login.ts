import type { PoolSettings } from '../driver.ts';

type Access = Pick<NonNullable<PoolSettings['ceph']>, 'configFile' | 'user'>;

/** Keys stay in the member's own files, where Ceph's tools find them. */
export function readLogin({ configFile = '/etc/ceph/ceph.conf', user = 'admin' }: Access = {}) {
  return { configFile, user };
}

/** As each of those tools takes it. */
export function listLoginArgs(access: Access | undefined): readonly string[] {
  const { configFile, user } = readLogin(access);
  return ['--conf', configFile, '--id', user];
}
