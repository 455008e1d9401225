// Turns the API's names and times into those of TypeScript, and back. It must never look into users' data.

import { SHAPES } from './generated/shapes.js';

export const camel = (name: string) => name.replace(/_([a-z])/g, (_, letter: string) => letter.toUpperCase());
export const snake = (name: string) => name.replace(/[A-Z]/g, letter => `_${letter.toLowerCase()}`);

export function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

/** Only a field that the description names as a record or a time has a shape. Other values pass as they are. */
function shapeOf(record: string, field: string): string | undefined {
  const fields = SHAPES[record];
  return fields && Object.hasOwn(fields, field) ? fields[field] : undefined;
}

export function fromWire(value: unknown, shape: string | undefined): unknown {
  if (shape === undefined) return value;
  if (Array.isArray(value)) return value.map(it => fromWire(it, shape));
  if (shape === 'time') return typeof value === 'string' ? new Date(value) : value;
  if (!isObject(value)) return value;
  return Object.fromEntries(
    Object.entries(value).map(([name, it]) => [camel(name), fromWire(it, shapeOf(shape, name))]),
  );
}

export function toWire(value: unknown, shape: string | undefined): unknown {
  if (shape === undefined || shape === 'time') return value;
  if (Array.isArray(value)) return value.map(it => toWire(it, shape));
  if (!isObject(value)) return value;
  const given = Object.entries(value).filter(([, it]) => it !== undefined);
  return Object.fromEntries(given.map(([name, it]) => [snake(name), toWire(it, shapeOf(shape, snake(name)))]));
}
