/** What the readers of compressed frames share. */

/** Yields how many bytes it needs next, and gets just those. It returns at the end of the frame. */
export type Frame = Generator<number, void, Buffer>

export interface Unpacked {
  /** Takes the next bytes of the contents, which are valid during the call. */
  take(bytes: Uint8Array): void
  /** Refuses the frame as damaged. */
  fail(what: string): never
}
