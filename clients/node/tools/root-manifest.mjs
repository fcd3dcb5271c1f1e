// Prints the package.json of the repository's root, which npm reads when it installs from a git URL. It describes the
// same package as clients/node/package.json, with paths relative to the root.
import {readFileSync} from 'node:fs';

const HERE = 'clients/node';
const fromRoot = (value) => typeof value === 'string' ? value.replace(/^\.\//, `./${HERE}/`) :
  Object.fromEntries(Object.entries(value).map(([key, inner]) => [key, fromRoot(inner)]));

const manifest = JSON.parse(readFileSync(new URL('../package.json', import.meta.url), 'utf8'));
// dist is committed, so an installation from git needs no build step.
const {scripts: _scripts, devDependencies: _devDependencies, ...rest} = manifest;
const {main, types, exports: exported, files} = manifest;
console.log(JSON.stringify({
  '//': `Made by ${HERE}/tools/root-manifest.mjs, for npm install from this repository's git URL.`,
  ...rest,
  main: fromRoot(main),
  types: fromRoot(types),
  exports: {...fromRoot(exported), './package.json': './package.json'},
  files: files.map((file) => `${HERE}/${file}`),
}, null, 2));
