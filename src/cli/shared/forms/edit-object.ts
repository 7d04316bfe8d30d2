import type { KubernetesObject } from '../../../api/meta.ts';
import { keyOf, parseKey, type Resource } from '../../../api/resource.ts';
import { openEditor } from '../../../base/open-editor.ts';
import { isNull, type YamlNode } from '../../../documents/node.ts';
import { parseDocument } from '../../../documents/parse-yaml.ts';
import { readStandardInput, standardInput } from '../../../documents/read-text.ts';
import type { ClusterConnection } from '../cluster-connection.ts';
import { formatError } from '../format-error.ts';
import { retryOnConflict } from '../../../runtime/retry-on-conflict.ts';
import { formatYaml } from '../yaml.ts';
import { printNote, readInputDocument, type Input, type InputOptions } from './read-input.ts';

type Editable<Spec> = KubernetesObject & { readonly spec?: Spec | undefined };

/** Replaces an object's spec with the document on standard input, or at a terminal with what the user saves in an editor. */
export async function editObject<Spec extends object>(
  connection: ClusterConnection,
  resource: Resource<KubernetesObject>,
  stored: Editable<Spec>,
  options: Pick<InputOptions<Spec>, 'form' | 'site'> = {},
): Promise<void> {
  const title = `${resource.kind} ${stored.metadata.name}`;
  const spec = stored.spec ?? ({} as Spec); // only a spec without required fields can be absent
  const save = async (input: YamlNode, whenBoth: 'lxd' | 'spec'): Promise<void> => {
    if (isNull(input)) {
      console.error('Nothing changed.');
      return;
    }
    const read = await readInputDocument(connection, resource, { ...options, input, stored: spec, whenBoth });
    await read.write(() => replace(connection, resource, stored, read));
    console.error(`${title} changed.`);
  };
  if (process.stdin.isTTY) await editInEditor(title, formatYaml(spec), (input) => save(input, 'spec'));
  else await save(parseDocument(await readStandardInput(), standardInput), 'lxd');
}

async function editInEditor(
  title: string,
  before: string,
  save: (input: YamlNode) => Promise<void>,
): Promise<void> {
  const header = `# Desired state of ${title}. Lines that begin with "#" are ignored.\n`;
  const state: { text: string; refused?: string } = { text: header + before };
  for (;;) {
    const saved = await openEditor(state.text, process.env);
    const spec = saved.replace(/^#.*\n?/gm, '');
    try {
      await save(parseDocument(spec === before ? '' : saved, 'the edited file'));
      return;
    } catch (error) {
      if (spec.trimEnd() === state.refused) throw error;
      state.refused = spec.trimEnd();
      // The comment goes at the end, so that the line number in the message stays correct.
      const problem = formatError(error).replaceAll('\n', '\n# ');
      const kept = saved.replace(/^# Refused: .*\n(#.*\n?)*/m, '').replace(/\n?$/, '\n');
      state.text = `${kept}# Refused: ${problem}\n# Save without changes to cancel.\n`;
    }
  }
}

/** The status changes while the user types. Only another change of the spec is a conflict. */
function replace<Spec>(
  { clusterApi, signal }: ClusterConnection,
  resource: Resource<KubernetesObject>,
  stored: Editable<Spec>,
  { spec, given, metadata }: Input<Spec>,
): Promise<KubernetesObject> {
  const { name, uid, generation } = stored.metadata;
  if (given.name !== undefined && given.name !== name)
    printNote(`the input is named ${given.name}; it is applied to ${name}`);
  return retryOnConflict(async () => {
    const latest = await clusterApi.get(resource, parseKey(keyOf(stored)), signal);
    if (latest === undefined || latest.metadata.uid !== uid || latest.metadata.generation !== generation)
      throw new Error(`${resource.kind} ${name} was changed or deleted during the edit; nothing was written`);
    // A document with this object's uid lists all its labels and annotations, so it replaces them. Any other adds to them.
    const { labels, annotations, ...rest } = latest.metadata;
    const kept = given.uid === uid ? {} : { ...(labels && { labels }), ...(annotations && { annotations }) };
    const object = { ...latest, metadata: { ...rest, ...kept, ...metadata }, spec };
    return clusterApi.update(resource, object, signal);
  });
}
