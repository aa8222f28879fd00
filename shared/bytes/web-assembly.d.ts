/**
 * The parts of WebAssembly that are used here, because TypeScript declares it only in the library for
 * browsers.
 */
declare namespace WebAssembly {
  /** A trap. */
  class RuntimeError extends Error {}
  class Module {
    constructor(bytes: Uint8Array<ArrayBuffer>)
  }
  class Instance {
    constructor(module: Module, imports?: Record<string, Record<string, unknown>>)
    readonly exports: Record<string, unknown>
  }
  interface Memory {
    readonly buffer: ArrayBuffer
    /**
     * Adds pages of 64 KiB;
     * @throws a RangeError when the limit is reached
     */
    grow(pages: number): number
  }
  interface Table {
    grow(places: number): number
    get(index: number): unknown
    set(index: number, value: unknown): void
  }
}
