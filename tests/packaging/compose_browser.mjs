// A browser on the host of compose.yaml's nodes. image_test.py runs it:
//   node compose_browser.mjs COMMAND_THAT_KILLS_NODE_1 UI_DIR
import assert from 'node:assert/strict';
import { execSync } from 'node:child_process';
import { launch } from '../web/browser.mjs';

const browser = await launch();
const page = await browser.context.newPage();
page.setDefaultTimeout(90_000);
const dialog = page.locator('dialog[open]');
const press = (name, where = page.locator('main')) => where.getByRole('button', { name, exact: true }).click();
const refused = [];
page.on('response', (response) => [401, 403].includes(response.status()) && refused.push(response.url()));

async function query(url, text) {
  await page.goto(url);
  await page.fill('textarea', text);
  await page.keyboard.press('Control+Enter');
}

try {
  await page.goto('http://localhost:8081/topics');
  await press('New topic');
  await dialog.getByLabel('Name').first().fill('resent');
  await press('Create', dialog);
  await dialog.waitFor({ state: 'detached' });

  await page.goto('http://localhost:8081/topics/cities');
  await page.getByText('2 records, complete').waitFor();
  await press('Send again');
  await dialog.getByLabel('To topic').fill('resent');
  await press('Send', dialog);
  await page.getByText('Sent 2 records to resent.').waitFor();

  await query('http://127.0.0.1:8082/query?in=sql', 'SELECT city FROM resent');
  await page.getByRole('cell', { name: 'Oslo' }).waitFor();
  await press('Make a job of it');
  await page.getByLabel('Name').fill('copied');
  await press('Start');
  await page.waitForURL(/jobs\/copied/);

  await query('http://localhost:8083/query', 'pushed');
  await page.getByText('weir-2').first().waitFor();

  const pages = await page.locator('nav a').evaluateAll((links) => links.map((link) => link.href));
  assert.ok(pages.length > 5, pages.join());
  for (const url of pages) await page.goto(url, { waitUntil: 'networkidle' });

  await page.goto('http://localhost:8081/cluster');
  for (const port of [8082, 8083]) await page.locator(`a[href^="http://localhost:${port}"]`).first().waitFor();
  execSync(process.argv[2]);
  await page.waitForURL(/localhost:808[23]\/cluster/);
  assert.deepEqual(refused, []);
} catch (error) {
  console.log(page.url(), refused, await page.innerText('body'));
  throw error;
} finally {
  await browser.close();
}
