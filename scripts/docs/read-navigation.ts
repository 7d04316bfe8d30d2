/** As MkDocs takes it: a page, or pages under a title. */
export type Entry = Record<string, Entry[] | string> | string;

/**
 * The navigation is what `docs/index.md` lists: its headings are tabs and groups, and the first link of each item is a page.
 * `listDirectory` answers the pages that hang below one, its own first.
 */
export function readNavigation(index: string, listDirectory: (page: string) => readonly string[]): Entry[] {
  const tabs: Entry[] = [{ Home: 'index.md' }];
  let tab = tabs;
  let group = tabs;
  for (const [, marks, heading = '', title = '', page = ''] of index.matchAll(
    /^(#{2,3}) (.+)$|^- \[(.+?)\]\((.+?)\)/gm,
  )) {
    if (marks === undefined) {
      const pages = listDirectory(page);
      group.push({ [title]: pages.length > 1 ? [...pages] : page });
    } else {
      group = [];
      (marks === '##' ? tabs : tab).push({ [heading]: group });
      if (marks === '##') tab = group;
    }
  }
  return tabs;
}
