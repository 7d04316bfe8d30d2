import { readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { isNamespacedSysctl } from '../../../../api/instance/sysctl.ts';
import { quoteForShell } from '../../../../base/quote-for-shell.ts';
import { replaceFile } from '../../../../base/replace-file.ts';
import type { KernelSpec } from '../../driver.ts';
import type { InstanceHost } from '../../instance-host.ts';
import { hotplugStderrFile } from '../lxc-tools.ts';
import { plugProgram } from '../plug-devices.ts';
import { pathBesideContainerDir } from './path-beside-container-dir.ts';

/** The seccomp rules that send calls to `native/muster-plug/intercept.c`: character devices, and one-byte values. */
const notifyRules = {
  mknod: [
    'mknod notify [1,8192,SCMP_CMP_MASKED_EQ,61440]',
    'mknodat notify [2,8192,SCMP_CMP_MASKED_EQ,61440]',
  ],
  setxattr: ['setxattr notify [3,1,SCMP_CMP_EQ]', 'lsetxattr notify [3,1,SCMP_CMP_EQ]'],
} as const;

/** What the container's configuration needs for its sysctls and intercepted system calls. */
export interface SysctlAndSeccompPaths {
  /** A program for liblxc to run at each boot, after the devices are attached. */
  readonly hook?: string;
  readonly interception?: { readonly profile: string; readonly socket: string };
}

/** Writes the hook and the seccomp profile into the container's directory. */
export async function prepareSysctlsAndSeccomp(
  directory: string,
  { intercepted, sysctl = {} }: KernelSpec,
  { seccompProfile }: Pick<InstanceHost, 'seccompProfile'>,
): Promise<SysctlAndSeccompPaths> {
  const hook = join(directory, 'set-up-kernel');
  const profile = join(directory, 'seccomp');
  const socket = pathBesideContainerDir(directory);
  const calls = [
    ...Object.entries(sysctl)
      .filter(([name]) => isNamespacedSysctl(name))
      .map((words) => formatCall('sysctl', words)),
    ...(intercepted === undefined ? [] : [formatCall('intercept', [socket])]),
  ];
  if (calls.length === 0) return {};
  const head = ['#!/bin/sh', `exec 2>>${quoteForShell(join(directory, hotplugStderrFile))}`, 'set -e'];
  await replaceFile(hook, [...head, ...calls, ''].join('\n'), 0o700);
  if (intercepted === undefined) return { hook };
  const usual = seccompProfile === undefined ? '2\ndenylist' : await readFile(seccompProfile, 'utf8');
  const rules = intercepted.flatMap((call) => notifyRules[call]);
  await replaceFile(profile, [usual.trimEnd(), '[all]', ...rules, ''].join('\n'));
  return { hook, interception: { profile, socket } };
}

export function removeInterceptionSocket(directory: string): Promise<void> {
  return rm(pathBesideContainerDir(directory), { force: true });
}

function formatCall(verb: string, words: readonly string[]): string {
  return [quoteForShell(plugProgram), verb, '"$LXC_PID"', ...words.map(quoteForShell)].join(' ');
}
