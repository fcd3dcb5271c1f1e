// The rules of lint_javascript in tests/clients/node/section. Paths are relative to the repository's root.
const js = require('@eslint/js');
const globals = require('globals');

module.exports = [
  js.configs.recommended,
  {
    languageOptions: {sourceType: 'commonjs', globals: globals.node},
    rules: {
      'no-extra-semi': 'error', 'no-inner-declarations': 'error', 'no-mixed-spaces-and-tabs': 'error',
      'no-unused-vars': ['error', {caughtErrors: 'none'}],
    },
  },
  {files: ['coordinator/console/*.js'], languageOptions: {sourceType: 'module', globals: globals.browser}},
];
