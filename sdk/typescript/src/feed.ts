// Reads the feeds of all partitions. A position is saved only after its page has been handled.

import { QuorateError } from './errors.js';
import { readIfThere, replaceFile } from './files.js';
import type { Operations } from './generated/operations.js';
import type { FeedEntry, FeedPage } from './generated/types.js';
import { parseJson, stringifyJson } from './json.js';
import { checkOptions } from './options.js';
import { BACKOFF_MS_MAX, pause } from './transport.js';

const WAIT_MS = 10_000;
/** The pause between two looks for added partitions. */
const LOOK_MS = 3_000;

/** An index of a partition's log. It is a `bigint` only where a `number` can't hold it. */
export type LogIndex = number | bigint;

/** Keeps how far each partition has been read. */
export interface PositionStore {
  /** Nothing, or 0, for a partition that was never read. */
  load(partition: number): LogIndex | null | undefined | Promise<LogIndex | null | undefined>;
  save(partition: number, after: LogIndex): unknown;
}

/** Positions that last as long as this object. */
export class MemoryPositions implements PositionStore {
  readonly #positions = new Map<number, LogIndex>();

  load(partition: number): LogIndex | undefined {
    return this.#positions.get(partition);
  }

  save(partition: number, after: LogIndex): void {
    this.#positions.set(partition, after);
  }
}

/** Positions in a JSON file, for one reader. */
export class FilePositions implements PositionStore {
  constructor(readonly path: string) {}

  async load(partition: number): Promise<LogIndex | undefined> {
    return (await this.#all())[partition];
  }

  async save(partition: number, after: LogIndex): Promise<void> {
    await replaceFile(this.path, stringifyJson({ ...(await this.#all()), [partition]: after }));
  }

  async #all(): Promise<Record<number, LogIndex>> {
    try {
      return parseJson((await readIfThere(this.path)) ?? '{}') as Record<number, LogIndex>;
    } catch (cause) {
      throw new Error(`the positions in ${this.path} can't be read`, { cause });
    }
  }
}

export interface FeedOptions {
  /** In memory by default. */
  positions?: PositionStore;
  /** Only the facts of this definition. */
  definitionKey?: string;
  /** If false, the loop ends at the present end of the feed. By default it waits for more, also through outages. */
  follow?: boolean;
  /** Ends the loop, without an error. */
  signal?: AbortSignal;
  /** Lets the reader go on when it has missed facts. Without it, the gap is thrown. */
  onGap?: (gap: FeedGap) => unknown;
}

/** Retention has removed facts that the reader has not seen. */
export class FeedGap extends Error {
  override name = 'FeedGap';

  constructor(
    readonly partition: number,
    readonly after: LogIndex,
    readonly removedUntil: LogIndex,
  ) {
    super(`partition ${partition} was read to ${after}, but facts up to ${removedUntil} are gone; give onGap to go on`);
  }
}

/** A page and the partition that it is from. */
export type PartitionPage = FeedPage & { partition: number };

interface Reader {
  partition: number;
  after: LogIndex;
}

/** A page, or the partitions that there are. */
type Arrival = { reader: Reader; page: FeedPage } | number[];

/** `for await` gives each fact at least once, and those of an instance in order. `Client.feed` creates it. */
export class Feed implements AsyncIterable<FeedEntry> {
  readonly #client: Operations;
  readonly #options: FeedOptions;
  readonly #positions: PositionStore;
  /** By partition, the removals that are no news: those before the first read from 0, and accepted gaps. */
  readonly #known = new Map<number, LogIndex>();

  /** @internal */
  constructor(client: Operations, options: FeedOptions) {
    checkOptions('a feed', options, ['positions', 'definitionKey', 'follow', 'signal', 'onGap']);
    this.#client = client;
    this.#options = options;
    this.#positions = options.positions ?? new MemoryPositions();
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<FeedEntry, void> {
    for await (const page of this.pages()) yield* page.entries;
  }

  /** Whole pages. To count each fact once, write its `partition` and `nextAfter` in the transaction of your data. */
  async *pages(): AsyncGenerator<PartitionPage, void> {
    const { follow = true, signal: given } = this.#options;
    const left = new AbortController();
    const signal = AbortSignal.any([left.signal, given ?? []].flat());
    // A race of promises would keep a reaction for each page on the reads of quiet partitions.
    const arrived: (() => Arrival)[] = [];
    const begun = new Set<number>();
    let [open, wake] = [0, () => {}];
    const expect = (call: Promise<Arrival>) => {
      open++;
      void call
        .then(
          arrival => arrived.push(() => arrival),
          (error: unknown) =>
            arrived.push(() => {
              throw error;
            }),
        )
        .then(() => wake());
    };
    const read = (reader: Reader) => expect(this.#read(reader, signal).then(page => ({ reader, page })));
    try {
      expect(this.#partitions(signal));
      for (; open > 0 && !signal.aborted; open--) {
        while (arrived.length === 0) await new Promise<void>(resolve => (wake = resolve));
        const arrival = arrived.shift()!();
        if (Array.isArray(arrival)) {
          for (const partition of arrival.filter(it => !begun.has(it))) {
            begun.add(partition);
            read({ partition, after: (await this.#positions.load(partition)) ?? 0 });
          }
          if (follow) expect(pause(LOOK_MS, AbortSignal.any([signal])).then(() => this.#partitions(signal)));
          continue;
        }
        const { reader, page } = arrival;
        await this.#checkGap(reader, page);
        if (page.entries.length > 0) yield { ...page, partition: reader.partition };
        if (page.nextAfter > reader.after)
          await this.#positions.save(reader.partition, (reader.after = page.nextAfter));
        if (follow || page.truncated) read(reader);
      }
    } catch (error) {
      if (!given?.aborted || error !== given.reason) throw error;
    } finally {
      left.abort();
    }
  }

  async #partitions(signal: AbortSignal): Promise<number[]> {
    const look = () => this.#client.getStatus({}, { signal: AbortSignal.any([signal]) });
    return (await this.#patiently(look, signal)).partitions.map(it => it.partition);
  }

  #read({ partition, after }: Reader, signal: AbortSignal): Promise<FeedPage> {
    const { definitionKey, follow = true } = this.#options;
    const request = { partition, after, definitionKey, waitMs: follow ? WAIT_MS : 0 };
    // Each read has its own signal, because Node warns of more than ten listeners on one.
    return this.#patiently(() => this.#client.readFeed(request, { signal: AbortSignal.any([signal]) }), signal);
  }

  async #patiently<T>(call: () => Promise<T>, signal: AbortSignal): Promise<T> {
    for (;;) {
      try {
        return await call();
      } catch (error) {
        if (this.#options.follow === false || !(error instanceof QuorateError && error.repair === 'repeat'))
          throw error;
        await pause(BACKOFF_MS_MAX, AbortSignal.any([signal]));
      }
    }
  }

  async #checkGap({ partition, after }: Reader, { removedUntil }: FeedPage): Promise<void> {
    const known = this.#known.get(partition) ?? (after > 0 ? after : removedUntil);
    if (removedUntil > after && removedUntil > known) {
      const gap = new FeedGap(partition, after, removedUntil);
      if (!this.#options.onGap) throw gap;
      await this.#options.onGap(gap);
    }
    this.#known.set(partition, removedUntil);
  }
}
