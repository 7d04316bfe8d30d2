import { isUtf8 } from 'node:buffer';
import type { ConfigMap, Secret } from '../../../api/builtin.ts';
import type { InstanceCloudInit, InstanceFile } from '../../../api/generated/instance.ts';
import {
  readReference,
  cloudInitSeedFields,
  type InputFields,
  type SecretOrConfigMapRef,
} from '../../../api/instance/inputs.ts';
import { mebibyte } from '../../../base/sizes.ts';
import type { InputFile, InputValues } from '../driver.ts';

/** Returns undefined if the object does not exist, and `unknown` if this member could not read it yet. */
export type GetSecretOrConfigMap = (
  reference: SecretOrConfigMapRef,
) => ConfigMap | Secret | 'unknown' | undefined;

export interface ResolvedInputs {
  /** The resolved values, without the parts that could not be resolved. */
  readonly values: InputValues;
  /** The first problem. It names objects and keys, and never a value. */
  readonly problem?: { readonly reason: string; readonly message: string };
}

// This limit keeps each variable within Linux's limit of 128 KiB, and all of them within one message to a VM's guest
// agent.
const maxEnvironmentBytes = 96 * 1_024;
const maxFileBytes = 4 * mebibyte;
const maxFileCount = 256;
const variableName = /^[A-Za-z_][\w.-]*$/;
// A line of authorized_keys. The CRDs have the same rule for literal values.
const sshKeyLine = /^\s*(#|$)|(^|\s)(ssh|ecdsa|sk)-\S+\s+AAAA/;
const fileName = /^\.?[\w-][\w.-]{0,252}$/;

class InputError extends Error {
  readonly reason: string;

  constructor(message: string, reason = 'InvalidInput') {
    super(message);
    this.reason = reason;
  }
}

/** Computes what an instance gets from its fields. A problem in one part does not hold up changes to the others. */
export function resolveEnvAndFileInputs(
  fields: InputFields,
  getSource: GetSecretOrConfigMap,
): ResolvedInputs {
  const problems: InputError[] = [];
  const attempt = <T>(resolve: () => T): T | undefined => {
    try {
      return resolve();
    } catch (error) {
      if (!(error instanceof InputError)) throw error;
      problems.push(error);
      return undefined;
    }
  };
  const environment = attempt(() => resolveEnvironment(fields, getSource));
  const seed = attempt(() => resolveSeed(fields.cloudInit ?? {}, getSource));
  const byPath = Map.groupBy(fields.files ?? [], ({ path }) => path);
  const capacity = { bytes: maxFileBytes, count: maxFileCount };
  const directories = [...byPath].map(([path, entries]) => ({
    path,
    files: attempt(() => {
      const outer = [...byPath.keys()].find((other) => path.startsWith(`${other}/`));
      if (outer !== undefined)
        throw new InputError(`files: ${path} is inside ${outer}; use separate directories`);
      return resolveFiles(entries, getSource, capacity);
    }),
  }));
  const [first] = problems;
  return {
    values: { environment, seed, directories },
    ...(first && { problem: { reason: first.reason, message: first.message } }),
  };
}

function resolveEnvironment(
  { env = [], envFrom = [] }: InputFields,
  getSource: GetSecretOrConfigMap,
): Record<string, string> {
  const variables = new Map<string, string>();
  let bytes = 0;
  const set = (name: string, value: string): void => {
    const before = variables.get(name);
    bytes += Buffer.byteLength(value) + (before === undefined ? name.length + 2 : -Buffer.byteLength(before));
    if (bytes > maxEnvironmentBytes) throw describeExcess(name);
    if (value.includes('\0'))
      throw new InputError(`env: the value of ${name} contains NUL; use files for it`);
    variables.set(name, value);
  };
  for (const { prefix = '', ...from } of envFrom) {
    const reference = readReference(from);
    for (const [key, content] of readKeys(reference, getSource)) {
      if (!variableName.test(prefix + key))
        throw new InputError(
          `envFrom: ${describe({ ...reference, key })} is not a valid variable name; set a prefix, or rename the key`,
        );
      set(prefix + key, toText({ ...reference, key }, content));
    }
  }
  for (const { name, value = '', valueFrom } of env) {
    const text = valueFrom ? readText(readReference(valueFrom), getSource) : expand(name, value, variables);
    if (text !== undefined) set(name, text);
  }
  return Object.fromEntries(variables);
}

/** As in a Pod, a reference ends at the first `)`, and one to an unknown variable stays as it is. */
function expand(name: string, value: string, variables: ReadonlyMap<string, string>): string {
  let length = 0;
  // No reference begins after the last `)`, and searching there would take quadratic time.
  const end = value.lastIndexOf(')') + 1;
  const head = value.slice(0, end).replaceAll(/\$\$|\$\(([^)]*)\)/g, (whole, other: string | undefined) => {
    const text = other === undefined ? '$' : (variables.get(other) ?? whole);
    length += text.length;
    if (length > maxEnvironmentBytes) throw describeExcess(name);
    return text;
  });
  return head + value.slice(end).replaceAll('$$', '$');
}

function describeExcess(name: string): InputError {
  return new InputError(`env and envFrom exceed the limit of 96KiB at ${name}; use files for large values`);
}

function resolveSeed(
  cloudInit: InstanceCloudInit,
  getSource: GetSecretOrConfigMap,
): NonNullable<InputValues['seed']> {
  const files = cloudInitSeedFields.flatMap(([field, file]) => {
    const from = cloudInit[`${field}From`];
    const text = from && readText(readReference(from), getSource);
    return text === undefined ? [] : [[file, text] as const];
  });
  const texts = (cloudInit.sshKeys ?? []).map(({ value = '', valueFrom }) =>
    valueFrom ? readSshKeys(readReference(valueFrom), getSource) : value,
  );
  if (texts.reduce((sum, text) => sum + text.length, 0) > mebibyte)
    throw new InputError('cloudInit.sshKeys exceed the limit of 1MiB');
  const lines = texts.flatMap((text) => text.split('\n')).map((line) => line.trim());
  return {
    files: Object.fromEntries(files),
    sshKeys: [...new Set(lines.filter((line) => /^[^#]/.test(line)))],
  };
}

function readSshKeys(reference: SecretOrConfigMapRef, getSource: GetSecretOrConfigMap): string {
  const text = readText(reference, getSource) ?? '';
  const index = text.split('\n').findIndex((line) => !sshKeyLine.test(line));
  if (index < 0) return text;
  throw new InputError(
    `cloudInit.sshKeys: line ${index + 1} of ${describe(reference)} is not a public SSH key; use lines such as "ssh-ed25519 AAAA..."`,
  );
}

/** Resolves the instance's files, and subtracts them from the remaining `capacity`. */
function resolveFiles(
  entries: readonly InstanceFile[],
  getSource: GetSecretOrConfigMap,
  capacity: { bytes: number; count: number },
): readonly InputFile[] {
  const files = new Map<string, InputFile>();
  for (const entry of entries) {
    const { path, items, mode = '644', uid = 0, gid = 0 } = entry;
    const reference = readReference(entry);
    const keys = readKeys(reference, getSource);
    const wanted: NonNullable<InstanceFile['items']> = items ?? [...keys.keys()].map((key) => ({ key }));
    for (const { key, path: name = key, mode: own = mode } of wanted) {
      const content = pickKey({ ...reference, key }, keys);
      if (content === undefined) continue;
      if (!fileName.test(name))
        throw new InputError(
          `files: ${describe({ ...reference, key })} is not a valid file name; rename the key`,
        );
      capacity.bytes -= content.length;
      capacity.count -= 1;
      if (capacity.bytes < 0 || capacity.count < 0)
        throw new InputError(`files exceed the limit of 4MiB or ${maxFileCount} files at ${path}/${name}`);
      files.set(name, { name, base64: content.toString('base64'), mode: Number.parseInt(own, 8), uid, gid });
    }
  }
  return [...files.values()];
}

function readText(reference: SecretOrConfigMapRef, getSource: GetSecretOrConfigMap): string | undefined {
  const content = pickKey(reference, readKeys(reference, getSource));
  return content && toText(reference, content);
}

function toText(reference: SecretOrConfigMapRef, content: Buffer): string {
  if (isUtf8(content) && !content.includes(0)) return content.toString();
  throw new InputError(`${describe(reference)} is not UTF-8 text without NUL; use files for binary data`);
}

function readKeys(
  reference: SecretOrConfigMapRef,
  getSource: GetSecretOrConfigMap,
): ReadonlyMap<string, Buffer> {
  const { kind, name, optional } = reference;
  const source = getSource(reference);
  if (source === 'unknown')
    throw new InputError(`this member has not read ${kind} "${name}" yet`, `${kind}NotReady`);
  if (source === undefined && optional !== true)
    throw new InputError(`${kind} "${name}" does not exist; create it, or set optional`, `${kind}NotFound`);
  const { data = {}, binaryData = {} }: Partial<ConfigMap> = source ?? {};
  const decode = (map: Record<string, string>, encoding: BufferEncoding) =>
    Object.entries(map).map(([key, text]) => [key, Buffer.from(text, encoding)] as const);
  return new Map([...decode(data, kind === 'Secret' ? 'base64' : 'utf8'), ...decode(binaryData, 'base64')]);
}

function pickKey(
  { kind, name, key = '', optional }: SecretOrConfigMapRef,
  keys: ReadonlyMap<string, Buffer>,
): Buffer | undefined {
  if (keys.has(key) || optional === true) return keys.get(key);
  throw new InputError(`${kind} "${name}" has no key "${key}"; add it, or set optional`, 'KeyNotFound');
}

function describe({ kind, name, key = '' }: SecretOrConfigMapRef): string {
  return `key "${key}" of ${kind} "${name}"`;
}
