import path from 'node:path';

import { buildBusyboxImage } from '../../../scripts/build-image.ts';
import type { BareHost } from './bare-host.ts';

/** Of hosts that have the package: the first founds it. */
export async function formCluster([first, ...others]: readonly BareHost[]): Promise<void> {
  if (first === undefined) return;
  const init = (host: BareHost, preseed: object) =>
    host.run('muster init --preseed -', { input: JSON.stringify(preseed) });
  await init(first, {
    config: { 'core.https_address': `${first.address}:8443` },
    cluster: { enabled: true, server_name: first.name },
  });
  for (const host of others) {
    const token = (await first.run(`musterd token ${host.name}`)).trim();
    await init(host, {
      cluster: { enabled: true, server_address: `${host.address}:8443`, cluster_token: token },
    });
  }
}

/** As the image `busybox`. */
export async function importBusybox(host: BareHost): Promise<void> {
  const file = path.join(host.directory, 'busybox.tar.xz');
  await buildBusyboxImage(file);
  await host.run(`muster image import ${await host.share(file)} --alias busybox`);
}

/** The processes of its containers, each with its number and when it started: the same text as long as none has ended. */
export function describeContainers(host: BareHost): Promise<string> {
  return host.run(`for pid in $(pgrep -x init); do cut -d ' ' -f 1,22 /proc/$pid/stat; done`);
}
