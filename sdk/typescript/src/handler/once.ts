// Lets the application act once for each event key and phase. It must never allow a try that nobody has looked at.

import { BusinessError } from '../errors.js';
import { type Json, type Variables, hasOnlyMembers, stringifyJson } from '../json.js';
import { camel, isObject } from '../wire.js';
import type { CallAnswer, HandlerEvent, Phase, TryAnswer } from './event.js';
import type { AnswerStore } from './store.js';

type On<P extends Phase, V, T, Answer> = (event: HandlerEvent<P, V>, transaction: T) => Answer | Promise<Answer>;

/** A function for each phase. What one throws is not stored, so the engine's next attempt calls it again. */
export interface Phases<V = Variables, T = undefined> {
  /** A pre-event. Book nothing if you block. */
  try?: On<'try', V, T, TryAnswer>;
  /** The operation of a try was committed. It may come without its try. */
  confirm?: On<'confirm', V, T, unknown>;
  /** The operation of a try or call will never be committed. It may come without its try. */
  cancel?: On<'cancel', V, T, unknown>;
  /** A post-event. */
  notify?: On<'notify', V, T, unknown>;
  /** A service task or a resolver. */
  call?: On<'call', V, T, CallAnswer>;
}

/** An answer of HTTP. Thrown inside a store, it rolls the transaction back. */
export class Reply extends Error {
  constructor(
    readonly status: number,
    readonly body: string,
  ) {
    super(`the handler answers ${status}, and stores nothing`);
  }

  static failure(status: number, error: string): Reply {
    return new Reply(status, JSON.stringify({ error }));
  }
}

type Answers = Partial<Record<Phase, string>>;

export class Once<V, T> {
  readonly #turns = new Map<string, Promise<unknown>>();

  constructor(
    readonly phases: Phases<V, T>,
    readonly store: AnswerStore<T>,
  ) {}

  /** The body of the answer. Calls with one key take turns. */
  answer(key: string, phase: Phase, data: Record<string, Json>): Promise<string> {
    const answer = Promise.resolve(this.#turns.get(key)).then(() => this.#stored(key, phase, data));
    const turn: Promise<unknown> = answer
      .catch(() => undefined)
      .then(() => this.#turns.get(key) === turn && this.#turns.delete(key));
    this.#turns.set(key, turn);
    return answer;
  }

  async #stored(key: string, phase: Phase, data: Record<string, Json>): Promise<string> {
    let body: string | undefined;
    const update = (act: (answers: Answers, transaction: T) => Promise<string>) =>
      this.store.update(key, async (stored, transaction) => {
        const answers = JSON.parse(stored || '{}') as Answers;
        if (answers.cancel && phase === 'try') throw new Reply(200, '{"alertMessage":"This try was cancelled."}');
        if (answers.cancel && phase === 'call') throw Reply.failure(410, 'this call was cancelled');
        // A try that comes behind its confirm must not reserve any more.
        body = answers[phase] ??= answers.confirm && phase === 'try' ? '{}' : await act(answers, transaction);
        return JSON.stringify(answers);
      });
    try {
      await update((answers, transaction) => this.#act(phase, data, answers, transaction));
    } catch (error) {
      if (!(error instanceof BusinessError) || phase !== 'call') throw error;
      // A business error says that nothing has happened, so only the answer is kept.
      const { code, message, variables } = error;
      await update(async () => stringifyJson({ error: { code, message }, variables }));
    }
    if (body === undefined) throw new Error('the store has returned before its work was done');
    return body;
  }

  async #act(phase: Phase, data: Record<string, Json>, answers: Answers, transaction: T): Promise<string> {
    const on = this.phases[phase] as On<Phase, V, T, unknown> | undefined;
    const needsAnswer = phase === 'try' || phase === 'call';
    if (!on && needsAnswer) throw Reply.failure(501, `the handler has no function for the phase ${phase}`);
    const members = Object.fromEntries(Object.entries(data).map(([name, it]) => [camel(name), it]));
    // A business error has booked nothing that a cancel could take back.
    const earlier = answers.try ?? answers.call;
    const event = { ...members, wasTried: earlier !== undefined && !('error' in JSON.parse(earlier)), data };
    const answer = await on?.call(this.phases, event as unknown as HandlerEvent<Phase, V>, transaction);
    if (!needsAnswer || answer === undefined) return '{}';
    return phase === 'try' ? verdict(answer) : result(answer, data.event === 'resolver.call');
  }
}

/** The engine lets a block without a message pass, so only the plain forms are taken. */
function verdict(answer: unknown): string {
  const given = isObject(answer) && hasOnlyMembers(answer) ? Object.entries(answer) : undefined;
  if (given?.length === 0) return '{}';
  const [name, alertMessage] = (given?.length === 1 && given[0]) || [];
  if (typeof alertMessage === 'string' && alertMessage) {
    if (name === 'block') throw new Reply(200, JSON.stringify({ alertMessage }));
    if (name === 'warn') return JSON.stringify({ alertMessage, weakBlock: true });
  }
  throw new TypeError("a try must return nothing, { block: 'why' } or { warn: 'why' }");
}

/** An answer that the engine does not take would be stored with its booking, and be given to every repeat. */
function result(answer: unknown, isResolver: boolean): string {
  const known = isResolver ? ['participants'] : ['outcome', 'variables'];
  if (isObject(answer) && Object.keys(answer).every(it => known.includes(it))) return stringifyJson(answer);
  throw new TypeError(`this call must return nothing or { ${known.join(', ')} }; look at its member \`event\``);
}
