/**
 * `node:ffi`, with which Node calls the C library and accesses memory by its address. check-node.ts checks
 * that Node has it. It is loaded on first use, which takes 3 ms.
 */
type Ffi = typeof import('node:ffi')

export function loadFfi(): Ffi {
  const { emitWarning } = process
  // Node warns of every experimental module on stderr, but operators cannot act on that.
  process.emitWarning = () => {}
  try {
    return process.getBuiltinModule('node:ffi')
  } finally {
    process.emitWarning = emitWarning
  }
}
