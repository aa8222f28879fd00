/** The limit of work for a command that names several documents. */
import { SPARE_WORK } from '../../values/json/limits.ts'
import type { JsonText } from '../../values/json/text.ts'

/** So that a usual path can be applied to any number of tiny documents. */
const DOCUMENT_WORK = 4096

export class SharedWork {
  /** The part of SPARE_WORK that earlier documents have taken. */
  private taken = 0

  /** Runs `read` on a document that has just been opened. */
  on<T>(text: JsonText, read: () => T): T {
    text.work += DOCUMENT_WORK - this.taken
    try {
      return read()
    } finally {
      this.taken = SPARE_WORK - Math.max(0, Math.min(text.work, SPARE_WORK))
    }
  }
}
