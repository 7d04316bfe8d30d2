import { secrets } from '../../api/builtin.ts';
import { decodeSecretText } from '../../api/formats/secret-text.ts';
import { clusters } from '../../api/generated/resources.ts';
import { clusterName, systemNamespace } from '../../api/names.ts';
import { viewStore } from '../../apiserver/admission/store-view.ts';
import type { ProxyCredentials, ProxySettings } from '../../base/net/outbound/choose-proxy.ts';
import type { StoreReader } from '../../consensus/store/store.ts';

/** Reads from this member's copy of the store, so it needs neither a watch nor a leader. */
export function readProxySettings(store: StoreReader): ProxySettings {
  const proxy = viewStore(store).get(clusters, { name: clusterName })?.spec?.proxy;
  if (proxy === undefined) return {};
  const { http, https, ignoreHosts, credentialsSecretName: name } = proxy;
  const settings = { http, https, ignoreHosts };
  return name === undefined ? settings : { ...settings, readCredentials: () => readCredentials(store, name) };
}

function readCredentials(store: StoreReader, name: string): ProxyCredentials {
  const secret = viewStore(store).get(secrets, { namespace: systemNamespace, name });
  const { username, password } = secret?.data ?? {};
  if (username === undefined || password === undefined) {
    const problem = secret === undefined ? 'does not exist' : 'needs the keys username and password';
    throw new Error(`the Secret ${name} in ${systemNamespace} (spec.proxy.credentialsSecretName) ${problem}`);
  }
  return { username: decodeSecretText(username), password: decodeSecretText(password) };
}
