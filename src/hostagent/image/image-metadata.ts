import { toKernelArchitecture } from '../../api/image/architecture.ts';
import { requirementPrefix } from '../../api/image/requirements.ts';
import { isJsonObject, asObject } from '../../base/json-object.ts';
import { parseDocument } from '../../documents/parse-yaml.ts';
import { toJson, type Schema } from '../../documents/to-json.ts';
import type { CommandRunner } from '../exec/command.ts';
import { HostError, isHostError } from '../exec/host-error.ts';
import { limitMemory } from '../exec/limit-memory.ts';

export interface ImageMetadata {
  readonly architecture: string;
  /** RFC 3339. Absent if the image has no date. */
  readonly createdAt?: string;
  readonly properties: Readonly<Record<string, string>>;
  /** Absent if the image has no templates. */
  readonly templates?: readonly ImageTemplate[];
}

/** A file that is written into each instance of the image. */
export interface ImageTemplate {
  /** Absolute, inside the instance. */
  readonly path: string;
  /** The file's name in the image's `templates` directory. */
  readonly file: string;
  /** `create`, `copy`, `rename` or `start`. */
  readonly when: readonly string[];
  /** An existing file is left unchanged. */
  readonly isCreateOnly: boolean;
  readonly properties: Readonly<Record<string, string>>;
  readonly text: string;
}

const textMap: Schema = { additionalProperties: { type: 'string' } };
const templateSchema: Schema = { properties: { create_only: { type: 'boolean' }, properties: textMap } };
/** Declares properties as strings, so that `release: 22.10` is not parsed as a number. */
const schema: Schema = {
  properties: { properties: textMap, templates: { additionalProperties: templateSchema } },
};

const metadataLimitBytes = 1024 * 1024;
const readTimeoutMs = 5 * 60_000;
const longestProperty = 4_096;
const longestName = 256;
const maxProperties = 100;
const maxTemplates = 32;
const longestTemplate = 65_536;
/** tar runs this for each regular file and skips links, so one pass over the archive reads all templates. */
const printFile = '--to-command=printf "%s " "${TAR_FILENAME##*/}"; base64 -w0; echo';
/** The end of the year 9999. RFC 3339 cannot represent later dates. */
const latestSeconds = 253_402_300_800;

/** Reads `metadata.yaml` and the templates from a unified tarball or a metadata tarball. */
export async function readImageMetadata(
  commands: CommandRunner,
  path: string,
  signal: AbortSignal,
): Promise<ImageMetadata> {
  const args = ['--extract', '--no-recursion', '--occurrence=1', `--file=${path}`];
  const read = (...words: readonly string[]): Promise<string> =>
    commands.run(
      limitMemory({
        program: 'tar',
        args: [...args, ...words],
        timeoutMs: readTimeoutMs,
        outputLimitBytes: metadataLimitBytes,
      }),
      signal,
    );
  const readNamed = (how: string, names: readonly string[]): Promise<string> =>
    read(how, ...names).catch((error: unknown) => {
      if (!isHostError(error, 'CommandFailed')) throw error;
      return read(how, ...names.map((name) => `./${name}`));
    });
  const metadata = parseImageMetadata(await readNamed('--to-stdout', ['metadata.yaml']));
  if (metadata.templates === undefined) return metadata;
  const names = new Set(metadata.templates.map(({ file }) => `templates/${file}`));
  const lines = (await readNamed(printFile, [...names])).split('\n');
  return { ...metadata, templates: metadata.templates.map((template) => withText(template, lines)) };
}

function withText(template: ImageTemplate, lines: readonly string[]): ImageTemplate {
  const { file } = template;
  const encoded = lines.find((line) => line.startsWith(`${file} `))?.slice(file.length + 1);
  const text = Buffer.from(encoded ?? '', 'base64').toString();
  if (encoded !== undefined && text.length <= longestTemplate) return { ...template, text };
  throw new HostError(
    'NotSupported',
    `reading templates/${file}: it must be a regular file of at most ${longestTemplate} characters`,
  );
}

/** Keeps only the string properties; other values are for other programs. The templates are returned without their text. */
export function parseImageMetadata(text: string): ImageMetadata {
  const document = readYaml(text);
  const { architecture, creation_date: created, properties, templates } = document;
  if (typeof architecture !== 'string' || architecture === '' || architecture.length > longestName) {
    throw new HostError('NotSupported', 'reading metadata.yaml: it has no architecture');
  }
  return {
    architecture: toKernelArchitecture(architecture),
    ...(typeof created === 'number' && created > 0 && created < latestSeconds
      ? { createdAt: `${new Date(created * 1_000).toISOString().slice(0, 19)}Z` }
      : {}),
    properties: toProperties(properties),
    ...toTemplates(templates),
  };
}

function toTemplates(described: unknown): Pick<ImageMetadata, 'templates'> {
  const entries = isJsonObject(described) ? Object.entries(described) : [];
  if (entries.length > maxTemplates) {
    throw new HostError('NotSupported', `reading metadata.yaml: it has more than ${maxTemplates} templates`);
  }
  const templates = entries.map(([path, entry]): ImageTemplate => {
    const { template: file, when, create_only: createOnly, properties } = asObject(entry);
    if (typeof file !== 'string' || !/^\w[\w.+@-]{0,88}$/.test(file) || !/^[^\0]{1,1024}$/.test(path)) {
      const problem = `the template for ${path.slice(0, longestName)} must name a file in templates/, without slashes or spaces`;
      throw new HostError('NotSupported', `reading metadata.yaml: ${problem}`);
    }
    return {
      path: path.startsWith('/') ? path : `/${path}`,
      file,
      when: ['create', 'copy', 'rename', 'start'].filter(
        (name) => Array.isArray(when) && when.includes(name),
      ),
      isCreateOnly: createOnly === true,
      properties: toProperties(properties),
      text: '',
    };
  });
  return templates.length === 0 ? {} : { templates };
}

function readYaml(text: string): Readonly<Record<string, unknown>> {
  try {
    const document = toJson(parseDocument(text, 'metadata.yaml'), schema).value;
    if (isJsonObject(document)) return document;
  } catch (error) {
    throw new HostError('NotSupported', 'reading metadata.yaml: it is not YAML', { cause: error });
  }
  throw new HostError('NotSupported', 'reading metadata.yaml: it is not a mapping');
}

function toProperties(properties: unknown): Readonly<Record<string, string>> {
  if (!isJsonObject(properties)) return {};
  const texts = Object.entries(properties).flatMap(([key, value]) =>
    typeof value === 'string' && key.length <= longestName
      ? [[key, value.slice(0, longestProperty)] as const]
      : [],
  );
  // Requirements come first, so that the limit on the number of properties never drops one.
  const { true: required = [], false: others = [] } = Object.groupBy(texts, ([key]) =>
    String(key.startsWith(requirementPrefix)),
  );
  return Object.fromEntries(
    texts.length > maxProperties ? [...required, ...others].slice(0, maxProperties) : texts,
  );
}
