/**
 * Reads the lines of MONITOR as they arrive: `+1700000000.000001 [0 10.0.0.5:50312] "set" "k" "v"`. A line
 * may have values of hundreds of megabytes with keys behind them, so only the beginning of each word is kept.
 */

export interface MonitorLine {
  /** When it has run, by the server's clock. */
  readonly atUs: number
  readonly db: number
  /** The client's address, `unix:<path>`, or `lua` for a command that a script has called. */
  readonly from: string
  /** One character per byte. */
  readonly words: readonly string[]
}

const WORD_MAX = 64 * 1024
const [NEWLINE, QUOTE, BACKSLASH, HEX] = [10, 34, 92, 120]
const ESCAPES = new Map(
  Object.entries({ n: 10, r: 13, t: 9, a: 7, b: 8 }).map(([c, n]) => [c.charCodeAt(0), n]),
)

export class MonitorLines {
  /** Whether another reply has come, which ends the lines. */
  hasEnded = false
  private state: 'head' | 'word' | 'escape' | 'high' | 'low' | 'between' = 'head'
  private readonly word = Buffer.allocUnsafe(WORD_MAX)
  private length = 0
  private high = 0
  private head = ''
  private words: string[] = []

  read(bytes: Uint8Array, hear: (line: MonitorLine) => void): void {
    for (let at = 0; at < bytes.length && !this.hasEnded; at++) {
      at = this.advance(bytes, at)
      if (at === bytes.length) return
      const [, time, db, from] = /^\+([\d.]+) \[(\d+) (.*)\] $/.exec(this.head) ?? []
      if (from === undefined) this.hasEnded = true
      else hear({ atUs: Math.round(Number(time) * 1e6), db: Number(db), from, words: this.words })
      this.state = 'head'
      this.head = ''
      this.words = []
    }
  }

  /** Returns the place of the line's end, or that of the bytes' end. */
  private advance(bytes: Uint8Array, from: number): number {
    for (let at = from; at < bytes.length; at++) {
      const byte = bytes[at]!
      if (byte === NEWLINE) return at
      switch (this.state) {
        case 'word':
          if (byte === BACKSLASH) this.state = 'escape'
          else if (byte !== QUOTE) this.keep(byte)
          else {
            this.words.push(this.take())
            this.state = 'between'
          }
          break
        case 'escape':
          if (byte !== HEX) this.keep(ESCAPES.get(byte) ?? byte)
          this.state = byte === HEX ? 'high' : 'word'
          break
        case 'high':
          this.high = digitOf(byte)
          this.state = 'low'
          break
        case 'low':
          this.keep(16 * this.high + digitOf(byte))
          this.state = 'word'
          break
        default:
          if (byte === QUOTE) {
            this.head += this.take()
            this.state = 'word'
          } else if (this.state === 'head') this.keep(byte)
      }
    }
    return bytes.length
  }

  private keep(byte: number): void {
    if (this.length < WORD_MAX) this.word[this.length++] = byte
  }

  private take(): string {
    const text = this.word.latin1Slice(0, this.length)
    this.length = 0
    return text
  }
}

function digitOf(hex: number): number {
  return (hex & 15) + 9 * (hex >> 6)
}
