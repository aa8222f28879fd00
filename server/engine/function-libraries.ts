/** The libraries of functions as a part of the data set: what saving and loading need of scripting. */
export interface FunctionLibraries {
  /** The code of each library. */
  codes(): Uint8Array[]
  /** Creates a separate set, for a data set that is being loaded. */
  beside(): FunctionLibraries
  /** Adds all of these libraries, or none: then returns an error text. */
  take(codes: Uint8Array[], policy: 'append'): string | null
  /** Replaces the libraries by those of a result of `beside`; null: by none. */
  adopt(other: FunctionLibraries | null): void
}
