import { CORE_SCHEMA, load, mergeTag, YAMLException } from 'js-yaml';
import { findNoBreakSpace, noBreakSpaceProblem } from '../../base/find-no-break-space.ts';
import { maxJsonValues } from '../../base/json-limits.ts';
import { createExpansionBudget, type ExpansionBudget } from '../../documents/limits.ts';
import { DecodeError, maxDepth, ValueCount } from './decode-error.ts';
import { decodeJson } from './decode-json.ts';

/**
 * The size of YAML is limited, because parsing it takes several times as long as JSON, and blocks all other requests
 * meanwhile.
 */
const maxLength = 1024 * 1024;
const schema = CORE_SCHEMA.withTags(mergeTag);
/** The limit of aliases, which is generous for hand-written files with anchors. */
const maxAliases = 200;

/**
 * Decodes one YAML document into plain JSON values, with every alias expanded to a copy. Clients mostly send JSON labelled
 * as YAML, which goes through the JSON decoder to keep integers exact. Duplicate keys are an error in YAML.
 */
export function decodeYaml(bytes: Uint8Array | string): unknown {
  const text = typeof bytes === 'string' ? bytes : new TextDecoder().decode(bytes);
  if (text.trim() === '') throw new DecodeError('yaml: the document is empty');
  const asJson = text.trimStart().startsWith('{') ? tryJson(text) : undefined;
  if (asJson !== undefined) return asJson;
  if (text.length > maxLength) {
    throw new DecodeError(
      `yaml: the document is longer than ${maxLength} characters; use JSON for larger documents`,
    );
  }
  // Without aliases, a document has fewer values than characters.
  const nodes = Math.max(text.length, maxJsonValues - 1);
  return copyPlain(
    loadDocument(text),
    { ...createExpansionBudget(text.length), nodes, values: new ValueCount() },
    0,
  );
}

/** YAML in flow style begins with a brace as well. */
function tryJson(text: string): unknown {
  try {
    const { value, duplicateFields } = decodeJson(text);
    return duplicateFields.length === 0 ? value : undefined;
  } catch (error) {
    if (error instanceof DecodeError) return undefined;
    throw error;
  }
}

function loadDocument(text: string): unknown {
  try {
    return load(text, { schema, maxAliases, maxDepth });
  } catch (error) {
    if (!(error instanceof YAMLException)) throw error;
    const line = findNoBreakSpace(text, error.mark?.line ?? 0);
    const problem = line === undefined ? error.message : `line ${line + 1}: ${noBreakSpaceProblem}`;
    throw new DecodeError(`yaml: ${problem}`, { cause: error });
  }
}

/** Through nested aliases, a few lines can expand to billions of values, or to as many copies of a long text. */
interface Budget extends ExpansionBudget {
  nodes: number;
  readonly values: ValueCount;
}

function copyPlain(value: unknown, budget: Budget, depth: number): unknown {
  budget.nodes -= 1;
  budget.values.add();
  if (typeof value === 'string') budget.chars -= value.length;
  if (budget.chars < 0 || budget.nodes < 0)
    throw new DecodeError('yaml: the document grows too large through its aliases');
  // This also stops an alias inside its own anchor.
  if (depth > maxDepth) throw new DecodeError(`yaml: exceeded max depth of ${maxDepth}`);
  if (Array.isArray(value)) return value.map((item) => copyPlain(item, budget, depth + 1));
  if (typeof value !== 'object' || value === null) return plainScalar(value);
  const entries = Object.entries(value).map(([key, member]) => {
    if (key === '__proto__') throw new DecodeError('yaml: the key "__proto__" is not allowed');
    budget.chars -= key.length;
    return [key, copyPlain(member, budget, depth + 1)] as const;
  });
  return Object.fromEntries(entries);
}

function plainScalar(value: unknown): unknown {
  if (typeof value === 'number' && !Number.isFinite(value)) {
    throw new DecodeError(`yaml: ${value} cannot be represented in JSON`);
  }
  return value;
}
