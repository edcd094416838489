// What the tests in tasks/ share: three real nodes, the command line, and a page of node 1.
//   node tasks/NAME.mjs WEIR UI_DIR [SCREENSHOT_DIR]
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { demoBinary, exitCode, inspect, launch, shots, toggleLanguage, violations } from './browser.mjs';

export { test, toggleLanguage } from './browser.mjs';
export const binary = resolve(demoBinary);

/** Calls `ask` until it returns something truthy without throwing, and returns that. */
export async function until(what, ask, seconds = 60) {
  const deadline = Date.now() + seconds * 1000;
  for (;;) {
    let last;
    try {
      if ((last = await ask())) return last;
    } catch (error) {
      last = error.message;
    }
    assert.ok(Date.now() < deadline, `waited in vain for ${what}: ${last}`);
    await sleep(200);
  }
}

/** The first of 30 free ports, between those of the end-to-end tests and of the drills, which run at the same time. */
export async function freePorts() {
  const isFree = (port) =>
    new Promise((done) => {
      const server = createServer().once('error', () => done(false));
      server.listen(port, '127.0.0.1', () => server.close(() => done(true)));
    });
  for (;;) {
    const first = 19_200 + 30 * Math.floor(Math.random() * 60);
    if ((await Promise.all(Array.from({ length: 30 }, (_, i) => isFree(first + i)))).every(Boolean)) return first;
  }
}

/**
 * Checks the page as it is: axe finds nothing, and nothing is wider than the window. With a folder for screenshots, it
 * does so in both languages and schemes, and no text may leave its box.
 */
async function look(page, name) {
  const wrong = [];
  for (const language of shots ? ['en', 'zh'] : ['en']) {
    for (const width of [390, 1440]) {
      await page.setViewportSize({ width, height: 900 });
      for (const colorScheme of shots ? ['dark', 'light'] : [width === 390 ? 'dark' : 'light']) {
        await page.emulateMedia({ colorScheme, reducedMotion: 'reduce' });
        const { over, texts } = await inspect(page);
        const found = [...(over > 0 ? [`${over} px too wide`] : []), ...(shots ? texts : [])];
        if (language === 'en' && (width === 390) === (colorScheme === 'dark')) found.push(...(await violations(page)));
        const view = `${name}-${language}-${colorScheme}-${width}`;
        wrong.push(...found.map((text) => `${view}: ${text}`));
        const fullPage = !(await page.locator('dialog[open]').count());
        if (shots && fullPage) await page.evaluate(() => scrollTo(0, 0)); // or the header lies across the picture
        if (shots) await page.screenshot({ path: join(shots, `${view}.png`), fullPage });
      }
    }
    if (shots) await toggleLanguage(page);
  }
  assert.deepEqual(wrong, []);
}

/** Runs `body` with a cluster that `weir cluster up` has started with these further arguments, and exits. */
export async function withCluster(upArguments, body) {
  const home = mkdtempSync(join(tmpdir(), 'weir-tasks-'));
  const dir = join(home, 'weir/cluster'); // the default one, so no command needs --dir
  const first = await freePorts();
  const brokers = [0, 1, 2].map((n) => `127.0.0.1:${first + n}`).join();
  const env = { ...process.env, XDG_STATE_HOME: home, WEIR_BROKERS: brokers };
  const secure = upArguments.includes('--secure');
  const children = new Set();
  /** Starts a program that ends with the test at the latest. `done` gives its `code`, `out` and `err`. */
  const start = (program, args, input) => {
    const child = spawn(program, args.map(String), { env, cwd: home });
    children.add(child);
    const result = { out: '', err: '' };
    child.stdout.setEncoding('utf8').on('data', (text) => (result.out += text));
    child.stderr.setEncoding('utf8').on('data', (text) => (result.err += text));
    child.stdin.on('error', () => {});
    if (input !== undefined) child.stdin.end(input);
    const done = new Promise((ended) => child.once('close', (code) => ended({ ...result, code })));
    return { child, result, done };
  };
  const attempt = (args, input = '') => start(binary, args, input).done;
  /** The output of a command that has to succeed. */
  const weir = async (args, input) => {
    const { code, out, err } = await attempt(args, input);
    assert.equal(code, 0, `weir ${args.join(' ')}: ${out}${err}`);
    return out;
  };
  const url = (node = 1) => `${secure ? 'https' : 'http'}://127.0.0.1:${first + 9 + node}`;
  const ports = ['--kafka-port', first, '--http-port', first + 10, '--controller-port', first + 20];
  const browser = await launch();
  try {
    await weir(['cluster', 'up', ...ports, ...upArguments]);
    if (secure) env.WEIR_COMMAND_CONFIG = join(dir, 'client.properties');
    const page = await browser.context.newPage();
    page.setDefaultTimeout(60_000);
    const faults = [];
    page.on('pageerror', (error) => faults.push(error.stack));
    await body({
      ...{ home, dir, brokers, url, start, attempt, weir, page },
      /** Debian's Python, which has confluent_kafka. WEIR_BROKERS is set. */
      python: (script) => start('/usr/bin/python3', ['-u', '-c', script]),
      get: async (path, node = 1) => (await fetch(url(node) + path)).json(),
      go: (path, node = 1) => page.goto(url(node) + path),
      look: (name) => look(page, name),
    });
    assert.deepEqual(faults, []);
    if (exitCode())
      for (const n of [1, 2, 3]) console.log(readFileSync(join(dir, `node-${n}.log`), 'utf8').slice(-2000));
  } finally {
    await browser.close();
    for (const child of children) child.kill('SIGKILL');
    await attempt(['cluster', 'down']);
    rmSync(home, { recursive: true, force: true });
  }
  process.exit(exitCode());
}
