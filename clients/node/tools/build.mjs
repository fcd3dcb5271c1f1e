// Makes dist/ from the sources. It is committed: npm runs no scripts of packages that it installs from a git URL,
// unless the user has approved them.
import {execFileSync} from 'node:child_process';
import {rmSync} from 'node:fs';
import {fileURLToPath} from 'node:url';

const here = (path) => fileURLToPath(new URL(`../${path}`, import.meta.url));

await import('./make-wire.mjs');
rmSync(here('dist'), {recursive: true, force: true});
const compiler = fileURLToPath(new URL('bin/tsc', import.meta.resolve('typescript/package.json')));
execFileSync(process.execPath, [compiler, '-p', here('tsconfig.json')], {stdio: 'inherit'});
