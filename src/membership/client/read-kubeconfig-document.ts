import { readFileSync } from 'node:fs';
import { CORE_SCHEMA, loadAll, mergeTag, YAMLException } from 'js-yaml';
import { isJsonObject } from '../../base/json-object.ts';
import { systemCodeOf } from '../../base/system-code-of.ts';
import { decodeLeniently } from '../../documents/decode-text.ts';

/** Reads one kubeconfig file as kubectl does: it may be empty, have merge keys, or be UTF-16, which PowerShell's `>` writes. */
export function readKubeconfigDocument(file: string): Readonly<Record<string, unknown>> {
  const [first, ...others] = parseDocuments(readText(file), file);
  if (others.length > 0) throw new Error(`${file} has more than one YAML document`);
  const content = first ?? {};
  // Do not skip an invalid file, or the command would go to the cluster of the next file in KUBECONFIG.
  if (!isJsonObject(content)) throw new Error(`${file} is not a YAML mapping`);
  return content;
}

function readText(file: string): string {
  try {
    return decodeLeniently(readFileSync(file)).text;
  } catch (error) {
    throw systemCodeOf(error) === 'EISDIR' ? new Error(`${file} is a directory`) : error;
  }
}

function parseDocuments(text: string, file: string): readonly unknown[] {
  try {
    return loadAll(text, { schema: CORE_SCHEMA.withTags(mergeTag) });
  } catch (error) {
    if (!(error instanceof YAMLException)) throw error;
    const line = error.mark === undefined ? '' : `, line ${error.mark.line + 1}`;
    // The parser's error is not attached as the cause, because it quotes nearby lines, which may hold a token or a key.
    throw new Error(`${file}${line}: ${error.reason}`);
  }
}
