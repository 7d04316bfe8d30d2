import type { ClusterGroupSpec } from '../../api/generated/cluster-group.ts';
import type { ClusterLinkSpec } from '../../api/generated/cluster-link.ts';
import type { ClusterProxy, ClusterSpec } from '../../api/generated/cluster.ts';
import type { MemberSpec } from '../../api/generated/member.ts';
import type { ReplicatorSpec } from '../../api/generated/replicator.ts';
import { settingRules } from '../cluster-settings.ts';
import { withKeyErrorPath, KeyError } from '../key-error.ts';
import { integer, text } from '../key-tables.ts';
import type { LxdConfigMap } from '../lxd-objects.ts';
import { proxyKeys, translateProxyKeys } from '../proxy-keys.ts';
import { patchSpec, type ConfigRules } from '../translate-config.ts';
import {
  commonReadOnlyFields,
  translateDescriptionAndConfig,
  type LxdForm,
  type TranslationContext,
} from './lxd-form.ts';
import { sanitizeName } from './site-naming.ts';

const free = /^user\../;

/** The form that `lxc config show` prints for the server. */
export const clusterForm: LxdForm<ClusterSpec> = {
  fields: ['config'],
  readOnly: [],
  rules: settingRules,
  translate({ config = {} }, stored, site) {
    const shared = Object.entries(config).filter(
      ([key, value]) => !proxyKeys.has(key) && !isUnchanged(key, value, site),
    );
    const spec = translateDescriptionAndConfig(
      settingRules,
      { config: Object.fromEntries(shared) },
      stored,
      site,
    );
    return patchSpec(spec, {
      proxy: withKeyErrorPath(['config'], () => translateProxy(config, stored.proxy ?? {})),
    });
  },
};

/**
 * Whether the key is one that LXD prints with the cluster's config, has no field in the Cluster, and is unchanged. Throws if
 * such a key has changed.
 */
function isUnchanged(key: string, value: string, { addresses = [] }: TranslationContext): boolean {
  if (key === 'core.trust_password') {
    // LXD prints "true" in place of the password.
    if (value === 'true') return true;
    throw new KeyError(['config', key], `set the password with "muster cluster set ${key}"`);
  }
  if (!['cluster.https_address', 'core.https_address'].includes(key)) return false;
  if (value === '' || addresses.includes(value.replace(/^:/, '[::]:'))) return true;
  throw new KeyError(
    ['config', key],
    `${key} is member-specific: use "muster cluster set MEMBER ${key}=${value}"`,
  );
}

/** Credentials are in a Secret, which an edit of the Cluster does not write. */
function translateProxy(config: LxdConfigMap, stored: ClusterProxy): object {
  const { proxy = {}, secret } =
    translateProxyKeys(new Map([...proxyKeys.keys()].map((key) => [key, config[key]]))) ?? {};
  const urls = [proxy.http, proxy.https].filter((url) => typeof url === 'string');
  const isRedirected =
    stored.credentialsSecretName !== undefined &&
    urls.some((url) => ![stored.http, stored.https].includes(url));
  if (secret !== undefined || isRedirected)
    throw new KeyError(
      ['core.proxy_https' in config ? 'core.proxy_https' : 'core.proxy_http'],
      'set a proxy that has a password with "muster cluster set core.proxy_http=URL core.proxy_https=URL"',
    );
  return { ...proxy, ...(urls.length === 0 && { credentialsSecretName: null }) };
}

const memberRules: ConfigRules = {
  owner: 'a member',
  keys: { 'scheduler.instance': text('scheduling') },
  free,
};

export const memberForm: LxdForm<MemberSpec> = {
  fields: ['config', 'description', 'failure_domain', 'groups', 'roles'],
  readOnly: ['architecture', 'database', 'message', 'server_name', 'status', 'url'],
  rules: memberRules,
  translate(body, stored, site) {
    // The cluster assigns the database roles itself.
    const roles = (body.roles ?? []).filter((role) => !/^database(-|$)/.test(role));
    return patchSpec(translateDescriptionAndConfig(memberRules, body, stored, site), {
      roles: roles.length === 0 ? undefined : roles,
      failureDomain: body.failure_domain,
      groups: body.groups?.map((name) => sanitizeName('group', name, site.note)) ?? stored.groups,
    });
  },
};

export const groupForm: LxdForm<ClusterGroupSpec> = {
  fields: ['config', 'description', 'members'],
  readOnly: commonReadOnlyFields,
  translate(body, stored, site) {
    const { groupMembers = [] } = site;
    if (String((body.members ?? groupMembers).toSorted()) !== String(groupMembers.toSorted()))
      throw new KeyError(
        ['members'],
        'members are stored in each Member: change them with "muster cluster group add" and "remove"',
      );
    return translateDescriptionAndConfig({ owner: 'a cluster group', keys: {} }, body, stored, site);
  },
};

export const linkRules: ConfigRules = { owner: 'a link', keys: {}, free };

export const linkForm: LxdForm<ClusterLinkSpec> = {
  fields: ['config', 'description', 'type'],
  readOnly: commonReadOnlyFields,
  translate: ({ type, ...body }, stored, site) =>
    patchSpec(
      translateDescriptionAndConfig(linkRules, body, stored, site),
      type === undefined ? {} : { type },
    ),
};

export const replicatorRules: ConfigRules = {
  owner: 'a replicator',
  keys: {
    cluster: text('cluster'),
    schedule: text('schedule'),
    pool: text('pool'),
    maxLagSeconds: integer('maxLagSeconds'),
  },
  free,
  // LXD's form lacks these fields, so an edit must keep them. A Replicator cannot exist without `cluster`.
  musterOnly: /^(cluster|pool|maxLagSeconds)$/,
};

export const replicatorForm: LxdForm<ReplicatorSpec> = {
  fields: ['config', 'description'],
  readOnly: [...commonReadOnlyFields, 'last_run_at', 'last_run_status'],
  rules: replicatorRules,
  translate: (body, stored, site) => translateDescriptionAndConfig(replicatorRules, body, stored, site),
};
