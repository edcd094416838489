// Which colour and dashes a line gets, so that a name looks the same in all charts of a page. Pure.
const stylesMax = 8;

/** A job names its keys in the order of its columns, and a query in that of the labels' names. */
const identity = (label: string) => label.split(' · ').sort().join(' · ');

/** The first charts have drawn the lines `before`. The lines of one chart all differ, even if that takes another style. */
export function stylesOf(labels: string[], before: string[]): number[] {
  const order = [...new Set([...before, ...labels].map(identity))];
  const places = labels.map((label) => order.indexOf(identity(label)));
  const free = new Set(Array.from({ length: stylesMax }, (_, k) => k));
  const styles = labels.map(() => 0);
  for (const k of [...labels.keys()].sort((a, b) => places[a] - places[b])) {
    const usual = places[k] % stylesMax;
    styles[k] = free.has(usual) ? usual : ([...free][0] ?? usual);
    free.delete(styles[k]);
  }
  return styles;
}
