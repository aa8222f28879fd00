/** The messages of a page by channel, so that thousands of subscribers need not each read all of them. */
import { matchGlob } from '../../../../shared/bytes/glob.ts'
import type { Message, MessageLog, Page } from '../../../log/message-log.ts'
import { type Interest, keyOf } from './interest.ts'

export class PageIndex {
  private readonly places: number[] = []
  /** Indexes into `places`, by `keyOf`. */
  private readonly byKey = new Map<string, number[]>()
  private end: number
  private readonly log: MessageLog
  private readonly page: Page

  constructor(log: MessageLog, page: Page) {
    this.log = log
    this.page = page
    this.end = page.start
  }

  message(number: number): Message {
    return this.log.read(this.places[number - this.page.after - 1]!)
  }

  /** The numbers of the messages that any of them wants, in order. */
  find(interests: readonly Interest[], budget: { steps: number }): Float64Array {
    const { byKey, log, page, places } = this
    for (; this.end < page.end; budget.steps--) {
      const message = log.read(this.end)
      byKey.getOrInsertComputed(keyOf(message), () => []).push(places.push(this.end) - 1)
      this.end = message.end
    }
    const lists = new Set<number[]>()
    for (const { keys } of interests) {
      for (const key of keys.intersection(byKey)) lists.add(byKey.get(key)!)
      budget.steps -= 1 + Math.min(keys.size, byKey.size)
    }
    const patterns = interests.flatMap(each => each.patterns)
    for (const list of patterns.length === 0 ? [] : byKey.values()) {
      const { channel } = log.read(places[list[0]!]!)
      if (patterns.some(glob => matchGlob(glob, 0, glob.length, channel, 0, channel.length, false)))
        lists.add(list)
      budget.steps -= patterns.length
    }
    return Float64Array.from([...lists].flat(), index => page.after + 1 + index).sort()
  }
}
