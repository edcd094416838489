// node unit.mjs: bundles the unit tests of the dashboard's pure modules (tests/web/ui) and runs them with node's own runner.
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'vite';

const tests = fileURLToPath(new URL('../../../tests/web/ui/', import.meta.url));
const out = mkdtempSync(join(tmpdir(), 'weir-ui-unit-'));
try {
  const names = readdirSync(tests).filter((name) => name.endsWith('.test.ts'));
  await build({
    logLevel: 'error',
    ssr: { noExternal: true },
    build: {
      ssr: true,
      outDir: out,
      sourcemap: 'inline',
      rolldownOptions: {
        input: names.map((name) => join(tests, name)),
        output: { entryFileNames: '[name].mjs', chunkFileNames: '[name]-[hash].mjs' },
      },
    },
  });
  const files = names.map((name) => join(out, name.replace(/ts$/, 'mjs')));
  const run = spawnSync(process.execPath, ['--enable-source-maps', '--test', '--test-reporter=spec', ...files], {
    stdio: 'inherit',
  });
  process.exitCode = run.status ?? 1;
} finally {
  rmSync(out, { recursive: true, force: true });
}
