import { secrets } from '../../api/builtin.ts';
import { clusters } from '../../api/generated/resources.ts';
import { clusterName } from '../../api/names.ts';
import { readSecret } from '../../base/read-secret.ts';
import { findPasswordProblem, trustPasswordSecretRef } from '../../membership/client/trust-password.ts';
import { printValue } from '../shared/sanitize-console.ts';
import { formatYaml } from '../shared/yaml.ts';
import { withCluster, type ClusterConnection } from '../shared/cluster-connection.ts';
import { translateProxyKeys } from '../../lxd/proxy-keys.ts';
import { changeCluster } from './shared/change-cluster.ts';
import { clusterChangeFor, isClusterSetting, readClusterSetting } from '../../lxd/cluster-settings.ts';
import { readKeyValues } from '../../lxd/arguments/key-values.ts';
import { changeMember, getMember } from './shared/member-access.ts';
import type { GlobalFlags } from '../program/flags.ts';
import { memberPatchForKeys, readSetting, readSettings } from '../../lxd/member-settings.ts';
import { UsageError } from '../../base/usage-error.ts';
import { storeTrustPassword } from '../../membership/client/store-trust-password.ts';

type Values = ReadonlyMap<string, string | undefined>;

const trustPasswordKey = 'core.trust_password';
const failureDomainKey = 'failure_domain';

/** Whether an argument in the position of a member or an instance is a cluster setting instead. */
export function isClusterSettingArgument(word: string): boolean {
  return word === trustPasswordKey || isClusterSetting(word);
}

/** Prints one or all settings of a member. `target` may be a cluster setting instead. */
export async function printSetting(
  { clusterApi, signal }: ClusterConnection,
  target: string,
  key: string | undefined,
): Promise<void> {
  if (key !== undefined || !isClusterSettingArgument(target)) {
    const member = await getMember(clusterApi, target, signal);
    if (key === undefined) process.stdout.write(formatYaml(readSettings(member)));
    else printValue(readSetting(member, key));
  } else if (target === trustPasswordKey) {
    // Like LXD, prints only whether a password is set.
    console.log(String((await clusterApi.get(secrets, trustPasswordSecretRef, signal)) !== undefined));
  } else {
    printValue(readClusterSetting(await clusterApi.get(clusters, { name: clusterName }, signal), target));
  }
}

export async function changeSettings(
  target: string,
  settings: readonly string[],
  flags: GlobalFlags,
): Promise<void> {
  if (target.split('=')[0] === trustPasswordKey) {
    // Every user on the host can read a command's arguments.
    if (target !== trustPasswordKey || settings.length > 0)
      throw new UsageError(`give ${trustPasswordKey} on standard input`);
    await setTrustPassword(flags);
  } else if (isClusterSetting(target)) {
    await changeClusterSettings(readKeyValues([target, ...settings]), flags);
  } else {
    if (settings.length === 0) throw new UsageError(`specify what to set: ${target} KEY=VALUE`);
    await changeMemberSettings(target, readKeyValues(settings), flags);
  }
}

/** Resets the setting to its default. */
export async function unsetSetting(
  target: string,
  key: string | undefined,
  flags: GlobalFlags,
): Promise<void> {
  if (key !== undefined) await changeMemberSettings(target, new Map([[key, undefined]]), flags);
  else if (target === trustPasswordKey) await unsetTrustPassword(flags);
  else if (isClusterSetting(target)) await changeClusterSettings(new Map([[target, undefined]]), flags);
  else throw new UsageError(`specify what to unset: ${target} KEY`);
}

export async function printFailureDomain(connection: ClusterConnection, member: string): Promise<void> {
  await printSetting(connection, member, failureDomainKey);
}

export async function setFailureDomain(member: string, domain: string, flags: GlobalFlags): Promise<void> {
  await changeMemberSettings(member, new Map([[failureDomainKey, domain]]), flags);
}

export async function unsetFailureDomain(member: string, flags: GlobalFlags): Promise<void> {
  await unsetSetting(member, failureDomainKey, flags);
}

/** Applies all values in one atomic write. */
async function changeMemberSettings(name: string, values: Values, flags: GlobalFlags): Promise<void> {
  const change = memberPatchForKeys(values);
  await withCluster(flags.kubeconfig, ({ clusterApi, signal }) =>
    changeMember(clusterApi, name, () => change, signal),
  );
}

async function changeClusterSettings(values: Values, flags: GlobalFlags): Promise<void> {
  const spec = clusterChangeFor(values);
  const proxy = translateProxyKeys(values);
  await withCluster(flags.kubeconfig, (connection) => changeCluster(connection, spec, proxy));
}

async function setTrustPassword(flags: GlobalFlags): Promise<void> {
  const password = await readSecret('Trust password');
  const problem = findPasswordProblem(password);
  if (problem !== undefined) throw new UsageError(problem);
  if (process.stdin.isTTY && (await readSecret('Again')) !== password) {
    throw new UsageError('the passwords do not match; nothing was changed');
  }
  await withCluster(flags.kubeconfig, ({ clusterApi, signal }) =>
    storeTrustPassword(clusterApi, password, signal),
  );
  console.error(
    'Hosts can now join with this password; "muster cluster unset core.trust_password" disables it.',
  );
}

async function unsetTrustPassword(flags: GlobalFlags): Promise<void> {
  await withCluster(flags.kubeconfig, ({ clusterApi, signal }) => storeTrustPassword(clusterApi, '', signal));
  console.error('Joining with a password is disabled.');
}
