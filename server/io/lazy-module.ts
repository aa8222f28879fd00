/** Code that a request loads at its first use. */

export function lazyModule<Module>(load: () => Module): () => Module {
  let loaded: Module | undefined
  return () => (loaded ??= load())
}
