// Checks options. The compiler does not see them in JavaScript, nor behind a spread, and none may be ignored.

/** @throws TypeError for an option that is not one of these names. */
export function checkOptions<T extends object>(of: string, options: T, names: readonly (keyof T & string)[]): void {
  if (typeof options !== 'object' || options === null) throw new TypeError(`the options of ${of} must be an object`);
  const known: readonly string[] = names;
  const [unknown] = Object.entries(options).find(([name, it]) => it !== undefined && !known.includes(name)) ?? [];
  if (unknown !== undefined) throw new TypeError(`${of} has no option ${unknown}, only ${names.join(', ')}`);
}
