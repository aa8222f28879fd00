/**
 * Marks a run of sends to many connections, whose order among the connections does not matter. A trunk
 * collects them, and hands them to the system in one call when the batch closes. Whatever is sent or written
 * to a file afterwards follows them.
 */
export class SendBatch {
  isOpen = false
  /** Each is called once, when it closes: the trunks that have collected something. */
  readonly atClose: (() => void)[] = []

  open(): void {
    this.isOpen = true
  }

  /** Batches do not nest: after an inner one, the rest of the outer one is sent singly. */
  close(): void {
    this.isOpen = false
    while (this.atClose.length > 0) this.atClose.pop()!()
  }
}
