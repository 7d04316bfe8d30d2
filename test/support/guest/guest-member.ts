import { quoteForShell } from '../../../src/base/quote-for-shell.ts';
import type { GuestHost } from './guest-host.ts';

const dataDir = '/tmp/member';

/** Starts a real member in the guest before the first case, with the image `busybox`. `muster` takes a shell line. */
export function useGuestMember({ image, run }: GuestHost) {
  const muster = (line: string): string =>
    run(`KUBECONFIG=${dataDir}/admin.kubeconfig /mnt/build/bin/muster ${line}`);
  before(() => {
    run(`modprobe -a loop dm-mod veth bridge
      /mnt/build/bin/musterd init --data-dir ${dataDir} --name n1 --address 127.0.0.1:8443 --manifests /mnt/manifests/default >/tmp/log 2>&1 &
      timeout 300 sh -c 'until [ -d ${dataDir}/pools/local ]; do sleep 2; done' || { cat /tmp/log >&2; exit 1; }`);
    muster(`image import ${image.path} --alias busybox`);
  });
  const runWords = (words: readonly string[]): string =>
    muster(`${words.map(quoteForShell).join(' ')} </dev/null`);
  return { dataDir, muster, runWords };
}
