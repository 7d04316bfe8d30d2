import { DocumentError } from '../../documents/document-error.ts';
import { childOf, type ScalarNode, type YamlNode } from '../../documents/node.ts';
import { describeUnknownKey } from '../../documents/unknown-key.ts';
import { maxNameChars } from './limits.ts';

/** The keys of a map. For a list it applies to each item, and a scalar is the short syntax of the same thing. */
type Shape =
  | { readonly keys: ReadonlyMap<string, Shape | undefined>; readonly takesExtensions: boolean }
  | { readonly each: Shape };

/** The values of `plain` keys are scalars, or maps whose keys the user chooses. */
function keys(plain: string, nested: Readonly<Record<string, Shape>> = {}, takesExtensions = true): Shape {
  const leaves = (plain.match(/\S+/g) ?? []).map((name) => [name, undefined] as const);
  return {
    keys: new Map<string, Shape | undefined>([...leaves, ...Object.entries(nested)]),
    takesExtensions,
  };
}

const fileMount = keys('source target uid gid mode');
const ulimits = { each: keys('hard soft') };
const hook = keys('command user privileged working_dir environment');
const rate = keys('path rate', {}, false);
const rollout = keys('parallelism delay failure_action monitor max_failure_ratio order');
const deviceRequest = keys('capabilities count device_ids driver options');
const external = keys('name');

const deploy = keys('mode endpoint_mode replicas labels', {
  rollback_config: rollout,
  update_config: rollout,
  resources: keys('', {
    limits: keys('cpus memory pids'),
    reservations: keys('cpus memory', {
      generic_resources: keys('', { discrete_resource_spec: keys('kind value') }),
      devices: deviceRequest,
    }),
  }),
  restart_policy: keys('condition delay max_attempts window'),
  placement: keys('constraints max_replicas_per_node', { preferences: keys('spread') }),
});

const service = keys(
  `annotations attach cap_add cap_drop cgroup cgroup_parent command container_name cpu_count cpu_percent cpu_period cpu_quota
  cpu_rt_period cpu_rt_runtime cpu_shares cpus cpuset device_cgroup_rules dns dns_opt dns_search domainname entrypoint
  environment expose external_links extra_hosts group_add hostname image init ipc isolation label_file labels links mac_address
  mem_limit mem_reservation mem_swappiness memswap_limit network_mode oom_kill_disable oom_score_adj pid pids_limit platform
  privileged profiles pull_policy pull_refresh_after read_only restart runtime scale security_opt shm_size stdin_open
  stop_grace_period stop_signal storage_opt sysctls tmpfs tty use_api_socket user userns_mode uts volumes_from working_dir`,
  {
    blkio_config: keys(
      'weight',
      {
        device_read_bps: rate,
        device_read_iops: rate,
        device_write_bps: rate,
        device_write_iops: rate,
        weight_device: keys('path weight', {}, false),
      },
      false,
    ),
    build: keys(
      `additional_contexts args cache_from cache_to context dockerfile dockerfile_inline entitlements extra_hosts isolation labels
      network no_cache no_cache_filter platforms privileged provenance pull sbom shm_size ssh tags target`,
      { secrets: fileMount, ulimits },
    ),
    configs: fileMount,
    credential_spec: keys('config file registry'),
    depends_on: { each: keys('condition required restart') },
    deploy,
    develop: keys('', { watch: keys('action ignore include initial_sync path target', { exec: hook }) }),
    devices: keys('source target permissions'),
    env_file: keys('path format required', {}, false),
    extends: keys('file service', {}, false),
    gpus: deviceRequest,
    healthcheck: keys('disable interval retries start_interval start_period test timeout'),
    logging: keys('driver options'),
    models: { each: keys('endpoint_var model_var') },
    networks: {
      each: keys(
        'aliases driver_opts gw_priority interface_name ipv4_address ipv6_address link_local_ips mac_address priority',
      ),
    },
    ports: keys('app_protocol host_ip mode name protocol published target'),
    post_start: hook,
    pre_start: keys('command environment image per_replica privileged user working_dir'),
    pre_stop: hook,
    provider: keys('type options'),
    secrets: fileMount,
    ulimits,
    volumes: keys('type source target read_only consistency', {
      bind: keys('create_host_path propagation recursive selinux'),
      image: keys('subpath'),
      tmpfs: keys('mode size'),
      volume: keys('labels nocopy subpath'),
    }),
  },
);

const project = keys('name version', {
  configs: { each: keys('content environment file labels name template_driver', { external }) },
  include: keys('env_file path project_directory', {}, false),
  models: { each: keys('context_size model name runtime_flags') },
  networks: {
    each: keys('attachable driver driver_opts enable_ipv4 enable_ipv6 internal labels name', {
      external,
      ipam: keys('driver options', { config: keys('aux_addresses gateway ip_range subnet') }),
    }),
  },
  secrets: { each: keys('driver driver_opts environment file labels name template_driver', { external }) },
  services: { each: service },
  volumes: { each: keys('driver driver_opts labels name', { external }) },
});

/** Version 1 of the format has its services at the top level. */
export function refuseVersion1(document: YamlNode): void {
  if (document.kind !== 'mapping' || document.entries.has('services')) return;
  for (const { key, value } of document.entries.values())
    if (
      !key.text.startsWith('x-') &&
      ['image', 'build'].some((name) => childOf(value, name)?.kind === 'scalar')
    )
      throw new DocumentError(
        key,
        'a service is at the top level, as in version 1 of the Compose format; indent all services below a line "services:"',
      );
}

/** Throws for the first key that the Compose specification does not have, also below a key that Muster does not support. */
export function rejectUnknownKeys(node: YamlNode, shape = project, path = ''): void {
  if (node.kind === 'sequence')
    for (const [index, item] of node.items.entries()) rejectUnknownKeys(item, shape, `${path}[${index}]`);
  if (node.kind !== 'mapping') return;
  for (const [name, { key, value }] of node.entries) {
    checkKey(key, shape, path);
    const below = 'each' in shape ? shape.each : shape.keys.get(name);
    if (below !== undefined) rejectUnknownKeys(value, below, path === '' ? name : `${path}.${name}`);
  }
}

function checkKey(key: ScalarNode, shape: Shape, path: string): void {
  const name = key.text;
  if (name.length > maxNameChars)
    throw new DocumentError(key, `a name is longer than the limit of ${maxNameChars} characters`);
  if ('keys' in shape && !shape.keys.has(name) && !(shape.takesExtensions && name.startsWith('x-')))
    throw new DocumentError(key, describeUnknownKey(name, path, [...shape.keys.keys()]));
}
