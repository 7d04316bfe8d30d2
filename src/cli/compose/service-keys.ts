import { explainConfig, instanceConfigPrefixes } from '../../api/instance/config-keys.ts';
import type { InstanceSpec } from '../../api/generated/instance.ts';
import { isJsonObject } from '../../base/json-object.ts';
import { setByPath } from '../../lxd/key-tables.ts';
import {
  publishForm,
  readMount,
  readPublish,
  volumeForm,
  type NamedDevice,
} from '../instances/docker-words.ts';
import { splitWords } from '../../base/split-words.ts';
import type { Note, Variables } from './interpolate.ts';

export interface Surroundings {
  readonly variables: Variables;
  /** Takes the path as written in the Compose file. Returns undefined if the file cannot be read. */
  readonly readEnvFile: (path: string) => Variables | undefined;
}

interface Sheet extends Surroundings {
  readonly set: (path: readonly string[], value: unknown) => void;
  readonly note: (why: string) => void;
}

type Rule = (value: unknown, sheet: Sheet) => void;

const needless: Rule = () => undefined;
const because =
  (why: string): Rule =>
  (_, { note }) =>
    note(why);
/** `read` answers undefined for what it cannot take. */
const field =
  (path: string, read: (value: unknown) => unknown): Rule =>
  (value, { set, note }) => {
    const found = read(value);
    if (found === undefined) note(`${JSON.stringify(value)} is not valid`);
    else set(path.split('.'), found);
  };

const memory = field('resources.memory', readBytes);
const cpus = field('resources.cpuAllowance', (value) =>
  Number(value) >= 0.01 ? `${Math.round(Number(value) * 100)}ms/100ms` : undefined,
);
const processes = field('resources.processes', (value) => (Number(value) > 0 ? Number(value) : undefined));

/** By their paths below a service, in the order in which they are applied. */
const rules: ReadonlyMap<string, Rule> = new Map([
  ['image', needless],
  ['entrypoint', field('application.command', readWords)],
  ['command', field('application.args', readWords)],
  ['working_dir', field('application.workingDir', String)],
  ['user', readUser],
  ['stop_signal', field('application.stopSignal', String)],
  ['stop_grace_period', field('boot.stopSeconds', readSeconds)],
  ['env_file', readEnvFiles],
  ['environment', readEnvironment],
  ['ports', devices(readPort, publishForm)],
  ['volumes', devices(readVolume, volumeForm)],
  ['healthcheck.test', readHealthcheck],
  ['mem_limit', memory],
  ['cpus', cpus],
  ['cpuset', field('resources.cpuSet', String)],
  ['pids_limit', processes],
  ['deploy.resources.limits.memory', memory],
  ['deploy.resources.limits.cpus', cpus],
  ['deploy.resources.limits.pids', processes],
  [
    'restart',
    (value, { note }) => {
      if (value !== 'always' && value !== 'unless-stopped')
        note('an instance is always restarted when it exits');
    },
  ],
  ['expose', needless],
  ['tty', needless],
  ['stdin_open', needless],
  ['build', because('Muster does not build images: push the image to a registry, and set "image"')],
  [
    'depends_on',
    because('all services start at once; one that exits because another is not ready is restarted'),
  ],
  [
    'networks',
    because('all services are on the network of the profile "default"; use a NetworkACL to isolate them'),
  ],
  ['container_name', because('an instance is named after its service')],
  ['deploy.replicas', because('one instance is created; use an InstanceSet for more')],
]);

/** All but its image. */
export function translateService(
  service: Readonly<Record<string, unknown>>,
  surroundings: Surroundings,
  note: Note,
): InstanceSpec {
  const spec: InstanceSpec = {};
  const given = new Map(flatten(service, ''));
  for (const [key, rule] of rules) {
    const value = given.get(key) ?? undefined;
    const set: Sheet['set'] = (path, found) => setByPath(spec, path, found);
    if (value !== undefined) rule(value, { ...surroundings, set, note: (why) => note(key, why) });
  }
  for (const key of given.keys()) if (!rules.has(key) && !key.startsWith('x-')) note(key, 'is not supported');
  return spec;
}

/** As deep as there are rules. */
function flatten(
  fields: Readonly<Record<string, unknown>>,
  prefix: string,
): readonly (readonly [string, unknown])[] {
  return Object.entries(fields).flatMap(([name, value]) => {
    const key = `${prefix}${name}`;
    return isJsonObject(value) && rules.keys().some((known) => known.startsWith(`${key}.`))
      ? flatten(value, `${key}.`)
      : [[key, value] as const];
  });
}

function readWords(value: unknown): readonly string[] | undefined {
  return Array.isArray(value) ? value.map(String) : splitWords(String(value));
}

function readUser(value: unknown, { set }: Sheet): void {
  const [user = '', group = ''] = String(value).split(':');
  if (user !== '') set(['application', 'user'], user);
  if (group !== '') set(['application', 'group'], group);
}

/** Docker counts in powers of 1024, whatever the letter. */
function readBytes(value: unknown): string | undefined {
  const [, count, unit = ''] = /^(\d+(?:\.\d+)?) ?([kmg]?)b?$/.exec(String(value).toLowerCase()) ?? [];
  if (count === undefined) return undefined;
  return `${Math.ceil((Number(count) * 1024 ** ['', 'k', 'm', 'g'].indexOf(unit)) / 1024 ** 2)}MiB`;
}

function readSeconds(value: unknown): number | undefined {
  const [whole, hours = 0, minutes = 0, seconds = 0] =
    /^(?:(\d+)h)?(?:(\d+)m)?(?:(\d+)s)?$/.exec(String(value)) ?? [];
  return whole === undefined ? undefined : Number(hours) * 3_600 + Number(minutes) * 60 + Number(seconds);
}

function readEnvFiles(value: unknown, sheet: Sheet): void {
  for (const entry of [value].flat()) {
    const path = String(isJsonObject(entry) ? entry['path'] : entry);
    const variables = sheet.readEnvFile(path);
    if (variables === undefined) sheet.note(`${path} cannot be read`);
    else readEnvironment(variables, sheet);
  }
}

/** One without a value has that of whoever runs the command. */
function readEnvironment(value: unknown, { set, note, variables }: Sheet): void {
  const entries = isJsonObject(value)
    ? Object.entries(value)
    : [value].flat().map((line) => String(line).split(/=(.*)/s));
  for (const [name = '', given] of entries) {
    const found: unknown = given ?? variables[name];
    if (found === undefined) continue;
    const [key, text] = [`environment.${name}`, typeof found === 'string' ? found : JSON.stringify(found)];
    const problem = explainConfig([key, text], instanceConfigPrefixes);
    if (problem === undefined) set(['config', key], text);
    else note(problem);
  }
}

function devices(read: (entry: unknown) => NamedDevice | undefined, form: string): Rule {
  return (value, { set, note }) => {
    for (const entry of [value].flat()) {
      const found = read(entry);
      if (found === undefined) note(`${JSON.stringify(entry)} is ignored; write ${form}`);
      else set(['devices', found[0]], found[1]);
    }
  };
}

function readPort(entry: unknown): NamedDevice | undefined {
  if (!isJsonObject(entry)) return readPublish(String(entry));
  const { host_ip: address = '0.0.0.0', published, target, protocol = 'tcp' } = entry;
  return readPublish(`${[address, published, target].join(':')}/${String(protocol)}`);
}

function readVolume(entry: unknown): NamedDevice | undefined {
  if (!isJsonObject(entry)) return readMount(String(entry));
  const { type: _type, source, target, read_only: isReadOnly, ...more } = entry;
  return Object.keys(more).length > 0
    ? undefined
    : readMount([source, target, isReadOnly === true ? 'ro' : 'rw'].join(':'));
}

function readHealthcheck(value: unknown, { set }: Sheet): void {
  const [how, ...words] = Array.isArray(value) ? value.map(String) : ['CMD-SHELL', String(value)];
  if (how !== 'NONE')
    set(['readiness', 'command'], how === 'CMD' ? words : ['/bin/sh', '-c', words.join(' ')]);
}
