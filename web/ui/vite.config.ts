import { defineConfig, type Plugin } from 'vite';
import { diagnosisTemplates } from './scripts/diagnosis.mjs';

const target = process.env.WEIR_URL ?? 'http://127.0.0.1:8081';

/**
 * uPlot chooses its features at run time, so the bundler cannot drop those that the charts never use: bars, steps,
 * splines, joins, its legend, scatter plots, logarithmic scales, bands, a vertical time axis, the focus on one series,
 * and series that are added later. Remove a row to use one of them.
 */
const unusedOfCharts: [RegExp, string][] = [
  [/^\t(uPlot[.](join|rangeLog|rangeAsinh) =|[(]paths[.](stepped|bars|spline) ).*/gm, ''],
  [/const showLegend = legend[.]show/, 'const showLegend = false'],
  [/\bmode == 2/g, 'false'],
  [/\b(\w+[.])?distr (==|>=) [34]\b/g, 'false'],
  [/bandClipDir != 0|flags != 0(?= && bands)/g, 'false'],
  [/\bscaleX[.]ori(?= == )/g, '0'],
  [/const cursorFocus = focus[.]prox >= 0/, 'const cursorFocus = false'],
  [/^\tself[.]((add|set|del)Band|(add|del)Series) = .*/gm, ''],
];
const leanCharts: Plugin = {
  name: 'lean-charts',
  transform: (code, id) =>
    id.endsWith('/uPlot.esm.js') ? unusedOfCharts.reduce((text, edit) => text.replace(...edit), code) : null,
};

// One page, and hashed files for its script, its style sheet and what is loaded on demand: what embed.mjs puts into the binary.
export default defineConfig({
  base: './',
  plugins: [leanCharts],
  define: { DIAGNOSIS_TEMPLATES: JSON.stringify(diagnosisTemplates()) },
  build: {
    target: 'es2022',
    cssCodeSplit: false,
    modulePreload: false,
    assetsInlineLimit: 0,
    reportCompressedSize: false,
    rolldownOptions: {
      output: {
        chunkFileNames: ({ facadeModuleId, name }) =>
          `assets/${/(\w+)[/]index[.]ts$/.exec(facadeModuleId ?? '')?.[1] ?? name}-[hash].js`,
      },
    },
  },
  // `npm run dev` against a running node or weir_web_demo.
  server: { proxy: { '/v1': { target, ws: true }, '/api': { target } } },
});
