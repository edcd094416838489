// What the browser tests of the dashboard share: the demo server, Chromium, and the questions asked of a page.
import { spawn } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { createInterface } from 'node:readline';

/** DEMO_BINARY UI_DIR [SCREENSHOT_DIR]. Exit 77: no chromium here. */
export const [demoBinary, uiDir, shots] = process.argv.slice(2);
const require = createRequire(resolve(uiDir, 'package.json'));
// The whole browser now and then stops drawing a page for good when its window is resized; the shell has no windows.
const chromiumPath = process.env.CHROMIUM ?? '/usr/bin/chromium-headless-shell';
if (!existsSync(chromiumPath)) {
  console.log(`no ${chromiumPath}: apt-get install chromium-headless-shell`);
  process.exit(77);
}
const { chromium } = require('playwright-core');
const axe = readFileSync(require.resolve('axe-core/axe.min.js'), 'utf8');

/** weir_web_demo with these arguments; `say` writes a command to it. */
export async function startDemo(...args) {
  const demo = spawn(demoBinary, args, { stdio: ['pipe', 'pipe', 'inherit'] });
  const line = await new Promise((done, reject) => {
    createInterface({ input: demo.stdout }).once('line', done);
    demo.once('exit', (code) => reject(new Error(`demo ended with ${code}`)));
  });
  return {
    url: JSON.parse(line).http,
    say: (text) => demo.stdin.write(text + '\n'),
    stop: () =>
      new Promise((done) => {
        demo.once('exit', done);
        demo.stdin.end('quit\n');
      }),
  };
}

export async function launch() {
  const profile = mkdtempSync(join(tmpdir(), 'weir-ui-'));
  const quiet = ['--disable-background-networking', '--disable-component-update', '--disable-sync', '--no-first-run'];
  // While one works on the page, WEIR_UI_DIST is a folder that `vite build` has written: no need to link it in.
  const dist = process.env.WEIR_UI_DIST;
  // To Chromium, a page that is served from there has no address, and so may not connect to this machine.
  if (dist) quiet.push('--disable-features=LocalNetworkAccessChecks,LocalNetworkAccessChecksWebSockets');
  const context = await chromium.launchPersistentContext(profile, {
    executablePath: chromiumPath,
    headless: true,
    viewport: { width: 1440, height: 900 },
    colorScheme: 'light',
    locale: 'en-GB',
    ignoreHTTPSErrors: true, // a local cluster has its own CA
    args: ['--headless', '--no-sandbox', '--disable-gpu', '--disable-quic', ...quiet],
  });
  if (dist)
    await context.route(/^https?:[/][/][^/]+[/](?!v1[/]|api[/]|metrics|schemas|subjects|healthz|readyz)/, (route) => {
      const file = join(dist, new URL(route.request().url()).pathname);
      if (file.match(/[.](js|css|svg)$/)) return route.fulfill({ path: file });
      const body = readFileSync(join(dist, 'index.html'), 'utf8').replaceAll('="./', '="/');
      return route.fulfill({ body, contentType: 'text/html' });
    });
  const close = async () => {
    await context.close();
    rmSync(profile, { recursive: true, force: true });
  };
  return { context, close };
}

/** Returns when the texts of the other language have been loaded. */
export async function toggleLanguage(page) {
  const before = await page.getAttribute('html', 'lang');
  await page.evaluate(() => document.querySelector('.lang').click());
  await page.locator(`html:not([lang="${before}"])`).waitFor({ state: 'attached' });
}

let failures = 0;
/** WEIR_UI_ONLY: a part of the names of the tests to run. */
export async function test(name, body) {
  if (!name.includes(process.env.WEIR_UI_ONLY ?? '')) return;
  const started = Date.now();
  try {
    await body();
    console.log(`ok   ${name} (${Date.now() - started} ms)`);
  } catch (error) {
    failures++;
    console.log(`FAIL ${name}\n${error.stack}`);
  }
}
export const exitCode = () => (failures ? 1 : 0);

const allRules = ['wcag2a', 'wcag2aa', 'wcag21a', 'wcag21aa', 'wcag22aa', 'best-practice'];
/** What axe finds, and why. `rules` holds tags or rule ids; the default is WCAG 2.2 AA and best practices. */
export async function violations(page, rules = allRules) {
  // Our content security policy refuses axe as a script of the page; evaluate() is not bound by it.
  if (!(await page.evaluate(() => 'axe' in window))) await page.evaluate(axe);
  return page.evaluate(async (runOnly) => {
    const { violations } = await window.axe.run(document, { runOnly, resultTypes: ['violations'] });
    const where = (v) => v.nodes.slice(0, 3).map((n) => n.target.join(' '));
    return violations.map((v) => `${v.id}: ${where(v).join(' | ')}\n${v.nodes[0].failureSummary}`);
  }, rules);
}

/**
 * What a page looks like once it is drawn: pixels by which it is wider than its window, its height, the texts that leave
 * their box or are cut without a tooltip, and the kinds of elements on it (tag and classes, with those of the parent).
 */
export const inspect = (page) =>
  page.evaluate(async () => {
    await new Promise((done, reject) => {
      requestAnimationFrame(() => requestAnimationFrame(done));
      setTimeout(reject, 60_000, new Error('the browser has stopped drawing this page'));
    });
    const { scrollWidth, clientWidth, scrollHeight } = document.documentElement;
    const texts = [];
    const kinds = new Set();
    const kind = (e) => `${e.tagName}.${e.getAttribute('class') ?? ''}`;
    for (const e of document.querySelectorAll('body *')) {
      kinds.add(`${kind(e.parentElement)} > ${kind(e)}`);
      if (![...e.childNodes].some((n) => n.nodeType === 3 && n.data.trim()) || e.closest('.sr, .skip, svg')) continue;
      if (e.getBoundingClientRect().left < 0 && !e.closest('nav')) texts.push(`${kind(e)} begins outside the window`);
      if (!e.clientWidth || e.scrollWidth <= e.clientWidth + 1) continue;
      const { overflowX, clipPath } = getComputedStyle(e);
      if (overflowX === 'auto' || overflowX === 'scroll' || clipPath !== 'none') continue;
      if (overflowX === 'visible') texts.push(`${kind(e)} is too narrow for “${e.textContent}”`);
      else if (!e.closest('[title]')) texts.push(`${kind(e)} cuts “${e.textContent}”`);
    }
    return {
      over: scrollWidth - clientWidth,
      height: scrollHeight,
      texts: texts.slice(0, 5),
      kinds: [...kinds],
    };
  });
