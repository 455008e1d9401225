// Compares plain values.

/** True if two plain values say the same, whatever the order of their members. */
export function isSame(a: unknown, b: unknown): boolean {
  if (a === b) return true;
  if (typeof a !== 'object' || typeof b !== 'object' || !a || !b) return false;
  if (Array.isArray(a) !== Array.isArray(b)) return false;
  const keys = [...Object.keys(a), ...Object.keys(b).filter(it => !(it in a))];
  return keys.every(it => isSame(a[it as never], b[it as never]));
}
