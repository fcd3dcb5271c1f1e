// Copies the repository's manual and licence into the package before npm packs it.
import {copyFileSync, readFileSync, writeFileSync} from 'node:fs';

const root = new URL('../../../', import.meta.url);
const here = new URL('../', import.meta.url);
const pages = ['docs/guides/node.md', 'docs/reference/node.md', 'docs/concepts.md']
  .map((page) => readFileSync(new URL(page, root), 'utf8'));
const manual = pages.join('\n').replaceAll('(../concepts.md#', '(#').replaceAll('(../concepts.md)', '(#concepts)');
writeFileSync(new URL('README.md', here), manual);
copyFileSync(new URL('LICENSE', root), new URL('LICENSE', here));
