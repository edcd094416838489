// The lines by which two texts differ. Pure.
export interface DiffLine {
  /** '…' stands for unchanged lines that are left out. */
  mark: '+' | '-' | ' ' | '…';
  text: string;
}
const context = 3;
/** Where both texts differ in more, all of that counts as replaced. */
const cellsMax = 4e6;

function changes(a: string[], b: string[]): DiffLine[] {
  const width = b.length + 1;
  const compared = a.length * width <= cellsMax;
  // The lengths of the longest common subsequences of the rests.
  const common = new Uint16Array(compared ? (a.length + 1) * width : 0);
  for (let i = a.length - 1; compared && i >= 0; i--)
    for (let j = b.length - 1, at = i * width + j; j >= 0; j--, at--)
      common[at] = a[i] === b[j] ? common[at + width + 1] + 1 : Math.max(common[at + width], common[at + 1]);
  const out: DiffLine[] = [];
  for (let i = 0, j = 0; i < a.length || j < b.length;) {
    const at = i * width + j;
    if (a[i] === b[j]) out.push({ mark: ' ', text: (j++, a[i++]) });
    else if (j === b.length || (i < a.length && !(common[at + width] < common[at + 1])))
      out.push({ mark: '-', text: a[i++] });
    else out.push({ mark: '+', text: b[j++] });
  }
  return out;
}

export function diffOf(before: string, after: string): DiffLine[] {
  const [a, b] = [before, after].map((text) => (text ? text.replace(/\n$/, '').split('\n') : []));
  let head = 0;
  let tail = 0;
  const shortest = Math.min(a.length, b.length);
  while (head < shortest && a[head] === b[head]) head++;
  while (head + tail < shortest && a.at(-1 - tail) === b.at(-1 - tail)) tail++;
  const same = (text: string): DiffLine => ({ mark: ' ', text });
  const all = [
    ...a.slice(0, head).map(same),
    ...changes(a.slice(head, a.length - tail), b.slice(head, b.length - tail)),
    ...a.slice(a.length - tail).map(same),
  ];
  const near = (i: number) => all.slice(Math.max(0, i - context), i + context + 1).some((line) => line.mark !== ' ');
  return all.flatMap((line, i): DiffLine[] =>
    near(i) ? [line] : i === 0 || near(i - 1) ? [{ mark: '…', text: '' }] : [],
  );
}
