// A list that the server gives in pages. It reads a page only when that is needed.

/** `for await` gives the items of all pages, and `await` the first page. */
export class Listing<Page extends { nextCursor?: string | null }, Item> implements Promise<Page>, AsyncIterable<Item> {
  readonly [Symbol.toStringTag] = 'Listing';
  readonly #read: (cursor?: string) => Promise<Page>;
  readonly #itemsOf: (page: Page) => Item[];
  #first: Promise<Page> | undefined;

  constructor(read: (cursor?: string) => Promise<Page>, itemsOf: (page: Page) => Item[]) {
    this.#read = read;
    this.#itemsOf = itemsOf;
  }

  /** Page after page. One may be empty although more follow. */
  async *pages(): AsyncGenerator<Page, void> {
    let page = await this.#read();
    for (; page.nextCursor; page = await this.#read(page.nextCursor)) yield page;
    yield page;
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Item, void> {
    for await (const page of this.pages()) yield* this.#itemsOf(page);
  }

  /** The items of all pages. */
  async toArray(): Promise<Item[]> {
    const items: Item[] = [];
    for await (const item of this) items.push(item);
    return items;
  }

  then<A = Page, B = never>(
    onPage?: ((page: Page) => A | PromiseLike<A>) | null,
    onError?: ((error: unknown) => B | PromiseLike<B>) | null,
  ): Promise<A | B> {
    return (this.#first ??= this.#read()).then(onPage, onError);
  }

  catch<B = never>(onError?: ((error: unknown) => B | PromiseLike<B>) | null): Promise<Page | B> {
    return this.then(undefined, onError);
  }

  finally(onEnd?: (() => void) | null): Promise<Page> {
    return this.then().finally(onEnd);
  }
}
