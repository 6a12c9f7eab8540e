// The release archive has the documentation but not the source, so Markdown links into the source become plain text.

import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

const RELATIVE_LINK = /!?\[([^\]]*)\]\((?![a-z]+:)([^)#\s]+)[^)\s]*\)/g;

/** @param {string} archive the folder with the archive's files, laid out as in the repository */
export function unlinkSourceFiles(archive) {
  const pages = readdirSync(archive, { recursive: true }).filter((name) => name.endsWith('.md'));
  for (const page of pages) {
    const text = readFileSync(join(archive, page), 'utf8');
    const unlinked = text.replace(RELATIVE_LINK, (link, label, target) => {
      const path = join(dirname(page), target);
      if (existsSync(join(archive, path)) || !existsSync(path)) return link;
      const isPath = label.replaceAll('`', '') === path;
      return isPath ? `\`${path}\` (in the source)` : `${label} (\`${path}\` in the source)`;
    });
    writeFileSync(join(archive, page), unlinked);
  }
}
