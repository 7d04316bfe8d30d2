import { chown, mkdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { isNamespacedSysctl } from '../../../api/instance/sysctl.ts';
import { isAccessible } from '../../../base/is-accessible.ts';
import { isLxcfsRunning } from '../../../base/lxcfs.ts';
import { replaceFile } from '../../../base/replace-file.ts';
import { systemCodeOf } from '../../../base/system-code-of.ts';
import { hasDiskIoLimits } from '../backend/limits-to-cgroup-settings.ts';
import type { MemberCgroup } from '../../cgroup/member-cgroup.ts';
import type { Attachments } from '../../device/driver.ts';
import type { CommandRunner } from '../../exec/command.ts';
import { HostError } from '../../exec/host-error.ts';
import { seedDirectory } from '../backend/build-cloud-seed.ts';
import { SecretFilesTmpfs, withSeedInputs } from '../backend/secret-files-tmpfs.ts';
import type { CloudSeed, RuntimeSpec, InstanceStep, KernelSpec } from '../driver.ts';
import type { InstanceHost } from '../instance-host.ts';
import type { Confinement } from './apparmor/confinement.ts';
import { restrictsMounts } from './apparmor/profiles.ts';
import { generatorEnvironment, writeSystemdGenerator } from './apparmor/systemd-generator.ts';
import type { LaunchConfig } from './application/plan-launch.ts';
import { findLaunchConfig, writeLauncherFiles } from './application/prepare-launch.ts';
import { listDefaultDevices } from './default-devices.ts';
import { findDisks } from './find-disks.ts';
import { prepareGuestSocket } from './guest-socket/guest-files.ts';
import { checkFileDirectory, prepareInputFiles } from './input-files.ts';
import { findRootId, listIdRanges } from './kernel/container-ids.ts';
import type { DiskIds } from './kernel/disk-ids.ts';
import { hasDeviceRules } from './kernel/has-device-rules.ts';
import { prepareSysctlsAndSeccomp } from './kernel/prepare-sysctls-and-seccomp.ts';
import { prepareRootMount } from './kernel/root-mount.ts';
import { formatRawLines, buildLxcConfig, type LxcConfigPaths } from './lxc-config.ts';
import type { LxcStart } from './lxc-state.ts';
import type { LxcTools } from './lxc-tools.ts';
import { bootScriptFile, type RunningContainers } from './running-containers.ts';

export interface PrepareBootDeps {
  readonly commands: CommandRunner;
  readonly host: InstanceHost;
  readonly directory: string;
  readonly lxcfsDirectory: string;
  readonly cgroup: MemberCgroup;
  readonly running: RunningContainers;
  readonly confinement: Confinement;
  readonly tools: LxcTools;
}

export type StartStep = Extract<InstanceStep, { action: 'start' }>;

/** Writes everything that liblxc needs to boot a container: its configuration, its boot script, and the files mounted in it. */
export async function prepareBoot(
  { commands, host, cgroup, running, confinement, lxcfsDirectory, ...deps }: PrepareBootDeps,
  spec: RuntimeSpec,
  { attachments, cloudSeed, ids, storedAs }: DiskIds & StartStep,
  signal: AbortSignal,
): Promise<Pick<LxcStart, 'attachments' | 'surroundings'>> {
  const directory = join(deps.directory, spec.name);
  // liblxc could not even report the state of a container whose configuration it rejects.
  if (spec.rawLxc !== undefined) await deps.tools.check(spec.name, formatRawLines(spec), signal);
  await prepareHost(commands, spec, signal);
  const [kernel, rootMount, launch, hasLxcfs, appArmorLabel, disks] = await Promise.all([
    prepareSysctlsAndSeccomp(directory, spec, host),
    spec.isPrivileged === true
      ? undefined
      : prepareRootMount(directory, spec, { ids, storedAs }, hasDeviceRules(spec)),
    findLaunchConfig(commands, spec, signal),
    isLxcfsRunning(lxcfsDirectory, (program, args, timeoutMs) =>
      commands.run({ program, args, timeoutMs }, signal),
    ),
    confinement.prepare(spec, signal),
    hasDiskIoLimits(spec.limits) ? findDisks(commands, spec.rootfs, signal) : undefined,
  ]);
  const needsGenerator = appArmorLabel !== undefined && restrictsMounts(spec) && launch === undefined;
  const environment = { ...(needsGenerator && generatorEnvironment), ...spec.environment };
  const config = buildLxcConfig({ ...spec, environment }, host, {
    directory,
    plugDevices: join(directory, bootScriptFile),
    cgroup: cgroup.of(spec.name),
    attachments,
    kernel,
    rootMount,
    launch,
    disks,
    ids,
    appArmorLabel,
    lxcfs: hasLxcfs ? lxcfsDirectory : undefined,
  });
  await replaceFile(join(directory, 'config'), config);
  const all = {
    ...attachments,
    ...listDefaultDevices(attachments),
    ...(await writeBootFiles(directory, spec, {
      attachments,
      seed: cloudSeed ?? spec.cloudInit,
      ids,
      launch,
    })),
    ...(needsGenerator && (await writeSystemdGenerator(directory))),
  };
  await running.writeBootScript(spec.name, all);
  const surroundings = launch && { environment: launch.environment, directory: launch.directory };
  return { attachments: all, ...(surroundings && { surroundings }) };
}

interface BootFiles extends Pick<LxcConfigPaths, 'attachments' | 'ids'> {
  readonly seed: CloudSeed | undefined;
  readonly launch: LaunchConfig | undefined;
}

/** Writes the files that can have values of Secrets, on the tmpfs if the container has inputs, and returns their mounts. */
async function writeBootFiles(
  directory: string,
  spec: RuntimeSpec,
  { attachments, ids, launch, seed: given }: BootFiles,
): Promise<Attachments> {
  const root = findRootId(ids, spec.hostIds);
  const store = new SecretFilesTmpfs(directory);
  const inputs = await store.read();
  const home = inputs === undefined ? directory : store.directory;
  const seed = given && withSeedInputs(given, inputs?.seed);
  const environment = { ...launch?.environment, ...inputs?.environment };
  const targets = Object.values(attachments)
    .flat()
    .flatMap((one) => ('target' in one ? [one.target] : []));
  const hasRun = targets.includes('/run');
  const mounts = { paths: spec.fileDirectories ?? [], ranges: listIdRanges(ids, spec.hostIds) };
  await Promise.all(mounts.paths.map((path) => checkFileDirectory(spec.rootfs, path, targets)));
  return {
    ...(await writeCloudSeed(home, seed, root)),
    ...(spec.hasGuestSocket && (await prepareGuestSocket(directory, home, seed ?? {}, root))),
    ...(launch && (await writeLauncherFiles(home, { ...launch, environment }, spec, root))),
    ...(inputs && (await prepareInputFiles(store, inputs, mounts, launch === undefined && !hasRun))),
  };
}

/**
 * Writes the files beside the container, and returns their read-only mount. User data stays off the container's disk, and so out
 * of the images that are published from it.
 */
async function writeCloudSeed(
  directory: string,
  files: CloudSeed | undefined,
  owner: number,
): Promise<Attachments> {
  const base = join(directory, 'seed');
  await rm(base, { recursive: true, force: true });
  if (files === undefined) return {};
  if (Object.keys(files).length === 0) return { seed: [] };
  await mkdir(base, { mode: 0o700 });
  for (const [name, text] of Object.entries(files)) {
    const path = join(base, name);
    await writeFile(path, text, { mode: 0o600 });
    await chown(path, owner, owner);
  }
  await chown(base, owner, owner);
  return {
    seed: [
      { kind: 'directory', base, source: '.', target: seedDirectory, isReadOnly: true, isShifted: false },
    ],
  };
}

/** Loads a container's kernel modules, and then sets its host-wide sysctls. Neither is undone when it stops. */
async function prepareHost(
  commands: CommandRunner,
  { kernelModules = [], sysctl = {} }: KernelSpec,
  signal: AbortSignal,
): Promise<void> {
  for (const name of kernelModules) await loadRequestedModule(commands, name, signal);
  for (const [name, value] of Object.entries(sysctl)) {
    if (!isNamespacedSysctl(name)) await writeSysctl(name, value);
  }
}

async function loadRequestedModule(
  commands: CommandRunner,
  name: string,
  signal: AbortSignal,
): Promise<void> {
  if (await isAccessible(`/sys/module/${name.replaceAll('-', '_')}`)) return;
  await commands
    .run({ program: 'modprobe', args: ['--use-blacklist', '--', name] }, signal)
    .catch((cause: unknown) => {
      signal.throwIfAborted();
      throw new HostError('NotSupported', `loading the kernel module ${name} of linux.kernel_modules`, {
        cause,
      });
    });
}

async function writeSysctl(name: string, value: string): Promise<void> {
  await writeFile(`/proc/sys/${name.replaceAll('.', '/')}`, value, { flag: 'r+' }).catch((error: unknown) => {
    const reason =
      systemCodeOf(error) === 'ENOENT' ? 'the kernel has no such parameter' : 'the kernel refuses the value';
    throw new HostError('NotSupported', `setting the host's sysctl ${name}: ${reason}`);
  });
}
