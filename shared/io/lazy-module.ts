/** Code that is loaded at its first use. */

export function lazyModule<Module>(load: () => Module): () => Module {
  let loaded: Module | undefined
  return () => (loaded ??= load())
}
