/**
 * Access to words at any byte: buffers that are often copied or compared have a DataView of themselves,
 * through which ranges of up to some hundred bytes are handled four or eight bytes per step. The view is a
 * property of the buffer, so that it is available wherever the buffer is. A buffer without a view is handled
 * byte by byte or by a native call.
 */

export interface Viewed extends Uint8Array {
  view?: DataView
}

/** Creates the view of a buffer; call it once, when the buffer is created. */
export function withView<Bytes extends Uint8Array>(bytes: Bytes): Bytes & { view: DataView } {
  const viewed = bytes as Bytes & { view: DataView }
  viewed.view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
  return viewed
}

/** A buffer of its own memory, not cleared, with a view: the type for which V8 has optimized `copyBytes`. */
export function viewedBuffer(bytes: number): Buffer & { view: DataView } {
  return withView(Buffer.allocUnsafeSlow(bytes))
}

/** The view of a buffer; if it has none, a new one. */
export function viewOf(bytes: Viewed): DataView {
  return bytes.view ?? new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
}
