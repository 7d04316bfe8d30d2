import { existsSync, globSync, readFileSync } from 'node:fs';
import path from 'node:path';

/** Of a site that is built: links to files or headings that are not there, and whatever a page would load from elsewhere. */
export function findDeadLinks(site: string): readonly string[] {
  const files = globSync('**/*.html', { cwd: site, exclude: ['404.html'] });
  const pages = new Map(files.map((file) => [file, readFileSync(path.join(site, file), 'utf8')]));
  return [...pages].flatMap(([file, html]) =>
    [...html.matchAll(/<(\w+) (?:[^>]*? )?(?:href|src)="([^"]*)"/g)].flatMap(([, tag, link = '']) => {
      if (/^\w+:|^\/\//.test(link)) return tag === 'a' ? [] : `${file}: loads ${link}`;
      const [name = '', anchor = ''] = decodeURI(link).split('#');
      const target = name === '' ? file : path.join(path.dirname(file), name);
      const page = pages.get(target);
      const isThere =
        page === undefined
          ? existsSync(path.join(site, target))
          : anchor === '' || page.includes(` id="${anchor}"`);
      return isThere ? [] : `${file}: there is no ${link}`;
    }),
  );
}
