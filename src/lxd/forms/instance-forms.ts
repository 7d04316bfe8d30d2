import type { InstanceDevice, InstanceSpec } from '../../api/generated/instance.ts';
import type { ProfileSpec } from '../../api/generated/profile.ts';
import { describeParentNetwork } from '../describe-parent-network.ts';
import { instanceRules, profileRules } from '../instance-settings.ts';
import { withKeyErrorPath, KeyError, type KeyPath } from '../key-error.ts';
import type { LxdConfigMap } from '../lxd-objects.ts';
import { patchSpec, type ConfigRules } from '../translate-config.ts';
import { describeOmittedKeys, isLxdGeneratedDrive, readDevice } from '../translate-devices.ts';
import {
  commonReadOnlyFields,
  translateDescriptionAndConfig,
  type LxdBody,
  type LxdForm,
  type TranslationContext,
} from './lxd-form.ts';
import { createNameMapper, findManagedParent, sanitizeName } from './site-naming.ts';

export const profileForm: LxdForm<ProfileSpec> = {
  fields: ['config', 'description', 'devices'],
  readOnly: commonReadOnlyFields,
  rules: profileRules,
  translate: (body, stored, site) => translateLayer(profileRules, body, stored, site),
};

export const instanceForm: LxdForm<InstanceSpec> = {
  fields: ['architecture', 'config', 'description', 'devices', 'ephemeral', 'profiles', 'type'],
  readOnly: [
    ...commonReadOnlyFields,
    ...['created_at', 'expanded_config', 'expanded_devices', 'last_used_at', 'location'],
    ...['stateful', 'status', 'status_code'],
  ],
  rules: instanceRules,
  translate(body, stored, site) {
    const { architecture, ephemeral, type } = body;
    const profiles = body.profiles?.map((name) => sanitizeName('profile', name, site.note));
    for (const name of profiles ?? [])
      if (site.profiles?.includes(name) === false && stored.profiles?.includes(name) !== true)
        reportMissing(site, ['profiles'], `the profile "${name}" does not exist`);
    return patchSpec(translateLayer(instanceRules, body, stored, site), {
      ...(architecture !== undefined && { architecture }),
      ...(ephemeral === true && { ephemeral }),
      ...(profiles !== undefined && { profiles }),
      ...(type !== undefined && type !== (stored.type ?? 'container') && { type }),
    });
  },
};

/** For a new instance, `lxc` takes an empty list of profiles as the default one. */
export const launchForm: LxdForm<InstanceSpec> = {
  ...instanceForm,
  translate: ({ profiles, ...body }, stored, site) =>
    instanceForm.translate(
      { ...body, profiles: profiles?.length === 0 ? undefined : profiles },
      stored,
      site,
    ),
};

function translateLayer<Spec extends ProfileSpec>(
  rules: ConfigRules,
  body: LxdBody,
  stored: Spec,
  site: TranslationContext,
): Spec {
  const { devices: before = {}, ...spec } = translateDescriptionAndConfig(rules, body, stored, site);
  const devices = Object.entries(body.devices ?? {}).flatMap(([name, given]) => {
    if (!isLxdGeneratedDrive(given))
      return [
        [
          name,
          withKeyErrorPath(['devices', name], () => translateAndCheckDevice(name, given, site, before[name])),
        ] as const,
      ];
    site.note(`device ${name} is left out: every VM gets its agent and its cloud-init data without a device`);
    return [];
  });
  return { ...spec, ...(devices.length > 0 && { devices: Object.fromEntries(devices) }) } as Spec; // the same spec with its devices replaced
}

/** Translates a whole device, and reports a network or pool that it newly refers to and that does not exist. */
export function translateAndCheckDevice(
  name: string,
  given: LxdConfigMap,
  site: TranslationContext,
  before?: InstanceDevice,
): InstanceDevice {
  const { nictype: _nictype, parent: _parent, ...rest } = given;
  const network = given['network'] === undefined ? findManagedParent(given, site) : undefined;
  const device = readDevice(
    network === undefined ? given : { ...rest, network },
    createNameMapper(site),
    `device ${name}`,
  );
  for (const text of describeOmittedKeys(given)) site.note(`device ${name}: ${text}`);
  if (device.nic?.network !== before?.nic?.network) checkNetwork(name, device.nic?.network, given, site);
  if (device.disk?.pool !== before?.disk?.pool) checkPool(name, device.disk?.pool, site);
  return device;
}

function checkNetwork(
  name: string,
  lan: string | undefined,
  given: LxdConfigMap,
  site: TranslationContext,
): void {
  if (lan !== undefined && site.networks?.has(lan) === false)
    reportMissing(
      site,
      ['network'],
      `device ${name}: the network "${lan}" does not exist; ${suggestNetwork(lan, given, site)}`,
    );
}

function checkPool(name: string, pool: string | undefined, site: TranslationContext): void {
  if (pool !== undefined && site.pools?.includes(pool) === false)
    reportMissing(
      site,
      ['pool'],
      `device ${name}: the pool "${pool}" does not exist; create it, or use one of ${site.pools.join(', ')}`,
    );
}

function suggestNetwork(name: string, nic: LxdConfigMap, { networks }: TranslationContext): string {
  const others = `use one of ${[...(networks?.keys() ?? [])].join(', ')}`;
  if (nic['nictype'] === undefined) return `create it, or ${others}`;
  const { type, parent, vlan } = describeParentNetwork(nic, '', 'the NIC');
  const settings = Object.entries({ parent, vlan }).map(([key, value]) =>
    value === undefined ? '' : ` ${key}=${value}`,
  );
  return `create it with "muster network create ${name} --type ${type}${settings.join('')}", or ${others}`;
}

function reportMissing({ isInUse, note }: TranslationContext, path: KeyPath, problem: string): void {
  if (isInUse === true) throw new KeyError(path, problem);
  note(problem);
}
