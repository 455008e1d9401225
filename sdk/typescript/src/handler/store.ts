// Where a handler keeps its answers.

import { createHash } from 'node:crypto';
import { join } from 'node:path';

import { readIfThere, replaceFile } from '../files.js';

const MEMORY_KEYS_MAX = 100_000;

/** Keeps one text for each event key. `Transaction` is what your functions get to book with. */
export interface AnswerStore<Transaction = undefined> {
  /**
   * Locks the key, also if it is new. Calls `work` with the stored text, and stores what that returns, all in one
   * transaction. If `work` throws, it rolls back and throws the same. Within a process, the kit sends one call for
   * a key at a time.
   */
  update(
    key: string,
    work: (stored: string | undefined, transaction: Transaction) => Promise<string>,
  ): Promise<unknown>;
}

/** For tests and pure checks: it keeps the newest 100,000 keys, until the process ends. */
export class MemoryAnswers implements AnswerStore {
  readonly #texts = new Map<string, string>();

  async update(key: string, work: (stored: string | undefined, transaction: undefined) => Promise<string>) {
    this.#texts.set(key, await work(this.#texts.get(key), undefined));
    if (this.#texts.size > MEMORY_KEYS_MAX) this.#texts.delete(this.#texts.keys().next().value ?? '');
  }
}

/** A file for each key, for one process. A crash between your booking and the file lets the call act again. */
export class FileAnswers implements AnswerStore {
  constructor(readonly folder: string) {}

  async update(key: string, work: (stored: string | undefined, transaction: undefined) => Promise<string>) {
    const path = join(this.folder, createHash('sha256').update(key).digest('hex'));
    const stored = await readIfThere(path);
    const text = await work(stored, undefined);
    if (text !== stored) await replaceFile(path, text);
  }
}
