// Puts the manual and the licence, which the repository keeps once, into the package that npm is about to pack.
import {copyFileSync} from 'node:fs';

const root = new URL('../../../', import.meta.url);
const here = new URL('../', import.meta.url);
copyFileSync(new URL('docs/guides/node.md', root), new URL('README.md', here));
copyFileSync(new URL('LICENSE', root), new URL('LICENSE', here));
