import { packTexts } from '../../base/tar/plain-files.ts';
import type { ImageTemplate } from './image-metadata.ts';

export interface PublishedMetadata {
  /** The kernel's name, such as x86_64. */
  readonly architecture: string;
  readonly createdAtMs: number;
  readonly properties: Readonly<Record<string, string>>;
  readonly templates?: readonly ImageTemplate[] | undefined;
}

/** Returns a tarball with `metadata.yaml`, the first of an image's two files. The YAML is written as JSON. */
export function buildMetadataTarball({
  architecture,
  createdAtMs,
  properties,
  templates = [],
}: PublishedMetadata): Buffer {
  const created = Math.floor(createdAtMs / 1_000);
  const described = templates.map(
    ({ path, file, when, isCreateOnly, properties: own }) =>
      [path, { template: file, when, create_only: isCreateOnly, properties: own }] as const,
  );
  const document = {
    architecture,
    creation_date: created,
    properties,
    templates: described.length === 0 ? undefined : Object.fromEntries(described),
  };
  const files = new Map([
    ['metadata.yaml', `${JSON.stringify(document, undefined, 2)}\n`],
    ...templates.map(({ file, text }) => [`templates/${file}`, text] as const),
  ]);
  return packTexts(files, createdAtMs);
}
