import { isAccessible } from '../../base/is-accessible.ts';
import { sanitizeAndTruncateLine } from '../../base/sanitize-line.ts';
import type { CommandRunner } from '../exec/command.ts';
import { readText } from '../exec/read-text.ts';
import type { UpdateRun } from './plan-update.ts';

/** This host's package manager and power control. No command comes from the API. */
export interface PackageAndPowerControl {
  /** Whether this process is the packaged service. The other methods are called only if it is. */
  isPackagedService(signal: AbortSignal): Promise<boolean>;
  readBootId(): Promise<string>;
  observeUpdate(signal: AbortSignal): Promise<UpdateRun>;
  beginUpdate(signal: AbortSignal): Promise<void>;
  reboot(signal: AbortSignal): Promise<void>;
}

const unit = 'muster-update.service';
const apt =
  'apt-get --yes -o DPkg::Lock::Timeout=600 -o Dpkg::Options::=--force-confdef -o Dpkg::Options::=--force-confold';
// "upgrade" removes no package, and with this flag still installs new kernels. dpkg first finishes an interrupted run.
const script = `${apt} update --error-on=any && { dpkg --force-confdef --force-confold --configure --pending; ${apt} upgrade --with-new-pkgs; }`;

export function createPackageAndPowerControl(commands: CommandRunner): PackageAndPowerControl {
  const run = (signal: AbortSignal, program: string, ...args: readonly string[]) =>
    commands.run({ program, args }, signal);
  const show = async (name: string, property: string, signal: AbortSignal) =>
    (await run(signal, 'systemctl', 'show', '--value', `--property=${property}`, name)).trim();
  return {
    async isPackagedService(signal) {
      if (
        !(await isAccessible('/run/systemd/system')) ||
        !(await isAccessible('/var/lib/dpkg/info/muster.list'))
      )
        return false;
      return (await show('muster.service', 'MainPID', signal)) === String(process.pid);
    },
    readBootId: async () => (await readText('/proc/sys/kernel/random/boot_id')).trim(),
    async observeUpdate(signal) {
      const state = await show(unit, 'SubState', signal);
      if (state === 'exited') return { state: 'Succeeded' };
      if (state !== 'failed') return { state: state === 'dead' ? 'Absent' : 'Running' };
      const own = `_SYSTEMD_INVOCATION_ID=${await show(unit, 'InvocationID', signal)}`;
      const log = await run(signal, 'journalctl', '--output=cat', '--lines=200', own).catch(() => '');
      return { state: 'Failed', message: describeFailure(log) };
    },
    async beginUpdate(signal) {
      // The previous unit is kept until now, so that its result can be read.
      for (const verb of ['stop', 'reset-failed'])
        await run(signal, 'systemctl', verb, unit).catch(() => undefined);
      // A separate unit, because upgrading Muster's package restarts musterd, which must not kill dpkg.
      const flags = [
        `--unit=${unit}`,
        '--description=Update of the packages for Muster',
        '--remain-after-exit',
      ];
      await run(
        signal,
        'systemd-run',
        ...flags,
        '--setenv=DEBIAN_FRONTEND=noninteractive',
        '/bin/sh',
        '-c',
        script,
      );
    },
    async reboot(signal) {
      await run(signal, 'systemctl', 'reboot', '--no-block');
    },
  };
}

/** Returns the first error, without any credentials in a repository's URL. */
export function describeFailure(log: string): string {
  const line = /^(?:E: |dpkg: error ).*/m.exec(log)?.[0].replaceAll(/\/\/[^/\s]*@/g, '//') ?? 'apt failed';
  return `${sanitizeAndTruncateLine(line, 300).replace(/[:.]$/, '')}; see "journalctl -u muster-update" on that host`;
}
