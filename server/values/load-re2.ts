/** The library for all regular expressions from clients: its time is in proportion to text and expression. */

export interface Expression {
  programSize(): number
  test(subject: string): boolean
}

/** Loads the library, which is large, at the first use. */
export type LoadRe2 = () => { compile(pattern: string): Expression }
