import { acmeSettings } from '../api/cluster/acme.ts';
import { clusterSettings } from '../api/defaults.ts';
import type { Cluster } from '../api/generated/cluster.ts';
import { suggestValidValues } from '../base/suggest-valid-values.ts';
import { clientSecretKey, clusterKeys, refuseClientSecret } from './key-tables.ts';
import { proxyKeys } from './proxy-keys.ts';
import { patchConfig, readSetting, type ConfigRules } from './translate-config.ts';

export const settingRules: ConfigRules = {
  keys: clusterKeys.keys,
  musterOnly: /^acme\.(dns|http)\./,
  explain(key) {
    refuseClientSecret(key);
    const known = [...Object.keys(clusterKeys.keys), ...proxyKeys.keys(), 'core.trust_password'];
    return `the cluster has no setting "${key}"; ${suggestValidValues(key, known)}`;
  },
};

/** The keys of `/1.0` in LXD's API. In a preseed, `core.https_address` is the address of the member instead. */
export const clusterRules: ConfigRules = {
  ...settingRules,
  keys: {
    ...settingRules.keys,
    // Any address enables LXD's API on every member's HTTPS port. The address itself is not a cluster-wide setting.
    'core.https_address': {
      path: ['lxdAPI', 'https'],
      read: (value) => (/^[\w.:[\]-]+$/.test(value) ? true : undefined),
      expects: 'an address',
      format: (isOn) => (isOn === true ? '[::]' : ''),
    },
  },
};

/** Whether an argument in the position of a member's name is a cluster-wide key instead. */
export function isClusterSetting(word: string): boolean {
  return (
    /^(acme\.|cluster\.|core\.proxy_|images\.)/.test(word) || word === clientSecretKey || word.includes('=')
  );
}

/** Returns the value of one of LXD's cluster-wide keys, or its default if it is unset. */
export function readClusterSetting(cluster: Cluster | undefined, key: string): string {
  const field = proxyKeys.get(key);
  if (field !== undefined) return String(cluster?.spec?.proxy?.[field] ?? '');
  const { path } = readSetting(settingRules, [key, undefined]);
  const settings: Readonly<Record<string, boolean | number | string | readonly string[] | undefined>> =
    path[0] === 'acme' ? { ...acmeSettings(cluster) } : clusterSettings(cluster);
  return String(settings[path.at(-1) ?? ''] ?? '');
}

/** Returns a merge patch of the spec that sets the keys. An undefined value restores the default. Skips the proxy keys. */
export function clusterChangeFor(values: ReadonlyMap<string, string | undefined>): object {
  return patchConfig(
    settingRules,
    [...values].filter(([key]) => !proxyKeys.has(key)),
  );
}
