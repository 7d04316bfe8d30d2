import assert from 'node:assert/strict';
import path from 'node:path';

import { runCommand } from '../../../scripts/lab/run-command.ts';
import { root } from '../../../scripts/root.ts';

// What debhelper puts into the postinst of a package with a service.
const postinst = `
  printf '[Service]\\nExecStart=/bin/true\\n[Install]\\nWantedBy=multi-user.target\\n' >/etc/systemd/system/$0.service
  DPKG_MAINTSCRIPT_PACKAGE=$0 deb-systemd-helper enable $0.service
  [ -x /usr/sbin/policy-rc.d ] && ! /usr/sbin/policy-rc.d $0 start || echo "started $0"
  exit $1`;
const privateHost = `
  mount -t tmpfs run /run
  for directory in /etc /usr/sbin /var/lib/systemd; do
    mkdir -p /run/upper$directory /run/work$directory
    mount -t overlay -o lowerdir=$directory,upperdir=/run/upper$directory,workdir=/run/work$directory own $directory
  done
  rm -f /usr/sbin/policy-rc.d`;

describe('scripts/without-services', () => {
  for (const [name, policy, exitCode] of [
    ['starts and enables no service, and leaves the other services alone', '', 0],
    ["does so too if the installation fails, and restores the host's own policy", 'exit 0', 3],
  ] as const)
    it(name, async () => {
      const script = `${privateHost}
        [ -z "$2" ] || { printf %s "$2" >/usr/sbin/policy-rc.d; chmod +x /usr/sbin/policy-rc.d; }
        sh -c "$1" probe-own 0
        sh "$0" sh -c "$1" probe-test ${exitCode} || [ $? = ${exitCode} ]
        ls /etc/systemd/system/multi-user.target.wants | grep probe-
        cat /usr/sbin/policy-rc.d* || true`;
      const args = [path.join(root, 'scripts/without-services'), postinst, policy];
      assert.equal(
        await runCommand('unshare', ['--mount', 'sh', '-ec', script, ...args]),
        `started probe-own\nprobe-own.service\n${policy}`,
      );
    });
});
