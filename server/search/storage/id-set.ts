/** A set of document numbers for one query: a bitmap whose pages appear as they are needed. */
const PAGE_SHIFT = 9
/** Small enough for V8 to keep in its own heap. */
const PAGE_WORDS = 2 ** PAGE_SHIFT / 32

export class IdSet {
  private readonly pages = new Map<number, Int32Array>()

  /** False if it was there. */
  add(id: number): boolean {
    let page = this.pages.get(id >>> PAGE_SHIFT)
    if (page === undefined) this.pages.set(id >>> PAGE_SHIFT, (page = new Int32Array(PAGE_WORDS)))
    const at = (id >>> 5) % PAGE_WORDS
    const before = page[at]!
    page[at] = before | (1 << id)
    return page[at] !== before
  }
}
