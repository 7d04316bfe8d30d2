import { runOnStack } from '../../../scripts/lab/debian-layers.ts';
import { ensureHostLayers } from '../bare-hosts/host-layers.ts';
import { buildOnce } from './stock-images.ts';

// Debian 12's autopkgtest waits for a runlevel, which Debian 13's systemd no longer records.
const script = `
echo '{"architecture": "x86_64", "creation_date": 1700000000}' >metadata.yaml
printf '#!/bin/sh\\nsystemctl is-active --quiet multi-user.target && echo N 5\\n' >/usr/local/sbin/runlevel
chmod +x /usr/local/sbin/runlevel
useradd --create-home tester
rm -rf /var/lib/apt/lists/* /usr/share/doc /usr/share/man /usr/share/locale/*/
: >/etc/machine-id
tar -cf out --numeric-owner --one-file-system --exclude='./dev/*' --transform='s,^[.],rootfs,S' metadata.yaml -C / .
`;

/** A unified tarball of Debian with systemd and the user `tester`. It needs no download, because the setup has installed its layers. */
export function provideTestbedImage(): Promise<string> {
  return buildOnce('testbed', script, 'tar', async (work) => {
    await runOnStack(await ensureHostLayers('trixie', 'nothing'), script, { shared: work });
  });
}
