/**
 * Marks a run of sends to many connections, whose order among the connections does not matter. A network may
 * collect them, and hand them to the system in one call when the batch closes. Whatever is sent or written to
 * a file afterwards follows them.
 */
export class SendBatch {
  isOpen = false
  /** Hands on what was collected. Set by the network. */
  submit: () => void = () => {}
  /** Each is called once, before that: the trunks that have collected something. */
  readonly atClose: (() => void)[] = []

  open(): void {
    this.isOpen = true
  }

  /** Batches do not nest: after an inner one, the rest of the outer one is sent singly. */
  close(): void {
    this.isOpen = false
    while (this.atClose.length > 0) this.atClose.pop()!()
    this.submit()
  }
}
