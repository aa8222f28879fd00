/** JavaScript's heap. */
export interface Heap {
  /** Bytes in use, garbage included. */
  used(): number
  /** Frees all garbage; with `shrinks`, which takes longer, also returns its memory to the system. */
  collect(shrinks: boolean): void
  /** Its user is refused if more bytes than this stay in use. A quarter more must be safe. */
  readonly limit: number
}
