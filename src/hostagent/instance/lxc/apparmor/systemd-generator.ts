import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { replaceFile } from '../../../../base/replace-file.ts';
import type { Attachments } from '../../../device/driver.ts';

const target = '/dev/.muster-generators';

/**
 * The environment for the init of a container whose mounts AppArmor restricts. The trailing colon keeps systemd's default
 * directories in the search path.
 */
export const generatorEnvironment = { SYSTEMD_GENERATOR_PATH: `${target}:` };

/** Each of these settings makes systemd bind-mount the root directory. Grouped by the systemd version that introduced them. */
const overrides: readonly (readonly [version: number, ...settings: string[]])[] = [
  [244, 'PrivateDevices=no', 'PrivateMounts=no', 'PrivateTmp=no', 'ProtectHome=no', 'ProtectSystem=no'],
  [244, 'ProtectControlGroups=no', 'ProtectKernelLogs=no', 'ProtectKernelModules=no'],
  [244, 'ProtectKernelTunables=no', 'InaccessiblePaths=', 'ReadOnlyPaths=', 'ReadWritePaths='],
  [247, 'ProcSubset=all', 'ProtectProc=default'],
  [248, 'ExecPaths=', 'NoExecPaths=', 'PrivateIPC=no'],
  // Credentials are remounted with nosymfollow, which the profile does not allow.
  [254, 'ImportCredential='],
];

const generator = `#!/bin/sh
# Written by Muster. AppArmor denies a privileged container the mounts that sandboxed services need, so they would fail to start.
# shellcheck disable=SC2046 # the version is the second word
set -- "$1" $(systemctl --version)
version=\${3%%[!0-9]*}
mkdir -p "$1/service.d" "$1/mount.d"
# AppArmor cannot see the file system type in the kernel's new mount API, and denies such mounts.
printf '[Mount]\\nEnvironment=LIBMOUNT_FORCE_MOUNT2=always\\n' >"$1/mount.d/zz-muster.conf"
exec >"$1/service.d/zz-muster.conf"
printf '[Service]\\nEnvironment=LIBMOUNT_FORCE_MOUNT2=always\\n'
${overrides.map(([version, ...settings]) => `[ "$version" -lt ${version} ] || printf '%s\\n' ${settings.join(' ')}`).join('\n')}
`;

/** Writes a systemd generator beside the container, and returns its mount. The container's disk stays unchanged. */
export async function writeSystemdGenerator(directory: string): Promise<Attachments> {
  const base = join(directory, 'generators');
  await mkdir(base, { recursive: true });
  await replaceFile(join(base, 'muster-apparmor-generator'), generator, 0o755);
  return {
    generators: [{ kind: 'directory', base, source: '.', target, isReadOnly: true, isShifted: false }],
  };
}
