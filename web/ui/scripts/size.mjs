// The limits of the dashboard's size, gzipped.  node scripts/size.mjs [dist]
// A first visit loads everything but the page Drills, the dialog of a window, the view of a log, the form of a monitor and
// the texts of the other language. It has to stay within 160 KB in either language, and the rest within 48 KB.
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join, relative } from 'node:path';
import { gzipSync } from 'node:zlib';

const dist = process.argv[2] ?? 'dist';
const firstVisitMax = 160 * 1024;
const onDemandMax = 48 * 1024;

const files = (dir) =>
  readdirSync(dir).flatMap((f) => (statSync(join(dir, f)).isDirectory() ? files(join(dir, f)) : [join(dir, f)]));
const sizes = files(dist).map((file) => [relative(dist, file), gzipSync(readFileSync(file), { level: 9 }).length]);
const print = (size, text) => console.log(`${String(size).padStart(8)} ${text}`);
for (const [name, size] of sizes) print(size, name);

function check(what, part, limit) {
  const sum = part.reduce((total, [, size]) => total + size, 0);
  print(sum, `of ${limit} bytes gz: ${what}`);
  if (sum > limit) process.exitCode = 1;
}
for (const [language, other] of [
  ['English', 'zh'],
  ['Chinese', 'en'],
]) {
  const isOnDemand = ([name]) =>
    [other, 'drills', 'window', 'log', 'logtable', 'monitor'].some((part) => name.startsWith(`assets/${part}-`));
  check(
    `a first visit in ${language}`,
    sizes.filter((file) => !isOnDemand(file)),
    firstVisitMax,
  );
  check('on demand after it', sizes.filter(isOnDemand), onDemandMax);
}
