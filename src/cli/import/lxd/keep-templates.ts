import { showText } from '../../../base/tar/entry.ts';
import type { LeaveOut } from '../tree-writer.ts';
import { fieldsOf, listOf, parseFields, textOf } from './parse-index.ts';

// These limits on templates match those that members enforce.
export const maxTemplateBytes = 65_536;
const maxTemplates = 32;
const templateName = /^\w[\w.+@-]{0,88}$/;

/**
 * Keeps the templates of a container's image, which copies of it need. `files` are the files beside its rootfs. Once it has
 * run, the `create` trigger is dropped because it would overwrite the owner's changes, except for /etc/hostname, which is
 * never unpacked.
 */
export function keepTemplates(files: ReadonlyMap<string, string>, hasRun: boolean, leaveOut: LeaveOut) {
  const metadata = parseFields(files.get('metadata.yaml') || '{}', 'metadata.yaml');
  const texts = new Map<string, string>();
  const kept: (readonly [string, object])[] = [];
  for (const [path, said] of Object.entries(fieldsOf(metadata['templates']))) {
    const template = fieldsOf(said);
    const file = textOf(template['template']);
    const text = files.get(`templates/${file}`);
    if (text === undefined || !templateName.test(file) || kept.length === maxTemplates) {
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
