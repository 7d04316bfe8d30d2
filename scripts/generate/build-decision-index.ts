import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';

const introduction = `# Decisions

Each record has the context of one design decision, and its consequences. \`npm run generate\` writes this list.`;

/** Returns the page that lists the ADRs in this directory. */
export async function buildDecisionIndex(directory: string): Promise<string> {
  const files = (await readdir(directory)).filter((file) => /^\d{4}-.+\.md$/.test(file)).toSorted();
  const items: string[] = [];
  for (const file of files) {
    const text = await readFile(join(directory, file), 'utf8');
    const [, number, title] = /^# (\d+)\. (.+)/.exec(text) ?? [];
    if (title === undefined || Number(number) !== Number(file.slice(0, 4)))
      throw new Error(`${file} must start with "# NUMBER. Title", with the number in its name`);
    const status = text.includes('**Status.** Partly superseded') ? ' (partly superseded)' : '';
    items.push(`- [${number}. ${title}](${file})${status}`);
  }
  return `${introduction}\n\n${items.join('\n')}\n`;
}
