import type { InstanceSpec } from '../../api/generated/instance.ts';
import { valueAt } from '../../base/json-object.ts';
import { MapFieldReader } from '../../documents/fields.ts';
import { setByPath } from '../../lxd/key-tables.ts';
import { reportSkippedDevice } from './device-nodes.ts';
import { checkValueLength, itemCostChars } from './limits.ts';
import { readFileMounts, readShmSize, readTmpfs, readVolumes } from './read-mounts.ts';
import { readPorts } from './read-ports.ts';
import { readExtraHosts, readNameServers, readSearchDomains } from './read-resolver.ts';
import { readRestart } from './read-restart.ts';
import { readCapabilities, readSecurityOptions, readSysctls } from './read-security.ts';
import {
  listItems,
  listUnhandledKeys,
  readKeyValuePairs,
  listTexts,
  quote,
  readFlag,
  readText,
  type Project,
  type Rule,
  type Setting,
} from './setting.ts';
import { splitCommand } from './split-command.ts';
import type { Scope } from './substitute.ts';
import { readSeconds, readSizeMib } from './units.ts';

export const buildUnsupportedMessage =
  'Muster does not build images: push the image to a registry, and set "image"';
export const singleNetworkMessage =
  'all services are on the network of the profile "default"; use a NetworkACL to isolate them';

/** The rule for a key that the caller reads itself, because it involves files or other services. */
const elsewhere: Rule = () => undefined;
/** The rule for a key whose behavior Muster has by default. */
const satisfied: Rule = () => undefined;

/** `usual` matches the values that need no note. */
function differs(text: string, usual?: RegExp): Rule {
  return ({ node, note }) => {
    if (node.kind !== 'scalar' || usual?.test(node.text) !== true) note(text);
  };
}

function ifTrue(rule: Rule): Rule {
  return (setting) => {
    if (readFlag(setting)) rule(setting);
  };
}

/** `read` returns undefined for an invalid value. An empty one, usually from an unset variable, leaves the default. */
function field(path: string, read: (text: string) => unknown, isDefault = /^$/): Rule {
  return (setting) => {
    const text = readText(setting);
    if (isDefault.test(text)) return;
    const value = read(text);
    if (value === undefined) {
      setting.note(`${quote(text)} is not valid`);
      return;
    }
    if ((valueAt(setting.spec, path.split('.')) ?? value) !== value)
      setting.note('differs from the same limit outside deploy, and takes precedence');
    setByPath(setting.spec, path.split('.'), value);
  };
}

const matching = (pattern: RegExp) => (text: string) => (pattern.test(text) ? text : undefined);
const accountName = /^\w[\w.-]{0,63}$/;
const unlimited = /^(|0|0\.0+|-1)$/;
const memory = field('resources.memory', readSizeMib, unlimited);
const cpus = field(
  'resources.cpuAllowance',
  (text) =>
    Number(text) >= 0.01 && Number(text) <= 4_096 ? `${Math.round(Number(text) * 100)}ms/100ms` : undefined,
  unlimited,
);
const processes = field(
  'resources.processes',
  (text) => (/^[1-9]\d{0,8}$/.test(text) ? Number(text) : undefined),
  unlimited,
);
const probeTiming = differs(
  'is not supported; the check may take 10 seconds, and runs each second until it succeeds, and then twice a minute',
);

/** The rules by key path below a service, in the order in which they are applied. */
const rules: ReadonlyMap<string, Rule> = new Map([
  ...[
    'image',
    'profiles',
    'env_file',
    'environment',
    'container_name',
    'links',
    'depends_on',
    'deploy.replicas',
    'scale',
  ].map((key) => [key, elsewhere] as const),
  ['entrypoint', readCommand('command')],
  ['command', readCommand('args')],
  ['working_dir', field('application.workingDir', matching(/^\//))],
  ['user', readUser],
  ['group_add', readGroups],
  ['labels', readLabels],
  ['hostname', field('application.hostname', matching(/^\w[\w.-]{0,63}$/))],
  ['stop_signal', field('application.stopSignal', matching(/^[A-Za-z0-9+-]{1,16}$/))],
  ['stop_grace_period', readGracePeriod],
  ['cap_add', readCapabilities('add')],
  ['cap_drop', readCapabilities('drop')],
  ['security_opt', readSecurityOptions],
  ['read_only', ifTrue(({ spec }) => setByPath(spec, ['application', 'readOnlyRoot'], true))],
  ['sysctls', readSysctls],
  ['ports', readPorts],
  ['shm_size', readShmSize],
  ['volumes', readVolumes],
  ['tmpfs', readTmpfs],
  ['configs', readFileMounts('configs')],
  ['secrets', elsewhere],
  ['devices', readDevices],
  ['healthcheck.test', readHealthcheck],
  ['healthcheck.disable', ifTrue(({ spec }) => delete spec.readiness)],
  ...['interval', 'timeout', 'retries', 'start_period', 'start_interval'].map(
    (key) => [`healthcheck.${key}`, probeTiming] as const,
  ),
  ['mem_limit', memory],
  ['cpus', cpus],
  ['cpuset', field('resources.cpuSet', matching(/^\d+(-\d+)?(,\d+(-\d+)?)*$/))],
  ['pids_limit', processes],
  ['deploy.resources.limits.memory', memory],
  ['deploy.resources.limits.cpus', cpus],
  ['deploy.resources.limits.pids', processes],
  ['restart', readRestart],
  ['deploy.restart_policy.condition', readRestart],
  ['expose', satisfied],
  ['tty', ifTrue(satisfied)],
  ['stdin_open', ifTrue(satisfied)],
  ['build', differs('is ignored: Muster does not build images, and pulls "image" from its registry')],
  ['networks', readNetworks],
  ['network_mode', differs('is not supported; the instance has its own address', /^(|bridge|default)$/)],
  ['privileged', ifTrue(differs('is not supported; the container runs in a user namespace'))],
  ['init', ifTrue(differs('is not supported; the application is process 1'))],
  ['extra_hosts', readExtraHosts],
  ['dns', readNameServers],
  ['dns_search', readSearchDomains],
]);

/** Translates the keys that need neither files nor other services, and reports those that have no rule. */
export function translateService(
  service: MapFieldReader,
  project: Project,
  { note, charge }: Scope,
  isOneShot: boolean,
): InstanceSpec {
  const spec: InstanceSpec = { boot: { restartPolicy: isOneShot ? 'OnFailure' : 'Never' } };
  const given = new Map(flatten(service, ''));
  for (const [key, rule] of rules) {
    const node = given.get(key);
    const path = service.pathOf(key);
    if (node === undefined) continue;
    if (node.kind !== 'scalar')
      charge(itemCostChars * (node.kind === 'mapping' ? node.entries.size : node.items.length), node);
    rule({ node, path, project, spec, isOneShot, note: (text) => note(path, text) });
  }
  if (Object.keys(spec.boot ?? {}).length === 0) delete spec.boot;
  for (const key of given.keys()) if (!rules.has(key)) note(service.pathOf(key), 'is not supported');
  if (isOneShot && spec.readiness !== undefined)
    note(
      service.pathOf('healthcheck'),
      'is ignored: a service that runs once is ready when it has completed',
    );
  // Dependents start once an instance serves or has exited with 0. This probe leaves only the latter.
  if (isOneShot) spec.readiness = { command: ['false'] };
  else if (spec.readiness !== undefined && !['0', 'root', undefined].includes(spec.application?.user))
    note(service.pathOf('healthcheck.test'), "runs as root, not as the service's user");
  return spec;
}

/** Flattens nested keys only as deep as there are rules for them. */
function flatten(
  fields: MapFieldReader,
  prefix: string,
): readonly (readonly [string, Setting['node'] | undefined])[] {
  return listUnhandledKeys(fields, []).flatMap((name) => {
    const key = `${prefix}${name}`;
    const hasRulesBelow = rules.keys().some((known) => known.startsWith(`${key}.`));
    return hasRulesBelow ? flatten(fields.map(name), `${key}.`) : [[key, fields.node(name)] as const];
  });
}

function readCommand(name: 'args' | 'command'): Rule {
  return (setting) => {
    const { node, note, spec } = setting;
    if (node.kind === 'scalar') checkValueLength(node.text.length, node);
    const split = node.kind === 'scalar' ? splitCommand(node.text) : { words: listTexts(setting) };
    if (split === undefined) {
      note('the command is not valid: it has an open quote, or a parenthesis outside quotes');
      return;
    }
    setByPath(spec, ['application', name], split.words);
    if (split.operator !== undefined)
      note(`as in Compose, the command ends before "${split.operator}"; use sh -c '…' for a shell`);
  };
}

function readUser(setting: Setting): void {
  // For Docker an empty name before the colon is root, not the image's user.
  const [user = '', group = ''] = readText(setting).replace(/^:/, '0:').split(/:(.*)/s);
  for (const [key, name] of Object.entries({ user, group })) {
    if (accountName.test(name)) setByPath(setting.spec, ['application', key], name);
    else if (name !== '') setting.note(`the ${key} ${quote(name)} is not valid`);
  }
}

function readGroups(setting: Setting): void {
  const groups = [...new Set(listTexts(setting))];
  for (const group of groups) if (!accountName.test(group)) setting.note(`${quote(group)} is not valid`);
  setByPath(
    setting.spec,
    ['application', 'additionalGroups'],
    groups.filter((group) => accountName.test(group)),
  );
}

/** Docker's labels are free text, whereas Kubernetes restricts their syntax. */
function readLabels(setting: Setting): void {
  const labels = readKeyValuePairs(setting);
  for (const [name, value] of labels) (setting.spec.config ??= {})[`user.label.${name}`] = value?.text ?? '';
  if (labels.some(([name]) => name.startsWith('traefik.')))
    setting.note("are kept as user.label.* in config, but Traefik reads labels only from Docker's API");
}

function readGracePeriod(setting: Setting): void {
  const seconds = readSeconds(readText(setting));
  const max = 3_600;
  if (seconds === undefined) {
    setting.note(`${quote(readText(setting))} is not valid`);
    return;
  }
  if (seconds > max) setting.note('is reduced to the limit of one hour');
  setByPath(setting.spec, ['boot', 'stopSeconds'], Math.min(seconds, max));
}

function readHealthcheck(setting: Setting): void {
  const [how, ...words] =
    setting.node.kind === 'scalar' ? ['CMD-SHELL', setting.node.text] : listTexts(setting);
  if (how === undefined || how === 'NONE') return;
  if ((how !== 'CMD' && how !== 'CMD-SHELL') || words.length === 0) {
    setting.note('is not valid: write NONE, or a command after CMD or CMD-SHELL');
    return;
  }
  setting.spec.readiness = { command: how === 'CMD' ? words : ['/bin/sh', '-c', words.join(' ')] };
}

function readDevices(setting: Setting): void {
  for (const item of listItems(setting)) {
    const long = item.node.kind === 'mapping' ? new MapFieldReader(item.node, item.path) : undefined;
    const [source = '', target = source] = long
      ? [long.requireText('source'), long.text('target')]
      : readText(item).split(':');
    reportSkippedDevice(source, target, setting);
  }
}

function readNetworks({ node, path, note }: Setting): void {
  note(singleNetworkMessage);
  if (node.kind !== 'mapping') return;
  const networks = new MapFieldReader(node, path);
  for (const name of networks.names())
    for (const key of listUnhandledKeys(networks.map(name), ['aliases'])) note(`${key} is not supported`);
}
