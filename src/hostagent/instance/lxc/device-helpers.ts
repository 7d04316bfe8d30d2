import { readFile } from 'node:fs/promises';
import type { Attachment, Attachments } from '../../device/driver.ts';
import { helperLockFileOf } from './plug-devices.ts';

export interface ProxyProcess {
  /** The device's ID. */
  readonly id: string;
  /** 0 if the process exited cleanly and removed its PID file. */
  readonly pid: number;
}

/** The processes that were last started for a container's proxies, TPMs and file systems. `directory` is the container's own. */
export async function listDeviceHelperProcesses(
  attachments: Attachments,
  directory: string,
): Promise<readonly ProxyProcess[]> {
  const looks = Object.values(attachments)
    .flat()
    .map(async (attachment): Promise<readonly ProxyProcess[]> => {
      const id = findServedId(attachment);
      if (id === undefined) return [];
      const pid = Number(await readFile(helperLockFileOf({ id }, directory), 'utf8').catch(() => ''));
      // Earlier releases did not record a proxy's PID.
      return pid > 0 || attachment.kind === 'directory' ? [{ id, pid }] : [];
    });
  return (await Promise.all(looks)).flat();
}

function findServedId(attachment: Attachment): string | undefined {
  if (attachment.kind === 'directory') return attachment.server?.id;
  return attachment.kind === 'proxy' || attachment.kind === 'tpm' ? attachment.id : undefined;
}

/** Returns the helpers whose process has exited while the container still runs. */
export async function findExitedDeviceHelpers(
  attachments: Attachments,
  directory: string,
): Promise<readonly ProxyProcess[]> {
  const looks = (await listDeviceHelperProcesses(attachments, directory)).map(async (proxy) => {
    const command = await readFile(`/proc/${proxy.pid}/cmdline`, 'utf8').catch(() => '');
    // The PID may have been reused.
    return command.includes(helperLockFileOf(proxy, directory)) ? undefined : proxy;
  });
  return (await Promise.all(looks)).filter((ended) => ended !== undefined);
}
