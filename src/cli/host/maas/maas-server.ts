import { secrets } from '../../../api/builtin.ts';
import { decodeSecretText, encodeSecretText } from '../../../api/formats/secret-text.ts';
import { systemNamespace } from '../../../api/names.ts';
import type { ClusterApi } from '../../../runtime/cluster-api.ts';

export interface MaasServer {
  /** The server's base URL, such as `https://maas.example:5443/MAAS`. */
  readonly url: string;
  /** The MAAS API key, in the form `consumer:token:secret`. */
  readonly key: string;
}

/** An annotation on a Member: its host's name in MAAS, like LXD's maas.machine. */
export const maasMachineAnnotation = 'muster.dev/maas-machine';

const place = { namespace: systemNamespace, name: 'maas' };

/** As for the key, the error does not repeat the input, because the URL and the key are easily mixed up. */
export function findMaasUrlProblem(text: string): string | undefined {
  const url = URL.parse(text);
  const isPlain = url !== null && url.username + url.password + url.search + url.hash === '';
  return isPlain && ['http:', 'https:'].includes(url.protocol)
    ? undefined
    : 'the URL of a MAAS server looks like https://maas.example:5443/MAAS';
}

export function findMaasKeyProblem(key: string): string | undefined {
  return /^[\w-]+:[\w-]+:[\w-]+$/.test(key)
    ? undefined
    : 'a MAAS API key has three parts separated by colons; "maas apikey --username NAME" prints one';
}

export async function storeMaasServer(
  clusterApi: Pick<ClusterApi, 'apply'>,
  { url, key }: MaasServer,
  signal: AbortSignal,
): Promise<void> {
  const data = { url: encodeSecretText(url), key: encodeSecretText(key) };
  const secret = { apiVersion: 'v1', kind: 'Secret', metadata: place, data };
  await clusterApi.apply(secrets, secret, { fieldManager: 'muster', isForced: true }, signal);
}

export async function readMaasServer(
  clusterApi: Pick<ClusterApi, 'get'>,
  signal: AbortSignal,
): Promise<MaasServer | undefined> {
  const data = (await clusterApi.get(secrets, place, signal))?.data;
  return data && { url: decodeSecretText(data['url']), key: decodeSecretText(data['key']) };
}
