// The packages are in the cache of tools/setup, which tools/lint names, so that building the dashboard does not install them.
import { createRequire } from 'node:module';

const require = createRequire(`${process.env.WEIR_NODE_PACKAGES}/`);
const js = require('@eslint/js');
const typescript = require('typescript-eslint');

export default [
  js.configs.recommended,
  ...typescript.configs.recommended,
  { files: ['**/*.{js,mjs}'], languageOptions: { globals: { ...require('globals').node, ...require('globals').browser } } },
];
