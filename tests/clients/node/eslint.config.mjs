// The linter's rules for the package and its tests; run in a folder that has clients/node and tests/clients/node.
import js from '@eslint/js';
import typescript from 'typescript-eslint';

const node = Object.fromEntries(
  ['AbortController', 'AbortSignal', 'Buffer', 'URL', 'client', 'console', 'fetch', 'globalThis',
    'performance', 'process', 'setImmediate']
    .map((name) => [name, 'readonly']));

export default [
  {ignores: ['**/dist/', '**/node_modules/', '**/generated/', '**/example*.mjs']},
  js.configs.recommended,
  {rules: {'max-len': ['error', 120], 'no-unused-vars': ['error', {varsIgnorePattern: '^_'}]}},
  {files: ['**/*.mjs'], languageOptions: {globals: node}},
  ...typescript.configs.strictTypeChecked.map((config) => ({...config, files: ['clients/node/src/**/*.{ts,mts}']})),
  {
    files: ['clients/node/src/**/*.{ts,mts}'],
    languageOptions: {parserOptions: {projectService: true, tsconfigRootDir: process.cwd()}},
    rules: {
      '@typescript-eslint/explicit-function-return-type': ['error', {allowExpressions: true}],
      '@typescript-eslint/restrict-template-expressions': ['error', {allowNumber: true}],
    },
  },
  {
    files: ['clients/node/src/**/*.ts'],
    ignores: ['**/library-internals.ts'],
    rules: {
      'no-restricted-syntax': ['error', {
        selector: 'Identifier[name=/^_+[a-z]/], Literal[value=/^_+[a-z]/]',
        message: "Another library's private member belongs in values/library-internals.ts.",
      }],
    },
  },
];
