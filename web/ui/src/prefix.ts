// Behind a proxy, the dashboard may lie under a path. The other modules name pages and routes without it.

/** Such as "/tools/weir", or empty. The script is in a folder right below it. */
export const prefix = new URL(import.meta.url).pathname.replace(/(\/[^/]*){2}$/, '');

/** The path without the prefix; undefined if it lies outside. */
export const inside = (path: string) =>
  `${path}/`.startsWith(`${prefix}/`) ? path.slice(prefix.length) || '/' : undefined;
