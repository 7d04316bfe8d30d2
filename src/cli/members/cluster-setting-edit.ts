import { acmeSettings } from '../../api/cluster/acme.ts';
import { clusterSettings } from '../../api/defaults.ts';
import type { Cluster } from '../../api/generated/cluster.ts';
import { clientSecretKey, clusterKeys, refuseClientSecret, setByPath } from '../../lxd/key-tables.ts';
import { proxyKeys } from '../../lxd/proxy-keys.ts';
import { UsageError } from '../usage-error.ts';
import { nameKnown } from '../../base/name-known.ts';

/** Whether a word, where a member could be named, is a setting of the whole cluster instead. */
export function isClusterSetting(word: string): boolean {
  return (
    /^(acme\.|cluster\.|core\.proxy_|images\.)/.test(word) || word === clientSecretKey || word.includes('=')
  );
}

/** The value of one of LXD's cluster-wide keys; its default where nobody has set it. */
export function readClusterSetting(cluster: Cluster | undefined, key: string): string {
  const field = proxyKeys.get(key);
  if (field !== undefined) return String(cluster?.spec?.proxy?.[field] ?? '');
  const { path } = ruleOf(key);
  const settings: Readonly<Record<string, boolean | number | string | readonly string[] | undefined>> =
    path[0] === 'acme' ? { ...acmeSettings(cluster) } : clusterSettings(cluster);
  return String(settings[path.at(-1) ?? ''] ?? '');
}

/** What has to change in the spec for the keys to have the values; undefined gives a key its default. Skips the proxy keys. */
export function clusterChangeFor(values: ReadonlyMap<string, string | undefined>): object {
  const change = {};
  for (const [key, text] of values) {
    if (proxyKeys.has(key)) continue;
    const { path, read, expects } = ruleOf(key);
    const value = text === undefined ? null : read(text);
    if (value === undefined) throw new UsageError(`${key}: "${text}" is not ${expects}`);
    setByPath(change, path, value);
  }
  return change;
}

function ruleOf(key: string): (typeof clusterKeys.keys)[string] {
  const rule = clusterKeys.keys[key];
  if (rule !== undefined) return rule;
  refuseClientSecret(key);
  const known = [...Object.keys(clusterKeys.keys), ...proxyKeys.keys(), 'core.trust_password'];
  throw new UsageError(`the cluster has no setting "${key}"; ${nameKnown(key, known)}`);
}
