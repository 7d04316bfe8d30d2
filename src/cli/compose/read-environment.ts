import type { InstanceSpec } from '../../api/generated/instance.ts';
import { findConfigEntryProblem, instanceConfigPrefixes } from '../../api/instance/config-keys.ts';
import { sanitizeAndTruncateLine } from '../../base/sanitize-line.ts';
import { MapFieldReader } from '../../documents/fields.ts';
import type { ScalarNode } from '../../documents/node.ts';
import { readAsKubectl, parseUnquotedScalar } from '../../documents/scalars.ts';
import { variableCostChars } from './limits.ts';
import { parseEnvFile, type EnvFile } from './parse-env-file.ts';
import { listItems, readKeyValuePairs, quote, readText } from './setting.ts';
import type { Scope } from './substitute.ts';

const maxMultilineChars = 65_536;

/** Takes the path as written in the Compose file. Returns undefined if there is no such file. */
export type ReadEnvFile = (path: string) => Promise<EnvFile | undefined>;

export interface Environment extends Pick<InstanceSpec, 'application' | 'config'> {
  /** The variables of `env_file` that `environment` does not override. They go into a Secret. */
  readonly ofFiles: readonly (readonly [string, string])[];
}

/** Reads a service's environment. Muster's `config` takes only single-line values. */
export async function readEnvironment(
  service: MapFieldReader,
  scope: Scope,
  readEnvFile: ReadEnvFile,
): Promise<Environment> {
  const own = readOwnVariables(service, scope);
  const variables = new Map<string, string>();
  const fileScope = { ...scope, lookUp: (name: string) => scope.lookUp(name) ?? own.get(name) };
  for (const [name, value] of own) if (value !== undefined) variables.set(name, value);
  for (const { path, isRaw, isRequired } of listEnvFiles(service)) {
    const found = await readEnvFile(path);
    if (found !== undefined) parseEnvFile({ ...found, isRaw }, fileScope, variables);
    else if (isRequired)
      scope.note(service.pathOf('env_file'), `${path} cannot be read: there is no such file`);
  }
  const config: Record<string, string> = {};
  const multiline: [string, string][] = [];
  const ofFiles: [string, string][] = [];
  for (const [name, value] of new Map([...variables, ...own])) {
    const note = (text: string): void =>
      scope.note(service.pathOf(own.has(name) ? 'environment' : 'env_file'), text);
    if (value === undefined) {
      // Overriding a variable of `env_file` this way works as in Compose.
      if (!variables.has(name))
        note(`${quote(name)} has no value; unlike in Compose, a value from the image stays`);
      continue;
    }
    if (!own.has(name)) {
      if (isVariable(name, value)) ofFiles.push([name, value]);
      else note(`a variable is left out: ${quote(name)} is not a valid name, or its value has a NUL`);
    } else if (isMultiline(name, value)) multiline.push([name, value]);
    else Object.assign(config, toConfig(name, value, note));
  }
  return {
    config,
    ofFiles,
    ...(multiline.length > 0 && { application: { environment: Object.fromEntries(multiline) } }),
  };
}

function isVariable(name: string, value: string): boolean {
  return (
    findConfigEntryProblem([`environment.${name}`, ''], instanceConfigPrefixes) === undefined &&
    !value.includes('\0')
  );
}

function isMultiline(name: string, value: string): boolean {
  return isVariable(name, value) && /\n./s.test(value) && value.length <= maxMultilineChars;
}

function toConfig(name: string, value: string, note: (text: string) => void): Record<string, string> {
  // A folded YAML block ends with a newline.
  const line = value.endsWith('\n') ? value.slice(0, -1) : value;
  const key = `environment.${name}`;
  const problem = findConfigEntryProblem([key, line], instanceConfigPrefixes);
  if (problem !== undefined) {
    note(`a variable is left out: ${sanitizeAndTruncateLine(problem, 300)}`);
    return {};
  }
  if (line !== value) note(`the line break at the end of ${name} is removed`);
  return { [key]: line };
}

/** A name without a value takes the value from the shell or `.env`. If it has none there either, it is unset. */
function readOwnVariables(service: MapFieldReader, scope: Scope): ReadonlyMap<string, string | undefined> {
  const node = service.node('environment');
  const path = service.pathOf('environment');
  const pairs = node === undefined ? [] : readKeyValuePairs({ node, path });
  return new Map(
    pairs.map(([name, given]) => {
      const value =
        given === undefined ? scope.lookUp(name) : readValue(name, given, (text) => scope.note(path, text));
      scope.charge(variableCostChars + (value?.length ?? 0), service.placeOf('environment'));
      return [name, value];
    }),
  );
}

function readValue(name: string, { text, isPlain }: ScalarNode, note: (text: string) => void): string {
  if (!isPlain) return text;
  // Compose passes `True` as `true`, and applications compare with that.
  if (typeof parseUnquotedScalar(text) === 'boolean') return text.toLowerCase();
  const theirs = readAsKubectl(text);
  if (typeof theirs === 'number' && String(theirs) !== text && !/^-?[1-9]\d{0,18}$/.test(text))
    note(`${name} stays as typed, but Compose reads it as a number and changes it; quote the value`);
  return text;
}

interface EnvFileEntry {
  readonly path: string;
  readonly isRaw: boolean;
  readonly isRequired: boolean;
}

function listEnvFiles(service: MapFieldReader): readonly EnvFileEntry[] {
  const node = service.node('env_file');
  return (node === undefined ? [] : listItems({ node, path: service.pathOf('env_file') })).map((item) => {
    if (item.node.kind !== 'mapping') return { path: readText(item), isRaw: false, isRequired: true };
    const entry = new MapFieldReader(item.node, item.path);
    const format = entry.text('format') ?? '';
    if (format !== '' && format !== 'raw') throw entry.problem('format', 'must be "raw", or absent');
    return {
      path: entry.requireText('path'),
      isRaw: format === 'raw',
      isRequired: entry.flag('required') ?? true,
    };
  });
}
