import { showText } from '../../../base/tar/entry.ts';
import type { LeaveOut } from '../tree-writer.ts';
import { fieldsOf, listOf, parseFields, textOf } from './parse-index.ts';

// What members take.
export const mostTemplateBytes = 65_536;
const mostTemplates = 32;
const templateName = /^\w[\w.+@-]{0,88}$/;

/**
 * The templates of the image that a container came from, which copies of it need. `files` are those beside its rootfs.
 * Those for `create` would overwrite what its owner has made of them; but /etc/hostname is never unpacked.
 */
export function keepTemplates(files: ReadonlyMap<string, string>, hasRun: boolean, leaveOut: LeaveOut) {
  const metadata = parseFields(files.get('metadata.yaml') || '{}', 'metadata.yaml');
  const texts = new Map<string, string>();
  const kept: (readonly [string, object])[] = [];
  for (const [path, said] of Object.entries(fieldsOf(metadata['templates']))) {
    const template = fieldsOf(said);
    const file = textOf(template['template']);
    const text = files.get(`templates/${file}`);
    if (text === undefined || !templateName.test(file) || kept.length === mostTemplates) {
      leaveOut('templates', `that for ${showText(path)}`);
      continue;
    }
    const isDone = hasRun && !/^\/?etc\/hostname$/.test(path);
    const when = listOf(template['when']).filter((trigger) => !(isDone && trigger === 'create'));
    kept.push([path, { ...template, when }]);
    texts.set(`templates/${file}`, text);
  }
  return { described: { properties: metadata['properties'], templates: Object.fromEntries(kept) }, texts };
}
