/**
 * The frames of a trunk, and the amounts on which its two ends agree. A frame has the number of its circuit
 * in four bytes, its kind in one, and a value in three, all big-endian.
 */
export const HEAD_BYTES = 8

export const Frame = {
  /** Only from the end that has dialled. The other answers with a credit, as a sign of life. */
  open: 1,
  /** As many bytes follow as the value says. */
  data: 2,
  /** The peer may send so many more bytes of data. */
  credit: 3,
  /** No more data follows, but some may still arrive. */
  end: 4,
  /** The circuit is gone. With the value `CANCELS`, its data that has not been delivered is not wanted. */
  close: 5,
} as const

export const CANCELS = 1

/** The server's reply to PROXY TRUNK, after which both ends send frames. */
export const GRANTED = '+OK\r\n'

/** In a credit, in place of a circuit. */
export const WHOLE_TRUNK = 0

/** The credit with which each direction of a circuit begins, and that of the whole trunk. */
export const CIRCUIT_WINDOW: number = 256 * 1024
export const TRUNK_WINDOW: number = 1024 * 1024
/** The most data in one frame. */
export const PIECE_BYTES: number = 64 * 1024
